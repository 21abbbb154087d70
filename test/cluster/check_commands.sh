#!/usr/bin/env bash
# check_commands.sh - follow the README in a copy of the tree that has another name: plain Compose and
# ./dev manage one cluster, the README's program locks on it with the installed shared library, and
# ./dev test cluster and ./dev bench --cluster leave it as they found it.
#
# usage: check_commands.sh [COMPOSE_VERSION]
#
# It needs Docker, and no cluster may exist yet. Given a version, it also checks that this version of
# Compose created the containers.
set -euo pipefail
cd "$(dirname "$0")/../.."
. tools/dev/load.sh

version=${1:-}
compose_take_turn
export REDLOCK_HAS_CLUSTER_TURN=1
[ -z "$(compose_containers)" ] || die "the cluster is up: run ./dev cluster down first"
compose_choose_image
image=$REDLOCK_REDIS_IMAGE
unset REDLOCK_REDIS_IMAGE COMPOSE_PROJECT_NAME

work=$(mktemp -d)
trap 'compose_down; rm -rf "$work"' EXIT
source_tree "$work" "Another Name"
cd "$work/Another Name"

# holds TEXT TEST...
holds()
{
	local text=$1
	shift
	test "$@" || die "not ok - $text: [ $* ]"
	echo "ok - $text"
}

# quietly COMMAND... - its output is in $work/log, and is shown if it fails.
quietly()
{
	"$@" >"$work/log" 2>&1 || { tail -n 40 "$work/log" && die "not ok - $*"; }
}

plain_compose()
{
	local command=(docker-compose)
	! docker compose version >/dev/null 2>&1 || command=(docker compose)
	REDLOCK_REDIS_IMAGE=$image quietly "${command[@]}" "$@"
}

# The containers, and the state of each.
snapshot()
{
	local node
	compose_containers | sort
	for node in "${compose_nodes[@]}"; do
		compose_state "$node"
	done
}

# ask NODE-NUMBER COMMAND...
ask()
{
	docker exec "libredlock-node$1" redis-cli "${@:2}"
}

# used_version WHO - Compose labels each container with its own version.
used_version()
{
	local label
	[ -n "$version" ] || return 0
	label=$(compose_fact '{{index .Config.Labels "com.docker.compose.version"}}')
	holds "$1 used Compose $version" "${label%%[!0-9.]*}" = "$version"
}

volumes()
{
	docker volume ls -q --filter name=^libredlock_ | wc -l
}

quietly sh -ec "$(grep '^meson ' README.md)"
holds "the README builds no test, benchmark or example" \
	-z "$(find build -name '*.o' ! -path 'build/lib/*' ! -path 'build/cli/*')"
quietly meson install -C build --destdir "$work/root"
holds "meson install has nothing left to build" "$(grep -c 'no work to do' "$work/log")" = 1

plain_compose up -d
used_version "the README's command"
containers=$(compose_containers | sort)
holds "./dev lists the nodes that plain Compose started" "$(./dev cluster status | grep -c node)" = 5
quietly ./dev cluster up
holds "./dev cluster up keeps those containers" "$(compose_containers | sort)" = "$containers"

awk '/^```$/ { shown = 0 } shown; /^```c lock.c$/ { shown = 1 }' README.md >lock.c
libdir=$(dirname "$(find "$work/root" -name libredlock.so)")
sed -i "s,^prefix=,&$work/root," "$libdir/pkgconfig/redlock.pc"
PKG_CONFIG_PATH=$libdir/pkgconfig LD_LIBRARY_PATH=$libdir \
	quietly sh -ec "$(sed -n '/^...console run$/,/^...$/s/^\$ //p' README.md)"
holds "the README's program takes a lock" "$(grep -c '^acquired' "$work/log")" = 1

ask 1 set mine kept >/dev/null
docker stop libredlock-node4 >/dev/null
docker pause libredlock-node5 >/dev/null
before=$(snapshot)
quietly ./dev test cluster
checks=$(($(grep -c '^TEST(' test/cluster/test_quorum.c) + 17))
holds "./dev test cluster prints its checks" "$(grep -c '^ok - ' "$work/log")" = "$checks"
holds "from the first screen on" "$(grep -n -m 1 '^ok - ' "$work/log" | cut -d: -f1)" -le 24
holds "and leaves a stopped and a frozen node as they were" "$(snapshot)" = "$before"
holds "and keeps the user's keys, but none of its own" \
	"$(ask 1 keys '*' | grep -v '^redlock:')" = mine

quietly ./dev bench --cluster --quick --in-flight 1
holds "the benchmark measures the nodes that are left" "$(grep -c ' is unavailable' "$work/log")" = 2
holds "and leaves the others alone" "$(snapshot)" = "$before"
holds "neither has enabled the bindings" ! -e build/go
quietly ./dev build
quietly meson install -C build --destdir "$work/root"
holds "after ./dev build, meson install builds no test" "$(grep -c 'no work to do' "$work/log")" = 1

quietly ./dev cluster up
plain_compose down
quietly ./dev bench --cluster --quick --in-flight 1
holds "without containers, it starts them and removes them again" -z "$(compose_containers)"
plain_compose up -d
compose_wait
holds "and keeps the data that was there" "$(ask 1 get mine)" = kept

quietly ./dev cluster down
holds "./dev cluster down removes what plain Compose started" "$(compose_containers)$(volumes)" = 0
quietly ./dev bench --cluster --quick --in-flight 1
holds "a cluster that the benchmark created leaves nothing" "$(compose_containers)$(volumes)" = 0

quietly ./dev cluster up
used_version "./dev cluster up"
