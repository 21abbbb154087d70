#!/bin/sh
# test_programs.sh BUILD_ROOT FIRST_PORT - the programs in C and C++ do their work under the lock, wait for
# their turn, stop when the lock is lost, and say why they get none. (demo.sh has more of oversell.c.)
# shellcheck disable=SC1091,SC2086 # The nodes in $urls are one argument each.
. "$(dirname "$0")/../support/harness.sh"

start_cluster 3
# One argument for each node.
urls=$(echo "$REDLOCK_NODES" | tr ',' ' ')

# play PROGRAM [ARG...]: sets code; what it says is in $dir/out, its complaints in $dir/error.
play()
{
	program=$1
	shift
	"$examples/$program" "$@" >"$dir/out" 2>"$dir/error"
	code=$?
}

# said FILE PATTERN: on so many lines.
said()
{
	grep -c "$2" "$dir/$1"
}

play epoll $urls
claim "epoll works" "$code $(said out '^step ')" = "0 5"
play many $urls
claim "many works" "$code $(said out '^account:.*: ok')" = "0 20"
if [ -x "$examples/nightly" ]; then
	play nightly 3
	claim "nightly works" "$code $(said out '^step ')" = "0 3"
	all=$REDLOCK_NODES
	REDLOCK_NODES=${all%%,*}
	play nightly 3
	claim "with one node, too" "$code $(said out '^step ')" = "0 3"
	REDLOCK_NODES=$all
fi

hold nightly-report
play epoll $urls
claim "epoll says that another has it" "$code $(said error 'still held by another')" = "1 1"
if [ -x "$examples/nightly" ]; then
	play nightly
	claim "nightly, too" "$code $(said error 'another machine')" = "75 1"
fi
"$examples/epoll" $urls >"$dir/waited" &
waiter=$!
children="$children $waiter"
await_status nightly-report '"in_line": *1'
let_go
wait "$waiter"
claim "epoll gets the lock from its holder" "$? $(said waited '^step ')" = "0 5"

"$examples/threads" $urls >"$dir/one" &
first=$!
play threads $urls
claim "threads take turns" "$code $(said out ': done')" = "0 4"
wait "$first"
claim "with those of another process, too" "$? $(said one ': done')" = "0 4"

# A seller is paused while it thinks, for longer than its lease lasts; another one sells meanwhile. When it
# goes on, it has decided on a number that is no longer true, and must not write it.
shop=127.0.0.1:$first_port
"$examples/oversell" "$shop" fill 20
THINK_MS=2000 "$examples/oversell" "$shop" sell $urls >"$dir/paused" &
paused=$!
children="$children $paused"
await_status shop '"held": *true'
kill -STOP "$paused"
play oversell "$shop" sell $urls
claim "another seller sells all" $code -eq 0
kill -CONT "$paused"
wait "$paused"
claim "the paused one ends well, and has sold nothing" "$? $(said paused 'not sold')" = "0 1"
play oversell "$shop" count
claim "each item is sold once" "$(cat "$dir/out")" = "20 sales, 20 items sold, 0 left"

# stop_service_after PATTERN: start the service, and send SIGTERM when it has printed that. Sets code.
stop_service_after()
{
	rm -f "$dir/service"
	"$examples/service" >"$dir/service" 2>"$dir/service.error" &
	service=$!
	children="$children $service"
	until grep -qs "$1" "$dir/service" || ! kill -0 "$service" 2>/dev/null; do
		sleep 0.05
	done
	kill -TERM "$service"
	wait "$service"
	code=$?
}

stop_service_after ': started'
claim "service: after SIGTERM it finishes its job, and ends with 0" \
	"$code $(said service ': done')" = "0 $(said service ': started')"
claim "and has printed its health" "$(said service '^health: .*ok')" -ge 1

# All nodes go away while work is done.
STEPS=1000000 "$examples/threads" $urls >"$dir/threads" 2>"$dir/threads.error" &
threads=$!
children="$children $threads"
await_status reports '"held": *true'
if [ -x "$examples/nightly" ]; then
	"$examples/nightly" 1000000 >"$dir/nightly" 2>"$dir/nightly.error" &
	nightly=$!
	children="$children $nightly"
	await_status nightly-report '"held": *true'
fi
"$redlock" cluster stop --dir "$dir/nodes" >/dev/null
wait "$threads"
claim "threads: it fails, and no thread did the job" "$? $(said threads ': done')" = "1 0"
claim "the holder was stopped" "$(said threads.error 'stopped, the lock is lost')" -eq 1
claim "the others are told why" "$(said threads.error 'too few nodes can vote .*unreachable')" -ge 1
if [ -x "$examples/nightly" ]; then
	wait "$nightly"
	claim "nightly: the lock is lost on the way" "$? $(said nightly.error 'was lost')" = "79 1"
	play nightly
	claim "no nodes: each is named" "$code $(grep -o ': unreachable' "$dir/error" | wc -l)" = "69 3"
fi
play many $urls
claim "many without nodes: each lock says why" "$code $(said out 'too few nodes can vote')" = "1 20"
stop_service_after '^health: too few'
claim "service without servers: no job, and it fails" "$code $(said service ': started')" = "1 0"
finish
