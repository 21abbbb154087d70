#!/usr/bin/env bash
# demo.sh - demonstrates what a lock prevents, with real servers and real processes.
#
#   1. Several worker processes sell a limited stock without a lock, and oversell it.
#   2. They sell it again with the lock, while one server is killed and another is frozen. Nothing
#      is oversold.
#   3. Two machines start the same nightly job at the same moment, and it runs only once.
#
# The script exits with status 0 only if all three turn out as described. It needs a build of the
# project, and redis-server or valkey-server. It removes its processes and files when it exits, even
# if it is interrupted.
set -u -o pipefail

workers=8
stock=1000
port=23000
build=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)/build

while [ $# -gt 0 ]; do
	case $1:$# in
	--quick:*) workers=4 stock=400 ;;
	--port:[2-9]*) port=$2 && shift ;;
	--build:[2-9]*) build=$2 && shift ;;
	*)
		echo "usage: demo.sh [--quick] [--port FIRST] [--build DIR]" >&2
		exit 64
		;;
	esac
	shift
done

redlock=$build/cli/redlock
oversell=$build/examples/oversell

title()
{
	printf '\n== %s\n' "$*"
}

news()
{
	printf '   %s\n' "$*"
}

give_up()
{
	printf '\ndemo: %s\n' "$*" >&2
	exit 1
}

# ---- Servers ------------------------------------------------------------------------------------

dir=
children=()
pids=()
nodes=()

# Terminates the processes that this script started, even frozen ones, and no others.
clean_up()
{
	trap '' INT TERM HUP
	[ ${#children[@]} = 0 ] || kill -TERM "${children[@]}" 2>/dev/null
	wait
	if [ -n "$dir" ]; then
		[ ${#pids[@]} = 0 ] || kill -CONT "${pids[@]}" 2>/dev/null
		"$redlock" cluster stop --dir "$dir/nodes" >/dev/null 2>&1
		rm -rf "$dir"
	fi
}

trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
trap 'exit 129' HUP

# Starts five servers for the lock, and a sixth that stores the shop's stock.
start_servers()
{
	local out tries=0
	until out=$("$redlock" cluster start --nodes 6 --dir "$dir/nodes" --port "$port" 2>&1); do
		[ $((tries += 1)) -lt 20 ] || give_up "cannot start the servers: $out"
		port=$((port + 6))
	done
	shop=127.0.0.1:$((port + 5))
	for i in {0..4}; do
		pids+=("$(cat "$dir/nodes/$((port + i))/redis.pid")")
		nodes+=("redis://127.0.0.1:$((port + i))")
	done
	REDLOCK_NODES=$(IFS=, && echo "${nodes[*]}")
	export REDLOCK_NODES REDLOCK_CONFIG=/dev/null # Ignore this machine's settings file.
	news "five lock servers on ports $port to $((port + 4)), the shop on port $((port + 5))"
}

# ---- Selling ------------------------------------------------------------------------------------

# Injects the server failures. They are triggered by the number of sales rather than by time, so
# that they occur in the middle of the run on any machine.
struck=0
strike()
{
	case $struck:$(($1 * 10 / stock)) in
	0:[3-9]) kill -KILL "${pids[1]}" && news "* server 2 killed (SIGKILL) after $1 sales" ;;
	1:[5-9]) kill -STOP "${pids[3]}" && news "* server 4 frozen (SIGSTOP) after $1 sales" ;;
	2:[7-9]) kill -CONT "${pids[3]}" && news "* server 4 resumed (SIGCONT) after $1 sales" ;;
	*) return ;;
	esac
	struck=$((struck + 1))
}

count()
{
	read -r sold _ items _ _ left _ < <("$oversell" "$shop" count) || give_up "cannot count the sales"
}

# sell [LOCK-SERVER...]: runs the workers until the stock is gone. Sets sold, items, left and
# failed.
sell()
{
	local told=-1 until_s=$((SECONDS + 100)) pid
	"$oversell" "$shop" fill "$stock" || give_up "cannot fill the stock"
	children=()
	for ((i = 0; i < workers; i++)); do
		"$oversell" "$shop" sell "$@" &
		children+=($!)
	done
	while [ -n "$(jobs -rp)" ]; do
		[ $SECONDS -lt $until_s ] || give_up "the sale took too long"
		count
		[ $# = 0 ] || strike "$sold"
		if [ $((left * 5 / stock)) != "$told" ]; then
			told=$((left * 5 / stock))
			news "$sold sold, the shop shows $left of $stock in stock"
		fi
		sleep 0.1
	done
	failed=0
	for pid in "${children[@]}"; do
		wait "$pid" || failed=$((failed + 1))
	done
	children=()
	count
	news "* $sold sales of $stock items: $((sold - stock)) oversold"
}

# ---- The nightly job ----------------------------------------------------------------------------

# Runs the command that both machines would have in their crontabs.
start_machine()
{
	MACHINE=$1 OUT=$dir/nightly.log "$redlock" run --ttl 6s --once 6s nightly-report \
		sh -c 'echo "$MACHINE" >>"$OUT"; sleep 1' &
	children+=($!)
}

nightly_job()
{
	start_machine alpha
	start_machine beta
	news "alpha and beta both start the job; the winner keeps the lock for 6 s"
	wait "${children[0]}"
	alpha=$?
	wait "${children[1]}"
	beta=$?
	children=()
	news "the job ran on: $(paste -s -d ' ' "$dir/nightly.log"); exit statuses: alpha $alpha, beta $beta"
}

# ---- The demo -----------------------------------------------------------------------------------

broken=0
claim()
{
	local text=$1 said=ok
	shift
	[ "$@" ] || said=NO broken=$((broken + 1))
	printf '%-4s %s\n' "$said" "$text"
}

[ -x "$redlock" ] && [ -x "$oversell" ] || give_up "no build found in $build: run ./dev demo"
dir=$(mktemp -d "${TMPDIR:-/tmp}/rl-demo-XXXXXX") || give_up "cannot create a temporary directory"

title "Servers"
start_servers

title "Without the lock: $workers workers sell $stock items"
sell
without=$sold gave_up=$failed

title "With the lock: the same sale, while servers fail"
sell "${nodes[@]}"
gave_up=$((gave_up + failed))

title "The same nightly job on two machines at the same moment (redlock run)"
nightly_job

[ "$gave_up" -eq 0 ] || give_up "$gave_up worker(s) failed"

title "Summary after $SECONDS s"
claim "without the lock, $stock items were sold $without times" "$without" -gt "$stock"
claim "with the lock, $stock items were sold $sold times" "$sold $items" = "$stock $stock"
claim "meanwhile, one server was killed and another was frozen" $struck -eq 3
claim "a nightly job that was started twice ran once" "$(wc -l <"$dir/nightly.log") $alpha $beta" = "1 0 0"

[ "$broken" -eq 0 ] || give_up "$broken check(s) failed"
