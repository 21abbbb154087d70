# shellcheck shell=bash
# tools/dev/help.sh - what ./dev can do: a line for each verb, and the details of one. Sourced by ./dev.

list_verbs()
{
	cat <<'LIST'
usage: ./dev VERB [ARG...]          ./dev help VERB tells more

Try
  build      build the library, the redlock command and the manual pages into build/
  demo       sell a limited stock without the lock and with it, while servers die
  cluster    five Redis masters in containers: up, down, status, logs
  show       see what the restart guard prevents

Test
  test       the tests that a change to the product can break
  nightly    everything: other servers and libraries, sanitizers, fuzzing, chaos, packages
  sim        random schedules of faults in the simulator
  mutants    break one rule of the core after the other: the simulator has to notice
  fuzz       arbitrary bytes as input
  soak       processes compete for locks while servers and network fail
  coverage   how much of the core the tests run
  model      search the models of the safety rules from end to end

Measure
  bench      how long an acquire takes, on local servers, the cluster or your own servers

Package
  package    packages for Debian, Python, Node.js and Go, built in a clean system
  abi        compare what programs rely on with the last release

Maintain
  format     clang-format over all C files
  lint       shellcheck, flake8, mypy, node and go vet over the new files
  docs       check the links and examples of the manual, or regenerate the API reference
  generate   regenerate the files that are derived from the table of options and the headers
  clean      remove build/

The verbs install the Debian packages that they need with apt-get, and say so.
LIST
}

# verb_details VERB - its arguments; false if there is no such verb.
verb_details()
{
	case "$1" in
	build) echo "./dev build   builds what meson install -C build installs; other verbs build what they need" ;;
	demo) echo "./dev demo [--quick]" ;;
	cluster)
		cat <<'DETAILS'
./dev cluster up|down|status|logs [NODE]   five masters on 127.0.0.1:6401 to 6405
./dev cluster image [TAG]                  make their image from this machine's own redis-server
DETAILS
		;;
	show)
		cat <<'DETAILS'
./dev show guard   what the restart guard prevents, and what happens without it
DETAILS
		;;
	test)
		cat <<'DETAILS'
./dev test                              the suites tree, docs, install, unit, sim, live, tls, hostile, cli
                                        and cluster
./dev test all                          ... and fuzz, interop, conformance, python, nodejs, go,
                                        examples, bench and soak
./dev test SUITE...                     only these
./dev test cluster                      the quorum tests on the compose cluster, printed as they pass
./dev test --no-cluster [SUITE...]      without containers
./dev test --hiredis VERSION [SUITE...] unit, hostile, live and tls on another hiredis
./dev test --root SUITE [SUITE...]      ... in another Debian, with its compiler, libraries and servers:
                                        trixie, forky, sid
./dev test --server NAME|all [SUITE...] live, or the suites named, on servers of other versions

The former names still work: guard (tree, docs and install), node (hostile), tool (cli),
neighbours (interop) and chaos (soak).
DETAILS
		;;
	nightly)
		cat <<'DETAILS'
./dev nightly            ./dev test all, then every check below
./dev nightly CHECK...   only these checks:
DETAILS
		list_checks
		;;
	sim)
		cat <<'DETAILS'
./dev sim [--seeds N] [--seed FIRST] [--jobs J] [--trace]
Without --seed, each run has other schedules. One that fails is made shorter, and printed.
DETAILS
		;;
	mutants) echo "./dev mutants [NAME...]   all, or only these: their patches are in test/sim/mutants" ;;
	fuzz) echo "./dev fuzz [SECONDS] [TARGET...]   60 s for each of: $(fuzz_targets | xargs)" ;;
	soak)
		cat <<'DETAILS'
./dev soak DURATION [--ground local|compose] [--scenario sound|minority|majority]
                    [--with go,node,python] [--seed N] [--out DIR]
                    DURATION is 90s, 5m or 8h; compose: the servers run in containers; with: some of
                    the clients are programs in these languages
./dev soak ci       five minutes: faults that are planted, and a majority that forgets, too
DETAILS
		;;
	coverage) echo "./dev coverage   fails below $coverage_lines % of lines and $coverage_branches % of branches" ;;
	model)
		cat <<'DETAILS'
./dev model [--all]            those that take seconds, or all of docs/model/table.txt
./dev model MODEL SWITCH...    one of them, and how it goes wrong
DETAILS
		;;
	bench)
		cat <<'DETAILS'
./dev bench                            how long an acquire takes here, in one table
./dev bench --cluster                  ... on the compose cluster
./dev bench --nodes LIST               ... on your own servers: URLs as in REDLOCK_NODES
./dev bench --json                     print JSON instead of tables
./dev bench --svg FILE                 also write a chart of the latency distribution
./dev bench load [--condition LIST]    the same in detail; or with nodes that fail, or are far away
./dev bench tls                        the cost of TLS: the same servers with and without it
./dev bench steps                      renewing, and handing over
./dev bench contend                    many locks in several processes that want one resource
./dev bench growth                     many locks in one client
./dev bench peers [--in-flight LIST]   beside other lock libraries, and in Node.js and Go
./dev bench python [--waiting]         the Python package beside redis-py; or thousands that wait in it
./dev bench instructions [--update]    instructions of a cycle, against the committed ones and a build
                                       without TLS (callgrind)
./dev bench report [--quick] [TABLE...]
                                       the tables of docs/benchmarks.md and bench/README.md: 25 minutes
./dev bench --help                     all options
DETAILS
		;;
	package)
		cat <<DETAILS
./dev package [SUITE]   for ${package_suites[*]}; else for this machine's release
./dev package wheel     Python packages that need nothing installed, into build/
./dev package node [try]
                        the package for Node.js, into build/; try: install it in a Debian of its own
./dev package go [check|try]
                        the core of the Go package, into go/, after a change in lib/; check: only compare it;
                        try: a program of the package alone in an empty system
DETAILS
		;;
	abi) echo "./dev abi [update]   update: make the baseline anew" ;;
	format) echo "./dev format" ;;
	lint) echo "./dev lint   checks new files; old ones are left as they are" ;;
	docs) echo "./dev docs check|api   api: regenerate docs/api.md from the headers" ;;
	generate)
		cat <<'DETAILS'
./dev generate   regenerate the option blocks of the help, redlock.conf(5), the shell completions and
                 the packages, and docs/api.md; commit what changes
DETAILS
		;;
	clean) echo "./dev clean" ;;
	*) return 1 ;;
	esac
}
