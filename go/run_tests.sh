#!/bin/sh
# run_tests.sh BUILD_ROOT FIRST_PORT TESTS [ARG...] - the tests of this package, as `go test -c` has
# built them, on servers of their own.
# shellcheck disable=SC1091
. "$(dirname "$0")/../test/support/harness.sh"

tests=$(realpath "$3")
shift 3
start_cluster 3
start_plain_server
TEST_PORT=$((first_port + 20))
export TEST_PORT
cd "$(dirname "$0")" || exit 1
# One that hangs says where.
"$tests" -test.timeout=10m "$@"
