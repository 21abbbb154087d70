#!/bin/sh
# run.sh BUILD_ROOT FIRST_PORT FILE - the tests of the Python package in FILE, on servers of their own.
#
# The files in released/ are the tests of the first version, unchanged, and a file of it that people
# copied into their programs: what was written then goes on working.
# shellcheck disable=SC1091
. "$(dirname "$0")/../../test/support/harness.sh"

tests=$(cd "$(dirname "$0")" && pwd)
support=$tests/../../test/support
start_cluster 3
start_plain_server
if [ "$3" = test_tls.py ] || [ "$3" = test_tls_fork.py ]; then
	mkfifo "$dir/urls"
	python3 -B "$support/tls_servers.py" "$dir/certs" >"$dir/urls" &
	children="$children $!"
	read -r TLS_NODE TLS_WRONG_HOST <"$dir/urls" || exit 1
	export TLS_NODE TLS_WRONG_HOST
fi
REDLOCK_LIBRARY=$build/lib/libredlock.so.0
TEST_DIR=$dir
PROGRAMS=$tests/../../examples/python
PYTHONDONTWRITEBYTECODE=1
PYTHONPATH=$tests/..:$support
export REDLOCK_LIBRARY TEST_DIR PROGRAMS PYTHONDONTWRITEBYTECODE PYTHONPATH
python3 -X dev -W error "$tests/$3"
status=$?
[ $status -ne 77 ] || exit 77 # Skipped.
claim "the tests in $3 pass" $status -eq 0
finish
