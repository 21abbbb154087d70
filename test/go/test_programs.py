#!/bin/sh
# test_go_programs.sh BUILD_ROOT FIRST_PORT - programs that use the Go package: one in another
# module, and its examples.
. "$(dirname "$0")/../support/harness.sh"

root=$(cd "$(dirname "$0")/../.." && pwd)
start_cluster 3
GOTOOLCHAIN=local
GOFLAGS='-mod=mod -buildvcs=false'
GOPROXY=off
export GOTOOLCHAIN GOFLAGS GOPROXY

# ---- Another module ---------------------------------------------------------------------------------

# The package was in examples/go, where programs still look for it.
mkdir "$dir/job"
cp "$root/go/internal/holder/main.go" "$dir/job"
cd "$dir/job" || exit 1
go mod init example.com/job
for path in go examples/go; do
	out=$(go mod edit -replace "redlock=$root/$path" && go get redlock && go run . </dev/null)
	claim "another module gets the package from $path" "$? $(echo "$out" | xargs)" = "0 held still held"
done

# ---- The example ------------------------------------------------------------------------------------

cd "$root/go" && go build -o "$dir/nightly" ./examples/nightly
claim "the example is built" $? -eq 0
out=$("$dir/nightly")
claim "it does its job" "$? $(echo "$out" | xargs)" = "0 step 1 step 2 step 3 step 4 step 5"
hold nightly-report
"$dir/nightly" 2>"$dir/error" &
waiter=$!
await_status nightly-report '"in_line": *1'
kill -INT "$waiter"
wait "$waiter"
claim "a signal ends its wait" "$?$(grep -c 'context canceled' "$dir/error")" = "11"
"$dir/nightly" 2>"$dir/error"
claim "its patience ends, too" "$?$(grep -c 'still held by another' "$dir/error")" = "11"
let_go

# ---- A job that runs once ---------------------------------------------------------------------------

go build -o "$dir/once" ./examples/once
"$dir/once" -head-start 0 >"$dir/ran" 2>"$dir/error" &
first=$!
await_status nightly '"held": *true'
kill -TERM "$first" 2>/dev/null
wait "$first"
"$dir/once" -head-start 0 >>"$dir/ran"
claim "a job is not repeated after a signal" "$? $(cat "$dir/ran")" = "0 The job runs."
REDLOCK_NODES=unix://$dir/none timeout 6 "$dir/once" -head-start 0 -ttl 6s >"$dir/ran" 2>"$dir/error"
claim "without servers, it fails before the protection ends" "$?$(cat "$dir/ran")" = "1"
start_plain_server
printf 'max-ttl = 6s\nttl = 6s\nnode-may-change = yes\n' >"$dir/short.conf"
out=$(REDLOCK_CONFIG=$dir/short.conf REDLOCK_NODES=$PLAIN_NODE "$dir/once" -head-start 6s -ttl 6s)
claim "it runs on a server whose startup delay has not begun" "$? $out" = "0 The job runs."
finish
