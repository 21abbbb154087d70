# shellcheck shell=bash
# Manages the five masters of docker-compose.yml.
. tools/lib/apt.sh

compose_nodes=(node{1..5})
compose_network=libredlock-nodes
compose_local_image=libredlock/redis:local
compose_default_image=redis:8
compose_start_seconds=120
compose_lock=/tmp/libredlock-cluster.lock

# Why there can be no cluster on this machine; nothing if there can.
compose_obstacle()
{
	if ! have docker; then
		echo "there is no docker command"
	elif ! timeout 20 docker info >/dev/null 2>&1; then
		echo "no Docker engine answers (does it run? may this user use it?)"
	elif ! docker compose version >/dev/null 2>&1 && ! have docker-compose; then
		echo "there is neither docker compose nor docker-compose"
	fi
}

# The same where a program has one of the ports. That may be the user's own server, so this asks the
# kernel instead of connecting.
compose_busy_port()
{
	# 127.0.0.1 in either byte order, or any address.
	local port address='[0F]*(0100007F|7F000001|00000000)'
	for port in {6401..6405}; do
		if grep -qsE " $address:$(printf %04X "$port") 0+:0000 0A " /proc/net/tcp{,6}; then
			echo "another program listens on 127.0.0.1:$port"
			return
		fi
	done
}

# The same, unless the cluster itself has the ports.
compose_port_obstacle()
{
	[ -n "$(compose_containers)" ] || compose_busy_port
}

compose_needs_docker()
{
	local obstacle
	obstacle=$(compose_obstacle)
	if [ -n "$obstacle" ]; then
		die "$obstacle"
	fi
}

compose_needs_ports()
{
	local obstacle
	obstacle=$(compose_port_obstacle)
	[ -z "$obstacle" ] || die "$obstacle"
}

# The IDs of the cluster's containers, whatever their state. More filters for docker ps may follow.
compose_containers()
{
	docker ps -aq --filter 'name=^/?libredlock-node[1-5]$' "$@"
}

# compose_fact FORMAT - what docker inspect says about an existing container; nothing if there is none.
compose_fact()
{
	compose_containers | sed -n 1p | xargs -r docker inspect --format "$1"
}

# The Compose project that owns the containers, which -p may have given another name; or else the one
# that plain Compose would create.
compose_project()
{
	local name
	name=$(compose_fact '{{index .Config.Labels "com.docker.compose.project"}}')
	echo "${name:-${COMPOSE_PROJECT_NAME:-$(sed -n 's/^COMPOSE_PROJECT_NAME=//p' .env)}}"
}

compose()
{
	if docker compose version >/dev/null 2>&1; then
		docker compose -p "$(compose_project)" "$@"
	else
		docker-compose -p "$(compose_project)" "$@"
	fi
}

have_image()
{
	docker image inspect "$1" >/dev/null 2>&1
}

# compose_make_image TAG - from this machine's own server.
compose_make_image()
{
	have valkey-server || install_missing missing_server
	tools/test/local_redis_image.sh "$1"
}

# Choose an image: the caller's, that of the existing containers, redis:8, or a local one.
compose_choose_image()
{
	REDLOCK_REDIS_IMAGE=${REDLOCK_REDIS_IMAGE:-$(compose_fact '{{.Config.Image}}')}
	if [ -n "$REDLOCK_REDIS_IMAGE" ]; then
		:
	elif have_image "$compose_default_image" ||
		timeout 120 docker pull -q "$compose_default_image" >/dev/null 2>&1; then
		REDLOCK_REDIS_IMAGE=$compose_default_image
	else
		REDLOCK_REDIS_IMAGE=$compose_local_image
		say "$compose_default_image cannot be pulled, so the nodes run this machine's own server"
		have_image "$REDLOCK_REDIS_IMAGE" || compose_make_image "$REDLOCK_REDIS_IMAGE"
	fi
	export REDLOCK_REDIS_IMAGE
}

# Until all five nodes are healthy.
compose_wait()
{
	local end=$((SECONDS + compose_start_seconds))
	until [ "$(compose_containers --filter status=running --filter health=healthy | wc -l)" = 5 ]; do
		if [ $SECONDS -ge $end ]; then
			compose ps >&2
			warn "the five nodes are not healthy after $compose_start_seconds s: see ./dev cluster logs"
			return 1
		fi
		sleep 0.5
	done
}

