#!/usr/bin/env bash
# compose_readme.sh [v2] - run test/cluster/readme, which follows the README on the compose cluster.
# With v2, it uses Debian 13's package of Compose v2.
set -euo pipefail
. tools/lib/clean_root.sh
. tools/lib/compose.sh
. tools/lib/servers.sh

compose_v2_dir=$servers_dir/compose-v2

# Unpack the package without installing it, unless that was done before.
compose_v2_fetch()
{
	local new=$compose_v2_dir.new
	[ ! -d "$compose_v2_dir" ] || return 0
	[ -e "$servers_keyring" ] || install_packages debian-archive-keyring
	say "fetching Compose v2 (Debian's docker-compose, from trixie)"
	rm -rf "$new"
	mkdir -p "$new/partial" &&
		servers_lists trixie &&
		servers_apt trixie -y --download-only -o Dir::Cache::archives="$new" \
			install docker-compose >/dev/null &&
		dpkg-deb -x "$new"/docker-compose_*.deb "$new/tree" &&
		mv "$new/tree" "$compose_v2_dir" &&
		rm -rf "$new"
}

# Docker finds the plugin through a temporary configuration, so the user's own is not changed.
use_compose_v2()
{
	local plugin=$compose_v2_dir/usr/libexec/docker/cli-plugins/docker-compose version
	compose_v2_fetch || die "cannot fetch Compose v2"
	version=$("$plugin" version --short) || die "$plugin does not run on this system"
	[[ $version = 2.* ]] || die "expected Compose v2, but the package has version $version"
	mkdir -p "$work/docker/cli-plugins"
	ln -s "$plugin" "$work/docker/cli-plugins/"
	# The temporary configuration has no contexts, so name the current one's engine explicitly.
	DOCKER_HOST=${DOCKER_HOST:-$(docker context inspect --format '{{.Endpoints.docker.Host}}')}
	export DOCKER_HOST DOCKER_CONFIG=$work/docker DOCKER_CONTEXT='' EXPECTED_COMPOSE=${version%%[!0-9.]*}
}

obstacle=$(compose_obstacle)
[ -z "$obstacle" ] || skip "$obstacle"
compose_take_turn
obstacle=$(compose_port_obstacle)
[ -z "$obstacle$(compose_containers)" ] || skip "${obstacle:-a cluster exists; ./dev cluster down removes it}"

install_missing
unset COMPOSE_PROJECT_NAME REDLOCK_TALLY
work=$(mktemp -d)
on_exit "compose_down; rm -rf ${work@Q}"
[ "${1:-}" != v2 ] || use_compose_v2
compose_choose_image
source_tree "$work" "Another Name"
run_pytest -v -x "$work/Another Name/test/cluster/readme"
