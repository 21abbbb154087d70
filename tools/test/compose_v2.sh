# shellcheck shell=bash
# tools/test/compose_v2.sh - test the cluster with Compose v2, from Debian 13's package. Sourced
# after common.sh, apt.sh and other_servers.sh.

compose_v2_dir=$PWD/build-servers/compose-v2

# Unpack the package without installing it, unless that was done before.
compose_v2_fetch()
{
	local new=$compose_v2_dir.new
	[ ! -d "$compose_v2_dir" ] || return 0
	# shellcheck disable=SC2154 # other_servers.sh sets it.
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

# Run the README's cluster commands and the cluster suite with that program as "docker compose".
# Docker finds it through a temporary configuration directory, so the user's own is not changed.
compose_v2_test()
(
	compose_v2_fetch || die "cannot fetch Compose v2"
	plugin=$compose_v2_dir/usr/libexec/docker/cli-plugins/docker-compose
	version=$("$plugin" version --short) || die "$plugin does not run on this system"
	[[ $version = 2.* ]] || die "expected Compose v2, but the package has version $version"

	# The temporary configuration has no contexts, so name the current one's engine explicitly.
	engine=${DOCKER_HOST:-$(docker context inspect --format '{{.Endpoints.docker.Host}}')}
	config=$(mktemp -d) || exit 1
	trap 'rm -rf "$config"' EXIT
	mkdir "$config/cli-plugins"
	ln -s "$plugin" "$config/cli-plugins/"
	DOCKER_CONFIG=$config DOCKER_HOST=$engine DOCKER_CONTEXT='' \
		test/cluster/check_commands.sh "${version%%[!0-9.]*}"
)
