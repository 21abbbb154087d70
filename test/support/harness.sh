# shellcheck shell=sh
# harness.sh - for tests in shell: a temporary directory, local servers, and assertions.
#
# Source it from a script whose first arguments are BUILD_ROOT and FIRST_PORT.
set -u

build=$1
first_port=$2
redlock=$build/cli/redlock
examples=$build/examples
failures=0
dir=$(mktemp -d "${TMPDIR:-/tmp}/rl-demo-test-XXXXXX") || exit 1

# Processes to end if a test is broken off; they may be stopped.
children=

# Not those of this machine.
REDLOCK_CONFIG=/dev/null
export REDLOCK_CONFIG

clean_up()
{
	for child in $children; do
		kill -KILL "$child" 2>/dev/null
	done
	[ ! -d "$dir/nodes" ] || "$redlock" cluster stop --dir "$dir/nodes" >/dev/null 2>&1
	rm -rf "$dir"
}
trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

# claim TEXT TEST...: count and print whether [ TEST... ] holds.
claim()
{
	text=$1
	shift
	if [ "$@" ]; then
		echo "ok - $text"
	else
		echo "not ok - $text: [ $* ]"
		failures=$((failures + 1))
	fi
}

# start_cluster N: sets REDLOCK_NODES.
start_cluster()
{
	nodes=$1
	tries=0
	while ! "$redlock" cluster start --nodes "$nodes" --dir "$dir/nodes" --port "$first_port"; do
		tries=$((tries + 1))
		[ $tries -lt 5 ] || { echo "not ok - a cluster of $nodes starts" && exit 1; }
		first_port=$((first_port + nodes))
	done
	REDLOCK_NODES=
	port=$first_port
	while [ "$port" -lt $((first_port + nodes)) ]; do
		REDLOCK_NODES=$REDLOCK_NODES,redis://127.0.0.1:$port
		port=$((port + 1))
	done
	REDLOCK_NODES=${REDLOCK_NODES#,}
	export REDLOCK_NODES
}

# await_status RESOURCE PATTERN: until the tool says so.
await_status()
{
	until "$redlock" status --json "$1" | grep -q "$2"; do
		sleep 0.1
	done
}

# hold RESOURCE: another client has it, until let_go.
hold()
{
	"$redlock" run -w 5s "$1" -- sleep 60 &
	holder=$!
	children="$children $holder"
	await_status "$1" '"held": *true'
}

let_go()
{
	kill "$holder"
	wait "$holder"
}

# start_plain_server: sets PLAIN_NODE, a server without a disk that was never used for locks.
start_plain_server()
{
	server=$(command -v redis-server || command -v valkey-server) || exit 1
	"$server" --port 0 --unixsocket "$dir/plain" --save "" --dir "$dir" >"$dir/plain.log" &
	children="$children $!"
	PLAIN_NODE=unix://$dir/plain
	export PLAIN_NODE
}

finish()
{
	[ "$failures" -eq 0 ] || exit 1
	exit 0
}
