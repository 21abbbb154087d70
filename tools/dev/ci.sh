# shellcheck shell=bash
# tools/dev/ci.sh - the checks beyond `./dev test`. CI runs a fixed set of them, and `./dev nightly` runs
# all. Sourced after the files of tools/test and tools/package.

fuzz_seconds=300
# CI plays the same schedules each time, so that a failure comes from the change. Nightly plays new ones.
schedules_seed=(--seed 1)

# What failed, and its last words: said again at the end of a run.
checks_home=build-ci
failures=$checks_home/failures.log

# Each line has the name of a check, and what it does.
ci_checks='
generated    that the core of the Go package is up to date; ./dev test checks the other generated files
sanitizers   address and undefined-behavior sanitizers, on every suite that runs the library
threads      thread sanitizer, on the blocking API
conformance  the same scenarios in C, Python, Node.js and Go
python       the Python package, also in gunicorn, Celery and Django
nodejs       the Node.js package
go           the Go package
released     the command and the sample programs of each earlier release, beside this one
switchovers  a real failover under Sentinel and in a Cluster, and changes to the URL of a group
schedules    200,000 random, 100,000 calm and 100,000 stormy schedules in the simulator
'
nightly_checks='
clang        clang, without assertions and without TLS, warnings as errors; unit and sim
release      gcc, optimized, with warnings as errors
hiredis      a newer hiredis, 1.2.0
portable     the library and the Python package on the code paths of macOS and FreeBSD, with OpenSSL loaded at run time
golang       the Go package with other versions, on other platforms, and in an empty system
examples     the demo and the example programs
compose      the README in a renamed checkout, with Compose, ./dev and the installed library
bench        that the benchmarks run, including on servers with passwords
servers      other server versions
groups       Sentinel and Cluster, on the installed server and on the newest Redis and Valkey
million      a million random schedules with Sentinel and Cluster in the simulator
mutants      mutants of the safety rules, each of which a test must detect
cleartext    mutants that send clear text to a rediss:// node
coverage     test coverage of the core
fuzz         the fuzzers, including 32-bit builds for replies
instructions instructions per cycle, compared with the committed counts
models       the models of the safety rules
packages     Debian packages, built in a clean system and tested in another; docs/three-servers.md
npm          a reproducible build of the Node.js package, tested with npm on Debian
wheel        self-contained Python wheels, tested with each Python version in Debian
commands     mutants of the commands that the library sends to servers
promises     mutants of the language packages, which the conformance suite must detect
forks        1,000 forks at random moments over TLS, in C and in Python
calls        2,000 new seeds of random calls to each C API, under the sanitizers
valgrind     the simulator in valgrind
processors   unit and sim on 32-bit ARM, on s390x, and with musl
chaos        soak tests: clients compete for locks while servers and the network fail
failovers    soak test: 200 crashes, partitions and failovers of Sentinel groups and Clusters
redis6       the suites of ./dev test on Redis 6.0, in the containers too
redis8       the cluster suite on an image of Redis 8.0 that starts as redis:8 does
compose2     the README and the cluster suite with Compose v2
quorum       mutants of the algorithm, which the quorum tests must detect
'

list_checks()
{
	printf '%s\n' '' "In CI too:${ci_checks//$'\n'/$'\n'  }" "Only nightly:${nightly_checks//$'\n'/$'\n'  }" |
		sed 's/ *$//'
}

# check_names TABLE
check_names()
{
	awk 'NF { print $1 }' <<<"$1"
}

# dev_test [ARG...] - ./dev test, whose tally becomes a part of ours: our last lines tell what failed in it.
dev_test()
{
	local theirs=$checks_home/test.tally
	say "./dev test${*:+ $*}"
	rm -f "$theirs"
	# With the bindings, the docs suite also checks the manual's JavaScript and Go.
	if configure_build bindings=enabled; then
		REDLOCK_TALLY=$theirs ./dev test "$@" || true
	fi
	if [ -s "$theirs" ]; then
		cat "$theirs" >>"$tally"
	else
		tally_add failed "./dev test${*:+ $*}: it did not come to its end"
	fi
}

# failed NAME LOG
failed()
{
	tally_add failed "$1"
	{
		say "last words of: $1"
		tail -n 40 "$2"
	} >>"$failures"
}

# step NAME COMMAND... - one check that passes or fails as a whole.
step()
{
	local name=$1 log=$checks_home/step.log
	shift
	say "$name"
	if "$@" 2>&1 | tee "$log"; then
		tally_add passed "$name"
	else
		failed "$name" "$log"
		return 1
	fi
}

