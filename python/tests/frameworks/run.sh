#!/bin/sh
# run.sh BUILD_ROOT FIRST_PORT TEST MODULE... - TEST, such as test_gunicorn.Sync, on servers of its own.
#
# The frameworks are those of the system, so its Python runs them: another one cannot see them. The test
# is skipped where one of the modules is missing.
# shellcheck disable=SC1091
. "$(dirname "$0")/../../../test/support/harness.sh"

test=$3
shift 3
for module in "$@"; do
	if ! /usr/bin/python3 -c "import $module" 2>/dev/null; then
		echo "skipped: /usr/bin/python3 has no module $module" && exit 77
	fi
done

tests=$(cd "$(dirname "$0")" && pwd)
start_cluster 3
start_plain_server
CELERY_BROKER_URL=redis+socket://$dir/plain
CELERY_RESULT_BACKEND=$CELERY_BROKER_URL
REDLOCK_LIBRARY=$build/lib/libredlock.so.0
REDLOCK_TOOL=$redlock
TEST_DIR=$dir
LAST_INVOICE=$dir/last-invoice
PYTHONDONTWRITEBYTECODE=1
PYTHONPATH=$tests/../..:$tests/../../../test/support:$tests:$tests/..
export CELERY_BROKER_URL CELERY_RESULT_BACKEND REDLOCK_LIBRARY REDLOCK_TOOL TEST_DIR LAST_INVOICE
export PYTHONDONTWRITEBYTECODE PYTHONPATH
/usr/bin/python3 -m unittest -v "$test"
status=$?
[ $status -ne 77 ] || exit 77 # Skipped.
claim "$test passes" $status -eq 0
finish
