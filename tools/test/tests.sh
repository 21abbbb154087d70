# tools/test/tests.sh - run tests, and keep a tally of them. Sourced after common.sh and compose.sh.

tally=

# Once, before the first test; what is left of the run goes with the shell, however that ends.
tally_open()
{
	tally=$(mktemp /tmp/redlock-tally-XXXXXX)
	trap tidy EXIT
	trap 'exit 130' INT
	trap 'exit 143' TERM
}

tidy()
{
	tidy_compose
	rm -f "$tally"
}

tidy_compose()
{
	compose_give_back
	compose_end_turn
}

# tally_add passed|failed|skipped NAME
tally_add()
{
	printf '%s 1 %s\n' "$1" "$2" >>"$tally"
}

# Print the closing line; false if anything failed. A script that calls this one may ask for the tally.
tally_close()
{
	[ -z "${REDLOCK_TALLY:-}" ] || cp "$tally" "$REDLOCK_TALLY"
	tools/test/tally.py close "$tally"
}

# What runs meson: in another system, for instance.
meson_runner=(meson)

# meson_tests DIR LOGBASE ARG... - run tests of a build directory and count them.
meson_tests()
{
	local dir=$1 base=$2 logs
	shift 2
	rm -f "$dir/meson-logs/$base".json "$dir/meson-logs/$base"-*.json
	"${meson_runner[@]}" test -C "$dir" --no-rebuild --print-errorlogs --logbase "$base" "$@" || true
	# The name of a test setup becomes part of the log's.
	logs=("$dir/meson-logs/$base"*.json)
	tools/test/tally.py log "${logs[0]}" >>"$tally"
}

# Tests with servers of their own wait for most of their time.
test_processes=$((3 * $(nproc)))

# Borrow the cluster for its suite, until tidy_compose; false, with a word in the tally, if there is none.
compose_for_tests()
{
	local obstacle
	obstacle=$(compose_obstacle)
	if [ -z "$obstacle" ]; then
		compose_take_turn
		obstacle=$(compose_port_obstacle)
	fi
	if [ -n "$obstacle" ]; then
		tally_add skipped "cluster outages: $obstacle"
		return 1
	fi
	if ! compose_borrow; then
		tally_add failed "cluster outages: the containers did not come up"
		return 1
	fi
}

wants()
{
	local suite=$1 each
	shift
	if [ $# = 0 ]; then
		return 0
	fi
	for each in "$@"; do
		[ "$each" != "$suite" ] || return 0
	done
	return 1
}

# What a change to the product can break, and the rest: other libraries, programs to copy, and tools for
# measuring and testing.
test_suites=(tree docs install unit sim live tls hostile cli cluster)
rest_suites=(fuzz interop conformance python nodejs go examples bench soak)
test_minutes=5

# Former names of suites, which ./dev test still accepts.
declare -A suite_aliases=([guard]='tree docs install' [node]=hostile [tool]=cli [chaos]=soak [neighbours]=interop)

# ninja_for DIR SUITE... - build no more than these suites need.
ninja_for()
{
	local targets
	regenerate "$1" || return 1
	mapfile -t targets < <(tools/test/needed_targets.py "$@")
	compile "$1" "${targets[@]}"
}

# What build/nodejs is made of. meson has looked for it before, perhaps.
nodejs_prepare()
{
	local wanted build=build/build.ninja
	mapfile -t wanted < <(missing_programs node=nodejs esbuild=esbuild)
	wasm_prepare "${wanted[@]}" || return 1
	if [ -e $build ] && { [ nodejs/test -nt $build ] || ! grep -q '^build nodejs/' $build; }; then
		log_on_failure meson setup --reconfigure build
	fi
}

# test_build SUITE...
test_build()
{
	local suite options=() prepare=:
	for suite in "$@"; do
		case $suite in
		nodejs | conformance | released | groups) options=(bindings=enabled) prepare=nodejs_prepare ;;
		python | go | interop | soak) options=(bindings=enabled) ;;
		esac
	done
	install_missing && $prepare && configure_build "${options[@]}" && ninja_for build "$@"
}

# The same tests on another hiredis, or in another Debian, than this machine's.
elsewhere_tests()
{
	local where=$1 what=$2
	shift 2
	[ $# -gt 0 ] || set -- --suite unit --suite hostile --suite live --suite tls
	tally_open
	"${where}_tests" "$what" "$@"
	tally_close
}

test_usage()
{
	die "$(printf 'usage:\n'; verb_details test)"
}

# here_tests yes|no SUITE... - the first word: whether the containers may be used.
here_tests()
{
	local cluster=$1 each containers='' suites=() manner=(--num-processes "$test_processes")
	shift
	if ! test_build "$@"; then
		tally_add failed "the build"
		return
	fi
	for each in "$@"; do
		suites+=(--suite "$each")
	done
	if wants cluster "$@"; then
		if [ "$cluster" = no ]; then
			tally_add skipped "cluster outages: --no-cluster"
		elif compose_for_tests; then
			containers=1
		fi
		if [ -z "$containers" ]; then
			say "the quorum tests use five local servers instead of the compose cluster"
			suites+=(--no-suite containers)
		fi
	fi
	if [ "$*" = cluster ]; then
		# Meson shows the output of a test as it comes only if nothing runs beside it.
		manner=(--verbose --num-processes 1)
	fi
	REDLOCK_TEST_CLUSTER=$containers meson_tests build testlog "${manner[@]}" "${suites[@]}"
	tidy_compose
}

# test_verb [--no-cluster] [--hiredis VERSION | --root SUITE | --server NAME|all]... [all | SUITE...]
test_verb()
{
	local cluster=yes suites=() others=() servers='' named each where='' what=''
	while [ $# -gt 0 ]; do
		case "$1" in
		--no-cluster) cluster=no ;;
		--hiredis | --root)
			[ $# -gt 1 ] || test_usage
			where=${1#--} what=$2
			shift
			;;
		--server)
			[ $# -gt 1 ] || test_usage
			servers+=" $(servers_named "$2")" || exit 1
			shift
			;;
		-*) test_usage ;;
		all) suites+=("${test_suites[@]}" "${rest_suites[@]}") ;;
		*)
			wants "$1" "${test_suites[@]}" "${rest_suites[@]}" "${!suite_aliases[@]}" servers released groups ||
				die "there is no suite '$1': ${test_suites[*]} released groups ${rest_suites[*]}, or all"
			read -ra named <<<"${suite_aliases[$1]:-$1}"
			suites+=("${named[@]}")
			;;
		esac
		shift
	done
	for each in "${suites[@]}"; do
		others+=(--suite "$each")
	done
	if [ -n "$where" ]; then
		elsewhere_tests "$where" "$what" "${others[@]}"
		return
	fi

	tally_open
	if [ -n "$servers" ]; then
		test_build "${suites[@]:-live}"
		servers_test "$servers" "${suites[@]:-live}"
	elif [ ${#suites[@]} = 0 ]; then
		say "this takes about $test_minutes minutes on 2 processors: ${test_suites[*]}"
		test_processes=$((4 * $(nproc))) # With fewer, these suites leave the processors idle.
		here_tests $cluster "${test_suites[@]}"
	else
		here_tests $cluster "${suites[@]}"
	fi
	tally_close
}