# build_in DIR CC [TARGET...] -- OPTION... - warnings are errors; without targets all of the tree. After
# "for", targets are suites of tests.
build_in()
{
	local dir=$1 compiler=$2 targets=()
	shift 2
	while [ "$1" != -- ]; do
		targets+=("$1")
		shift
	done
	CC=$compiler configure "$dir" --werror "${@:2}" || return 1
	if [ "${targets[0]:-}" = for ]; then
		ninja_for "$dir" "${targets[@]:1}"
	else
		compile "$dir" "${targets[@]}"
	fi
}

# Assertions must not do work of their own: here there are none. This is also the only build without TLS.
check_clang()
{
	local dir=$checks_home/clang
	if step "clang -Werror, without assertions and TLS" build_in "$dir" clang -- -Db_ndebug=true \
		-Dtls=disabled -Dfuzz=disabled; then
		meson_tests "$dir" testlog --suite unit --suite sim
	fi
}

check_release()
{
	step "gcc -Werror, optimised" build_in $checks_home/release gcc -- -Dbuildtype=release \
		-Dtests=disabled || true
}

# sanitized_build DIR TARGET...
sanitized_build()
{
	export UBSAN_OPTIONS=print_stacktrace=1:halt_on_error=1
	step "gcc with ASan and UBSan" build_in "$1" gcc "${@:2}" -- -Db_sanitize=address,undefined \
		-Dc_args=-fno-sanitize-recover=all -Dbench=disabled -Dexamples=disabled
}

check_sanitizers()
{
	local dir=$checks_home/sanitizers
	if sanitized_build "$dir" for unit fuzz sim live hostile cluster; then
		meson_tests "$dir" testlog --num-processes "$test_processes" --suite unit --suite fuzz --suite sim \
			--suite live --suite hostile --suite cluster
	fi
}

# The programs that call from many threads.
check_threads()
{
	local dir=$checks_home/threads theme targets=() names=()
	for theme in blocking completions drain hpp lock_names mutex mutex_new_and_free mutex_random \
		mutex_loss permit_handle semaphore_handle; do
		targets+=("test/live/test_live_$theme") names+=("live $theme")
	done
	if step "gcc with TSan" build_in "$dir" gcc "${targets[@]}" -- -Db_sanitize=thread; then
		TSAN_OPTIONS=halt_on_error=1 meson_tests "$dir" testlog "${names[@]}"
	fi
}

check_calls()
{
	local dir=$checks_home/sanitizers
	local -x RANDOM_SEED=$EPOCHSECONDS RANDOM_SEEDS=2000
	if sanitized_build "$dir" test/live/test_live_{random_calls,mutex_random}; then
		meson_tests "$dir" testlog -t 0 'live random_calls' 'live mutex_random'
	fi
	dir=$checks_home/threads
	if step "gcc with TSan" build_in "$dir" gcc test/live/test_live_mutex_random -- -Db_sanitize=thread; then
		TSAN_OPTIONS=halt_on_error=1 meson_tests "$dir" testlog -t 0 'live mutex_random'
	fi
}

# Debian 12 has hiredis 0.14, so the other checks do not cover a newer one.
check_hiredis()
{
	hiredis_tests 1.2.0 --suite unit --suite hostile --suite live
}

# portable_build DIR - fails if the library still calls what this build is meant to do without.
portable_build()
{
	local imports
	build_in "$1" clang for unit live hostile python -- -Dc_args=-DRLK_PORTABLE -Dtls=enabled -Dload_openssl=true \
		-Ddebug=false -Dbindings=enabled -Dfuzz=disabled -Dbench=disabled -Ddocs=disabled -Dman=disabled ||
		return 1
	imports=$(nm -D --undefined-only "$1/lib/libredlock.so") || return 1
	! grep -E ' (eventfd|madvise|SSL_)' <<<"$imports"
}

# The suite live includes tls. The tests of the Python package load the library of their build directory,
# and use the frameworks that the check python has installed.
check_portable()
{
	local dir=$checks_home/portable
	if step "clang with RLK_PORTABLE and load_openssl" portable_build "$dir"; then
		meson_tests "$dir" testlog --num-processes "$test_processes" --suite unit --suite live --suite hostile \
			--suite python
	fi
}

# Where a framework is missing, its tests are skipped: so here all of them are there.
python_build()
{
	local wanted
	mapfile -t wanted < <(missing_frameworks)
	install_packages "${wanted[@]}"
	test_build python
}

check_conformance()
{
	if step "the drivers of the conformance suite" test_build conformance; then
		meson_tests build testlog --num-processes "$test_processes" --suite conformance
	fi
}

check_promises()
{
	if step "the drivers of the conformance suite" test_build conformance; then
		step "mutants of the packages" test/conformance/mutants.py build || true
	fi
}

check_python()
{
	if step "frameworks for the tests of the Python package" python_build; then
		meson_tests build testlog --num-processes "$test_processes" --suite python
	fi
}

