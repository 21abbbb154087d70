#!/bin/sh
# test_kubernetes.sh BUILD_ROOT FIRST_PORT - the manifests' nodes and job, as processes of this machine:
# arguments, password and list of nodes are read from the manifests.
# shellcheck disable=SC1091 # It is sourced by all tests of the examples.
. "$(dirname "$0")/../support/harness.sh"

manifests=$(dirname "$0")/../../examples/kubernetes
password=0123456789abcdef
server=$(command -v redis-server || command -v valkey-server)
cli=$(command -v redis-cli || command -v valkey-cli) || { echo "skipped: no redis-cli" && exit 77; }
REDISCLI_AUTH=$password
export REDISCLI_AUTH

# items KEY FILE: what the list under this key has, one a line.
items()
{
	awk -v key="$1:" '
		$1 == key { inside = 1; next }
		inside && $1 == "#" { next }
		inside && $1 != "-" { exit }
		inside { sub(/^ *- /, ""); gsub(/^"|"$/, ""); print }
	' "$2"
}

# start_node N: as the StatefulSet starts its pod number N. Its process is $!.
start_node()
{
	mkdir -p "$dir/$1"
	set -- "$1" --port $((first_port + $1)) --bind 127.0.0.1
	while IFS= read -r argument; do
		case $argument in
		/data) argument=$dir/$1 ;;
		\$\(REDISCLI_AUTH\)) argument=$password ;;
		esac
		set -- "$@" "$argument"
	done <"$dir/args"
	shift
	"$server" "$@" >>"$dir/log" &
	children="$children $!"
}

ask()
{
	node=$1
	shift
	"$cli" -p $((first_port + node)) "$@" 2>&1
}

# answers N: wait until it does; false if it ended, as where another program has the port.
answers()
{
	until [ "$(ask "$1" PING)" = PONG ]; do
		kill -0 "$2" 2>/dev/null || return 1
		sleep 0.1
	done
}

start_nodes()
{
	for number in 0 1 2 3 4; do
		start_node $number
		answers $number $! || return 1
		kill -0 $! 2>/dev/null || return 1
	done
}

end_nodes()
{
	for child in $children; do
		kill -KILL "$child" 2>/dev/null
		wait "$child" 2>/dev/null
	done
	children=
}

items args "$manifests/nodes.yaml" >"$dir/args"
claim "the nodes' arguments are found" "$(head -n 1 "$dir/args")" = --dir
tries=0
until start_nodes; do
	end_nodes
	rm -rf "$dir"/[0-4]
	tries=$((tries + 1))
	[ $tries -lt 5 ] || { cat "$dir/log" && echo "not ok - the nodes start" && exit 1; }
	first_port=$((first_port + 5))
done
first=${children# }
first=${first%% *}

claim "a node syncs each change" "$(ask 0 CONFIG GET appendfsync | tail -n 1)" = always
claim "and deletes no lock for want of memory" \
	"$(ask 0 CONFIG GET maxmemory-policy | tail -n 1)" = noeviction
claim "no client gets in without the password" \
	"$(env -u REDISCLI_AUTH "$cli" -p "$first_port" GET x 2>&1 | cut -d ' ' -f 1)" = NOAUTH
claim "which is not among the processes" "$(ps -ww -o args= -p "$first" | grep -c "$password")" = 0

# The job, with addresses in place of the pods' names.
sed -n 's/^ *redis:.*(REDLOCK_PASSWORD)@redlock-\([0-9]\)\.redlock,*$/\1/p' \
	"$manifests/job.yaml" >"$dir/pods"
REDLOCK_NODES=
while IFS= read -r number; do
	REDLOCK_NODES=$REDLOCK_NODES,redis://:$password@127.0.0.1:$((first_port + number))
done <"$dir/pods"
REDLOCK_NODES=${REDLOCK_NODES#,}
export REDLOCK_NODES
"$redlock" status --json >"$dir/status"
claim "the job names the five nodes" "$(grep -o '"role":"master"' "$dir/status" | wc -l)" -eq 5

guard=$(grep -o '"guard_ms":[0-9]*' "$dir/status" | cut -d : -f 2 | sort -n | tail -n 1)
delay=$(sed -n 's/^ *initialDelaySeconds: //p' "$manifests/nodes.yaml")
claim "a new node does not vote at first" "$guard" -gt 0
claim "but before its pod is ready" "$guard" -lt $((delay * 1000))
"$redlock" admit >"$dir/admitted"
claim "and at once if it is admitted" $? -eq 0

items args "$manifests/job.yaml" >"$dir/job"
claim "it runs under the lock" "$(head -n 1 "$dir/job")" = run
set --
while IFS= read -r argument; do
	case $argument in
	/*) argument='echo' ;;
	esac
	set -- "$@" "$argument"
done <"$dir/job"
out=$("$redlock" "$@" "done by the job")
claim "and does its work" "$? $out" = "0 done by the job"

born=$(ask 0 GET redlock:incarnation | cut -d : -f 2)
kill -KILL "$first"
wait "$first" 2>/dev/null
start_node 0
answers 0 $!
"$redlock" status >/dev/null
claim "a node that was killed has forgotten nothing" \
	"$(ask 0 GET redlock:incarnation | cut -d : -f 2)" = "$born"
finish
