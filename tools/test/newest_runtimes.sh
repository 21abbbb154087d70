#!/usr/bin/env bash
# newest_runtimes.sh SUITE... - run suites with the newest Python, Node.js and Go that this Debian system
# offers. If its default Python is an older one, repeat the tests that use the Python package with it.
# other_debian.sh runs this in a system of its own.
set -euo pipefail
. tools/lib/build.sh
. tools/lib/tally.sh

python_dir=$PWD/build/python-in-use

# newest_package PATTERN
newest_package()
{
	apt-cache pkgnames | grep -xE "$1" | sort -V | tail -n 1
}

# use_python PROGRAM - make python3 and pytest-3 run it.
use_python()
{
	mkdir -p "$python_dir"
	ln -sf "/usr/bin/$1" "$python_dir/python3"
	printf '#!/bin/sh\nexec python3 /usr/bin/pytest-3 "$@"\n' >"$python_dir/pytest-3"
	chmod 755 "$python_dir/pytest-3"
}

# python_tests SUITE|TEST... - print those of their tests that use the Python package.
python_tests()
{
	local test each
	grep -oP '"name": "\K((docs|python) |conformance \w+ (?=python))[^"]*' build/meson-info/intro-tests.json |
		while read -r test; do
			for each in "$@"; do
				[[ "$test " != "$each "* ]] || echo "$test"
			done
		done
}

# run_suites SUITE|TEST... - add their results to the tally, under the version of Python.
run_suites()
{
	local counted=$PWD/build/tally version status=0
	version=$(python3 --version)
	: >"$counted"
	REDLOCK_TALLY=$counted REDLOCK_TESTS_MUST_START=1 ./dev test --no-cluster "$@" || status=$?
	sed -E "s/^[a-z]+ [0-9]+ /&$version: /" "$counted" >>"$tally"
	[ $status = 0 ] || grep -q ^failed "$counted" || tally_add failed "$version: exit status $status"
}

python=$(newest_package 'python3\.[0-9]+')
go=$(newest_package 'golang-1\.[0-9]+-go')
install_packages "$python" "$python-venv" "$go" nodejs dpkg-dev mypy redis-server valkey-server
if contains nodejs "${@%% *}"; then
	install_packages jest node-jsdom rollup node-rollup-plugin-{commonjs,node-resolve} webpack
fi
install_missing
use_python "$python"
go=${go#golang-}
PATH=$python_dir:/usr/lib/go-${go%-go}/bin:$PATH
configure build --werror -Dtls=enabled -Dbindings=enabled
tools/test/prepare_checks.sh ci
compile build

tally_open
run_suites "$@"
versions=("$(python3 --version)")
default=$(readlink /usr/bin/python3)
mapfile -t again < <(python_tests "$@")
if [ "$default" != "$python" ] && [ ${#again[@]} -gt 0 ]; then
	use_python "$default"
	run_suites "${again[@]}"
	versions+=("$(python3 --version)")
fi
versions+=("Node.js $(node --version)" "$(go env GOVERSION)")
say "tested with $(printf '%s, ' "${versions[@]}")gcc $(gcc -dumpfullversion)"
tally_close