check_forks()
{
	if step "the tests of forking are built" test_build tls python; then
		REDLOCK_TEST_FORKS=1000 meson_tests build testlog 'tls fork' 'python test_tls_fork'
	fi
}

check_nodejs()
{
	if step "the package for Node.js" test_build nodejs; then
		meson_tests build testlog --num-processes "$(nproc)" --suite nodejs
	fi
}

check_examples()
{
	if step "the examples are built" test_build examples; then
		meson_tests build testlog --num-processes "$(nproc)" --suite examples
	fi
}

# compose_step NAME COMMAND... - a step that creates the cluster itself.
compose_step()
{
	local name=$1 obstacle
	obstacle=$(compose_obstacle)
	[ -n "$obstacle" ] || obstacle=$(compose_port_obstacle)
	if [ -n "$obstacle" ] || [ -n "$(compose_containers)" ]; then
		tally_add skipped "$name: ${obstacle:-a cluster is already up}"
	else
		step "$@" || true
	fi
}

check_compose()
{
	compose_step "the README on the compose cluster" test/cluster/check_commands.sh
}

check_compose2()
{
	compose_step "the README with Compose v2" compose_v2_test
}

check_quorum()
{
	step "mutants of the algorithm" test/cluster/mutants.py build || true
}

check_bench()
{
	if step "the benchmarks are built" bench_build; then
		meson_tests build testlog --suite bench
	fi
}

# Where these are missing, parts of the test are left out.
bench_build()
{
	local wanted
	mapfile -t wanted < <(missing_programs gnuplot=gnuplot-nox && missing_neighbours)
	install_packages "${wanted[@]}"
	bench_etcd
	test_build bench
}

check_servers()
{
	test_build live
	servers_test "$(servers_names | xargs)" live
}

check_switchovers()
{
	if step "the tests of Sentinel and Cluster are built" test_build groups; then
		meson_tests build testlog --num-processes "$test_processes" --suite groups \
			'groups '{planned_failovers,move_running,move_restarting}
	fi
}

# One server at a time, because these tests have leases to keep.
check_groups()
{
	local product
	local -x MESON_TESTTHREADS=$test_processes
	step "the tests of Sentinel and Cluster are built" test_build groups || return 0
	meson_tests build testlog --suite groups
	for product in redis valkey; do
		servers_test "$(servers_names | grep "^$product-" | tail -n 1)" groups
	done
}

check_redis6()
{
	servers_as_installed redis-6.0 "${test_suites[@]}"
}

check_redis8()
{
	servers_as_installed redis-8.0 cluster
}

check_released()
{
	if step "the redlock command and the package for Node.js are built" test_build released; then
		meson_tests build testlog --suite released
	fi
}

check_schedules()
{
	step "200,000 random schedules" ./dev sim "${schedules_seed[@]}" --seeds 200000 || true
	step "100,000 calm schedules" ./dev sim --calm "${schedules_seed[@]}" --seeds 100000 || true
	step "100,000 stormy schedules" ./dev sim --storms "${schedules_seed[@]}" --seeds 100000 || true
}

check_million()
{
	step "a million schedules with groups" ./dev sim --groups "${schedules_seed[@]}" --seeds 1000000 || true
}

check_mutants()
{
	step "mutants of the core" ./dev mutants || true
}

check_cleartext()
{
	step "mutants that send clear text" test/live/mutants.py build TLS_NOT_READY TLS_BYPASSED \
		TLS_LARGE_BYPASSED || true
}

# Without Valkey 9.1 one of them is skipped.
check_commands()
{
	if step "mutants of what the library says to servers" servers_fetch valkey-9.1; then
		step "mutants of commands and scripts" test/live/mutants.py build || true
	fi
}

check_coverage()
{
	step "coverage of lib/core" coverage || true
}

check_fuzz()
{
	local targets
	mapfile -t targets < <(fuzz_targets)
	if step "clang with libFuzzer" fuzz_build "${targets[@]}"; then
		step "fuzz, $fuzz_seconds s each: ${targets[*]}" fuzz_all "$fuzz_seconds" "${targets[@]}" || true
	fi
}

# With another compiler or other libraries there is nothing to compare.
check_instructions()
{
	local name="instructions of a cycle" code=0
	say "$name"
	./dev bench instructions || code=$?
	case $code in
	0) tally_add passed "$name" ;;
	77) tally_add skipped "$name: the baseline was made with another compiler or other libraries" ;;
	*) tally_add failed "$name" ;;
	esac
}

check_models()
{
	step "the models of the rules" ./dev model || true
}

