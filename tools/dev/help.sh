# shellcheck shell=bash
# tools/dev/help.sh - what ./dev can do: a line for each verb, and the details of one. Sourced by ./dev.

list_verbs()
{
	cat <<'LIST'
usage: ./dev VERB [ARG...]          Run ./dev help VERB for details.

Try
  build      build the library, the redlock command and the manual pages into build/
  demo       sell a limited stock with and without the lock, while servers fail
  cluster    manage five Redis masters in containers: up, down, status, logs
  show       demonstrate how a restart or a failover can give a lock two holders

Test
  test       run the main test suites, or the ones that you name
  nightly    run every check: other servers and libraries, sanitizers, fuzzing, soak, packages
  sim        run the simulator on random schedules of operations and failures
  mutants    break each safety rule in turn, and check that the simulator detects it
  fuzz       run the fuzzers
  soak       run competing clients on real servers while injecting failures
  coverage   measure the test coverage of the core
  model      run the model checker on the safety rules

Measure
  bench      measure acquire latency on local servers, the cluster or your own servers

Package
  package    build the Debian, Python, Node.js and Go packages in a clean system
  abi        check that the library's ABI is compatible with every release

Maintain
  format     format all C files with clang-format
  lint       run clang-tidy, luacheck, eslint, shellcheck, flake8, mypy, yamllint and go vet on new files
  docs       check the manual's links and examples, or regenerate the API reference
  generate   regenerate the files that are derived from the version, options, headers and Lua scripts
  clean      remove build/

Each verb installs any missing Debian packages with apt-get, and reports when it does so.
With REDLOCK_NO_INSTALL=1, it prints them and stops instead.
LIST
}

# verb_details VERB - its arguments; false if there is no such verb.
verb_details()
{
	case "$1" in
	build) echo "./dev build   build everything that meson install -C build installs, but not the tests" ;;
	demo) echo "./dev demo [--quick]" ;;
	cluster)
		cat <<'DETAILS'
./dev cluster up|down|status|logs [NODE]   manage five masters on 127.0.0.1, ports 6401 to 6405
./dev cluster image [TAG]                  build their image from this machine's redis-server
DETAILS
		;;
	show)
		cat <<'DETAILS'
./dev show guard      demonstrate a server restart with and without the restart guard
./dev show failover   cut off the master of a Sentinel group, and compare a plain SET NX lock with
                      redlock
DETAILS
		;;
	test)
		cat <<'DETAILS'
./dev test                              run the main suites: tree, docs, install, unit, sim, live,
                                        tls, hostile, cli and cluster
./dev test all                          also run fuzz, interop, conformance, python, nodejs, go,
                                        examples, bench and soak
./dev test SUITE...                     run only these suites
./dev test cluster                      run the quorum tests on the compose cluster, and print each
                                        check as it passes
./dev test groups                       run the slow tests of Sentinel and Cluster
./dev test released                     run each earlier release's command and samples beside the
                                        current code
./dev test --no-cluster [SUITE...]      skip the tests that need containers
./dev test --hiredis VERSION [SUITE...] run unit, hostile, live and tls with another hiredis version
./dev test --root RELEASE [SUITE...]    run the same suites in another Debian release (trixie, forky
                                        or sid), with its compiler, libraries and servers
./dev test --server NAME|all [SUITE...] run live, or the given suites, on other server versions

These aliases are also accepted: guard (tree, docs and install), node (hostile), tool (cli),
neighbours (interop) and chaos (soak). test/README.md describes the suites.
DETAILS
		;;
	nightly)
		cat <<'DETAILS'
./dev nightly            run ./dev test all, then every check below
./dev nightly CHECK...   run only the given checks
DETAILS
		list_checks
		;;
	sim)
		cat <<'DETAILS'
./dev sim [--calm | --groups | --storms] [--seeds N] [--seed FIRST] [--jobs J] [--trace] [--stop]
          [--lift NAME]
Without --seed, each run uses different schedules. Violations are counted by kind, and the first
failing schedule is shortened and printed. With --stop, the run ends there.
With --lift, schedules break one assumption: clocks, data, addresses, agreement or witnesses.
With --calm, a majority of the servers stays healthy, and no job may be disturbed.
With --groups, the nodes include Sentinel groups and Clusters, which fail over.
With --storms, several machines start one job amid many failures.
DETAILS
		;;
	mutants)
		echo "./dev mutants [NAME...]           run all the mutants in test/sim/mutants, or only these"
		echo "./dev mutants refresh [NAME...]   adapt the patches in test/*/mutants to the sources"
		;;
	fuzz)
		echo "./dev fuzz [SECONDS] [TARGET...]   fuzz each target for SECONDS (default: 60)"
		echo "Targets: $(fuzz_targets | xargs)"
		;;
	soak)
		cat <<'DETAILS'
