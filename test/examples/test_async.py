#!/bin/sh
# test_async.sh BUILD_ROOT FIRST_PORT - the program of docs/async-api.md handles each way in which a job can end
# early. (test/docs/test_documents.py runs it to its normal end.)
# shellcheck disable=SC1091
. "$(dirname "$0")/../support/harness.sh"

start_cluster 3

# Start the program in the background, with all its output in $dir/out.
start()
{
	: >"$dir/out"
	"$examples/async" "$@" >"$dir/out" 2>&1 &
	program=$!
	children="$children $program"
}

await_first_step()
{
	until grep -q '^step 1' "$dir/out" || ! kill -0 "$program" 2>/dev/null; do
		sleep 0.05
	done
}

# ends TEXT STATUS PATTERN - the program exits with that status, and has printed that.
ends()
{
	wait "$program"
	claim "$1" "$? $(grep -c "$3" "$dir/out")" = "$2 1"
	cat "$dir/out"
}

start http://localhost
ends "a bad URL is explained" 64 'URL of node 1'

hold report
start
await_status report '"in_line": *1'
kill -TERM "$program"
ends "SIGTERM cancels the wait" 1 '^not acquired: .*cancelled'
start
ends "a timeout names the nodes that another client holds" 1 '^not acquired: .*:[0-9]*, .*: held'
let_go

start
await_first_step
kill -INT "$program"
ends "SIGINT stops the job and releases the lock" 1 '^released'

start
await_first_step
kill -STOP "$program"
"$redlock" run -w 30s report -- true
claim "another client gets the lock of a paused process" $? -eq 0
steps=$(grep -c '^step' "$dir/out")
kill -CONT "$program"
ends "the paused process learns that its lease is lost" 1 '^lost: '
claim "and does no further step" "$(grep -c '^step' "$dir/out")" -eq "$steps"

start
await_first_step
for node in $(echo "$REDLOCK_NODES" | tr , ' '); do
	redis-cli -u "$node" DEL report >/dev/null
done
ends "a job whose keys were deleted stops at the next renewal" 1 '^lost: .*no longer has this lease'

start
await_first_step
"$redlock" cluster stop --dir "$dir/nodes" >/dev/null
ends "without a quorum, the job stops when its lease is at risk" 1 '^at risk: .*too few nodes renewed it'

start
ends "without nodes, the error names each of them" 1 'unreachable.*unreachable.*unreachable'
finish