check_packages()
{
	local name="Debian packages, built and tried in clean systems" obstacle suite
	obstacle=$(package_obstacle)
	if [ -z "$obstacle" ]; then
		for suite in "${package_suites[@]}"; do
			step "$name: $suite" ./dev package "$suite" || true
		done
	else
		tally_add skipped "$name: $obstacle"
	fi
}

check_wheel()
{
	local name="Python packages that need nothing installed" obstacle
	obstacle=$(package_obstacle)
	if [ -z "$obstacle" ]; then
		step "$name" ./dev package wheel || true
	else
		tally_add skipped "$name: $obstacle"
	fi
}

# Another folder, as on another machine, gives the same bytes.
npm_again()
{
	local copy status=0
	copy=$(mktemp -d)
	source_tree "$copy" libredlock &&
		git init -q "$copy/libredlock" &&
		mkdir -p "$copy/libredlock/build-package/node" &&
		cp build-package/node/builder.tar "$copy/libredlock/build-package/node" &&
		"$copy/libredlock/dev" package node &&
		cmp build/libredlock-*.tgz "$copy"/libredlock/build/libredlock-*.tgz || status=1
	rm -rf "$copy"
	return $status
}

check_npm()
{
	local name="the package for Node.js, with Debian's npm" obstacle
	obstacle=$(package_obstacle)
	if [ -n "$obstacle" ]; then
		tally_add skipped "$name: $obstacle"
	elif step "$name" ./dev package node try; then
		step "the same package from another folder" npm_again || true
	fi
}

# Some dozen times slower, so fewer schedules.
check_valgrind()
{
	if step "the simulator" test_build sim; then
		SIM_SCHEDULES=100 meson_tests build memcheck --setup valgrind --suite sim
	fi
}

check_processors()
{
	local obstacle
	obstacle=$(package_obstacle)
	if [ -n "$obstacle" ]; then
		tally_add skipped "other processors: $obstacle"
	elif step "a system with compilers for other processors" cpus_get; then
		cpus_tests
	fi
}

check_chaos()
{
	step "chaos on real parts" ./dev soak ci || true
}

check_failovers()
{
	local name="the soak test of Sentinel and Cluster" code=0
	say "$name"
	./dev soak groups 2>&1 | tee "$checks_home/step.log" || code=$?
	case $code in
	0) tally_add passed "$name" ;;
	77) tally_add skipped "$name: it needs user namespaces and Redis 6.2" ;;
	*) failed "$name" "$checks_home/step.log" ;;
	esac
}

is_formatted()
{
	c_files | xargs -r clang-format --dry-run -Werror
}

# Versions of clang-format differ in details; one of them is the judge.
check_format()
{
	local version
	version=$(clang-format --version | sed 's/.*version \([0-9]*\).*/\1/')
	if [ "$version" = 14 ]; then
		step "clang-format" is_formatted || true
	else
		tally_add skipped "clang-format: version 14 is asked for, this is $version"
	fi
}

check_lint()
{
	local obstacle
	obstacle=$(lint_obstacle)
	if [ -z "$obstacle" ]; then
		step "linters" lint || true
	else
		tally_add skipped "linters: $obstacle"
	fi
}

# checks_install [PROGRAM=PACKAGE...] - all at once, so that a machine that cannot have them says so in the
# first minute.
checks_install()
{
	local tools
	install_missing
	mapfile -t tools < <(
		missing_programs gcc=gcc g++=g++ clang=clang clang-format=clang-format cmake=cmake git=git \
			mandoc=mandoc abidiff=abigail-tools zsh=zsh fish=fish node=nodejs "$@"
		missing_wrappers
		missing_neighbours
	)
	install_packages "${tools[@]}"
	mapfile -t tools < <(missing_wasm)
	install_packages "${tools[@]}"
	have promtool || unpack_packages prometheus
	unpack_database
}

# checks_open - before the first check; checks_close says what failed, and why.
checks_open()
{
	mkdir -p "$checks_home"
	: >"$failures"
	tally_open
}

checks_close()
{
	cat "$failures"
	tally_close
}

# run_checks NAME...
run_checks()
{
	local name start
	for name in "$@"; do
		start=$SECONDS
		"check_$name"
		say "$name took $((SECONDS - start)) s"
	done
}

# nightly_verb [CHECK...]
nightly_verb()
{
	local all name
	mapfile -t all < <(check_names "$ci_checks$nightly_checks")
	for name in "$@"; do
		wants "$name" "${all[@]}" || die "there is no check '$name': ./dev help nightly lists them"
	done
	schedules_seed=()
	checks_install valgrind=valgrind gcovr=gcovr spin=spin
	checks_open
	if [ $# = 0 ]; then
		run_checks format lint
		dev_test all
		set -- "${all[@]}"
	fi
	run_checks "$@"
	checks_close
}