# compose_state NODE - running, paused, exited, created or absent; followed by "cut-off" if it is not on
# the cluster's network.
compose_state()
{
	local format='{{.State.Status}}{{if not .NetworkSettings.Networks}} cut-off{{end}}'
	docker container inspect --format "$format" "libredlock-$1" 2>/dev/null | grep . || echo absent
}

# Undo what a test or a person has done to existing containers, without recreating any.
compose_heal()
{
	local node state subnet
	for node in "${compose_nodes[@]}"; do
		state=$(compose_state "$node")
		[[ $state != paused* ]] || docker unpause "libredlock-$node"
		if [[ $state = *cut-off ]]; then
			subnet=$(docker network inspect -f '{{(index .IPAM.Config 0).Subnet}}' $compose_network)
			docker network connect --ip "${subnet%.*}.1${node#node}" --alias "$node" \
				$compose_network "libredlock-$node"
		fi
		[[ $state != exited* && $state != created* ]] || docker start "libredlock-$node"
	done >/dev/null
}

# The containers' names and ports are one for the whole machine: two runs of the tests, from two
# checkouts, take turns. Where there can be no such file, there is no such promise.
compose_take_turn()
{
	[ -z "${REDLOCK_HAS_CLUSTER_TURN:-}" ] || return 0 # A parent process holds the lock.
	if ! have flock || ! { exec 9>>"$compose_lock"; } 2>/dev/null; then
		return 0
	fi
	if ! flock -n 9; then
		say "waiting for another run's cluster to be free ($compose_lock)"
		flock 9
	fi
	export REDLOCK_HAS_CLUSTER_TURN=1
}

# compose, heard only when it fails.
compose_quietly()
{
	local said
	if ! said=$(compose "$@" 2>&1); then
		warn "$said"
		if [[ $said = *overlaps* ]]; then
			warn "the cluster's subnet is in use here: choose another, as in REDLOCK_SUBNET=10.99.7"
		fi
		return 1
	fi
}

# compose_up [OPTION...] - the options are for compose up.
compose_up()
{
	compose_choose_image
	say "starting five masters in containers, from the image $REDLOCK_REDIS_IMAGE"
	compose_heal && compose_quietly up -d "$@" && compose_wait
}

# Containers, network and data.
compose_down()
{
	say "removing the containers and their data"
	compose_quietly down --volumes --timeout 5
}

# ---- Borrowing the cluster for a test or a benchmark ---------------------------------------------

# The state of each node before the cluster was borrowed, and whether it had data.
declare -A compose_found=()
compose_had_data=

# Have five healthy nodes until compose_give_back.
compose_borrow()
{
	local node
	compose_had_data=$(docker volume ls -q --filter "name=^$(compose_project)_made$")
	for node in "${compose_nodes[@]}"; do
		compose_found[$node]=$(compose_state "$node")
	done
	if [[ ${compose_found[*]} = *absent* ]]; then
		compose_up --no-recreate
	else
		say "using the existing cluster"
		compose_heal && compose_wait
	fi
}

# compose_restore NODE STATE - from a healthy node.
compose_restore()
{
	[[ $2 != *cut-off ]] || docker network disconnect $compose_network "libredlock-$1"
	case $2 in
	paused*) docker pause "libredlock-$1" ;;
	exited* | created*) docker stop "libredlock-$1" ;;
	absent) docker stop "libredlock-$1" && docker rm "libredlock-$1" ;;
	esac
}

# Leave the cluster as compose_borrow found it. Does nothing if it is not borrowed.
compose_give_back()
{
	local node
	if [ ${#compose_found[@]} = 0 ]; then
		return 0
	elif [ "${compose_found[*]}" != "absent absent absent absent absent" ]; then
		say "leaving the cluster as it was"
		compose_heal && compose_wait || true
		for node in "${compose_nodes[@]}"; do
			compose_restore "$node" "${compose_found[$node]}" >/dev/null || true
		done
	elif [ -n "$compose_had_data" ]; then
		say "removing the containers, and keeping the data that was there before"
		compose_quietly down --timeout 5 || true
	else
		compose_down || true
	fi
	compose_found=()
}