./dev soak DURATION [--ground local|compose] [--scenario sound|minority|majority]
                    [--with go,node,python] [--seed N] [--out DIR]
  DURATION          how long to run, such as 90s, 5m or 8h
  --ground compose  run the servers in containers
  --scenario        which failures to inject (default: minority); see test/README.md
  --with            include clients that are written in these languages
./dev soak groups   inject 200 crashes, partitions and failovers into Sentinel groups and Clusters;
                    add --help for its options
./dev soak ci       run five minutes of short soak tests, including ones with deliberate bugs and
                    one in which a majority of the servers loses its data
DETAILS
		;;
	coverage) echo "./dev coverage   fail below $coverage_lines% of lines or $coverage_branches% of branches" ;;
	model)
		cat <<'DETAILS'
./dev model [--all]            check the quick models, or all that docs/model/table.txt lists
./dev model MODEL SWITCH...    check one model, and show the counterexample if it fails
DETAILS
		;;
	bench)
		cat <<'DETAILS'
./dev bench                            measure acquire latency on five local servers
./dev bench --cluster                  measure it on the compose cluster
./dev bench --nodes LIST               measure it on your own servers (URLs as in REDLOCK_NODES)
./dev bench --rate N                   start N acquires per second on a fixed schedule
./dev bench --json                     print JSON instead of tables
./dev bench --svg FILE                 also write a chart of the latency distribution
./dev bench --help                     list all options

Other modes, and what they measure:
./dev bench load [--condition LIST]    latency, throughput, CPU time and memory; with --condition,
                                       latency when servers fail or are far away
./dev bench tls                        the same servers with and without TLS
./dev bench groups                     Sentinel and Cluster URLs, and plain URLs to the same masters
./dev bench shards                     the work per shard when names are spread over a Cluster
./dev bench failover                   the wait for a lock after the master of a group has crashed
./dev bench traffic                    what polling and notifications cost a group
./dev bench resharding                 the wait for a lock after a Cluster has moved other slots
./dev bench steps                      renewal and handover
./dev bench contend                    many processes competing for a lock, fenced lock or semaphore
./dev bench growth                     many locks in one client
./dev bench peers [--in-flight LIST]   the Node.js and Go packages, other lock libraries, and etcd
./dev bench python [--waiting]         the Python package and redis-py; with --waiting, thousands of
                                       tasks waiting for one lock
./dev bench instructions [--update]    instructions per cycle (callgrind), compared with
                                       bench/instructions.json and with a build without TLS
./dev bench report minority            each kind of lock beside a slow or frozen server
./dev bench report [--quick] [TABLE...]
                                       the tables in docs/benchmarks.md and bench/README.md, except
                                       those for Sentinel and Cluster; takes about half an hour
DETAILS
		;;
	package)
		cat <<DETAILS
./dev package [RELEASE]    build the Debian packages for this machine's release, or for one of:
                           ${package_suites[*]}
./dev package wheel        build self-contained Python wheels into build/
./dev package node         build the Node.js package into build/
./dev package node try     also install and test it in a clean Debian system
./dev package go           regenerate the core of the Go package in go/, after a change in lib/
./dev package go check     only check that the core is up to date
./dev package go try       run a program that uses the Go package in an empty system
DETAILS
		;;
	abi) echo "./dev abi [update]   check the ABI; with update, write the current version's baseline" ;;
	format) echo "./dev format" ;;
	lint) echo "./dev lint   run the linters on new files; older files are exempt" ;;
	docs)
		cat <<'DETAILS'
./dev docs check   check the manual's links and run its examples
./dev docs api     regenerate docs/api.md from the headers
DETAILS
		;;
	generate)
		cat <<'DETAILS'
./dev generate   regenerate docs/api.md, the numeric version macros, debian/changelog, the texts
                 and digests of the Lua scripts, and the option lists in the help, redlock.conf(5),
                 the shell completions and the packages. Commit the files that change.
DETAILS
		;;
	clean) echo "./dev clean" ;;
	*) return 1 ;;
	esac
}
