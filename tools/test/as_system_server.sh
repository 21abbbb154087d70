#!/usr/bin/env bash
# as_system_server.sh NAME [SUITE...] - run ./dev test as on a machine whose redis-server and redis-cli
# are that version. The compose cluster runs it too, as the user redis.
set -euo pipefail
. tools/lib/compose.sh
. tools/lib/servers.sh
. tools/lib/suites.sh

name=$1 dir=$servers_dir/$1
shift
[ $# -gt 0 ] || export REDLOCK_OPTIONAL_SUITES=${main_suites[*]}
servers_fetch "$name"
[[ $(servers_version "$name") = "$name".* ]] || die "the package for $name has another version"
# Build first, so that Meson does not remember this server.
build_suites "${@:-${main_suites[@]}}"

export PATH=$dir/bin:$PATH REDLOCK_TEST_SERVER=$dir/bin/redis-server REDLOCK_TEST_CLUSTER_USER=redis
# A separate project has its own volumes: an old server cannot read a newer one's data.
export REDLOCK_REDIS_IMAGE=libredlock/redis:$name COMPOSE_PROJECT_NAME=libredlock-${name/./-}
if [ -z "$(compose_obstacle)" ]; then
	compose_take_turn
	if [ -n "$(compose_containers)" ]; then
		warn "$name cannot run in containers while a cluster exists; ./dev cluster down removes it"
		set -- --no-cluster "$@"
	else
		tools/test/local_redis_image.sh "$REDLOCK_REDIS_IMAGE" "$dir"
	fi
fi
exec ./dev test "$@"
