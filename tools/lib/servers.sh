# shellcheck shell=bash
# Downloads other versions of Redis and Valkey into build-servers/. They are Debian's packages, unpacked
# with all their libraries, including libc, so they run beside whatever is installed.
. tools/lib/apt.sh

servers_dir=$PWD/build-servers
servers_mirror=${REDLOCK_DEBIAN_MIRROR:-http://deb.debian.org/debian}
servers_keyring=/usr/share/keyrings/debian-archive-keyring.gpg

# The columns are the expected version, the Debian releases to use, and the package.
servers_table='
redis-6.0   bullseye          redis-tools
redis-7.0   bookworm          redis-tools
redis-8.0   trixie            redis-tools
redis-8.6   sid+experimental  redis-tools/experimental
valkey-8.1  trixie            valkey-tools
valkey-9.1  forky             valkey-tools
'

servers_names()
{
	awk 'NF { print $1 }' <<<"$servers_table"
}

# servers_line NAME - print its releases and package.
servers_line()
{
	awk -v name="$1" '$1 == name { print $2, $3; found = 1 } END { exit !found }' <<<"$servers_table" ||
		die "there is no server '$1': $(servers_names | xargs), or all"
}

# servers_apt RELEASE ARG... - apt-get with separate state, so that the system's lists are not changed.
servers_apt()
{
	local release=$1 state=$servers_dir/apt-$1
	shift
	apt-get -qq -c tools/lib/apt_without_hooks.conf \
		-o Dir::State="$state" -o Dir::State::status="$state/status" -o Dir::Cache="$state" \
		-o Dir::Etc::SourceList="$state/sources.list" -o Dir::Etc::SourceParts=/dev/null \
		-o APT::Architectures::="$(dpkg --print-architecture)" -o APT::Sandbox::User= \
		-o Acquire::Languages=none -o Acquire::Check-Valid-Until=false \
		-o APT::Install-Recommends=false -o APT::Update::Error-Mode=any "$@"
}

# Fetch a release's list of packages, as if nothing were installed.
servers_lists()
{
	local release=$1 state=$servers_dir/apt-$1 each
	mkdir -p "$state/lists/partial" "$state/archives/partial"
	: >"$state/status"
	for each in ${release//+/ }; do
		echo "deb [signed-by=$servers_keyring] $servers_mirror $each main"
	done >"$state/sources.list"
	servers_apt "$release" update
}

# servers_program NEW NAME KIND server|cli FILE - make an unpacked program run with its own libraries.
servers_program()
{
	local new=$1 at=$servers_dir/$2/tree kind=$3 role=$4 loader libraries
	loader=$(cd "$new/tree" && find . -name 'ld-linux*.so.*' | sort | sed -n 1p)
	libraries=$(cd "$new/tree" && find . -path ./usr/share -prune -o -name 'lib*.so.*' -printf '%h\n' | sort -u)
	[ -n "$loader" ] || return 1
	cp "$new/tree/usr/bin/$kind-$5" "$new/tree/$kind-$role" || return 1
	tools/test/set_elf_interpreter.py "$new/tree/$kind-$role" "$at/$loader" || return 1
	# shellcheck disable=SC2001 # There are several lines.
	cat >"$new/bin/redis-$role" <<END
#!/bin/sh
export LD_LIBRARY_PATH="$(sed "s|^.|$at|" <<<"$libraries" | paste -sd:)\${LD_LIBRARY_PATH:+:\$LD_LIBRARY_PATH}"
exec "$at/$kind-$role" "\$@"
END
	chmod 755 "$new/bin/redis-$role"
	ln -s "redis-$role" "$new/bin/valkey-$role"
}

# servers_fetch NAME - download and unpack it, unless that was done before. Valkey is also installed as
# redis-server, because the redlock command prefers that name.
servers_fetch()
{
	local name=$1 to=$servers_dir/$1 new=$servers_dir/$1.new release package each
	[ ! -e "$to/bin/redis-cli" ] || return 0
	have apt-get || die "other server versions are Debian packages, so they need apt-get"
	[ -e "$servers_keyring" ] || install_packages debian-archive-keyring
	read -r release package <<<"$(servers_line "$name")"
	say "fetching $name (Debian's $package, from $release)"
	rm -rf "$new"
	mkdir -p "$new/tree" "$new/bin" "$new/packages/partial"
	servers_lists "$release" || return 1
	servers_apt "$release" -y --download-only -o Dir::Cache::archives="$new/packages" \
		install "$package" >/dev/null || return 1
	for each in "$new"/packages/*.deb; do
		dpkg-deb -x "$each" "$new/tree" || return 1
	done
	rm -rf "$new/packages"
	# redis-check-rdb is the server, if it is started under that name.
	servers_program "$new" "$name" "${package%%-*}" server check-rdb || return 1
	servers_program "$new" "$name" "${package%%-*}" cli cli || return 1
	rm -rf "$to"
	mv "$new" "$to"
}

# servers_version NAME - print the version that the server reports, such as valkey-9.1.2.
servers_version()
{
	local dir info
	dir=$(mktemp -d /tmp/redlock-server-XXXXXX)
	"$servers_dir/$1/bin/redis-server" --port 0 --unixsocket "$dir/sock" --save '' --dir "$dir" \
		--daemonize yes --logfile "$dir/log" >/dev/null
	for _ in {1..100}; do
		info=$(redis-cli -s "$dir/sock" INFO server 2>/dev/null | tr -d '\r') && [ -n "$info" ] && break
		sleep 0.1
	done
	redis-cli -s "$dir/sock" SHUTDOWN NOSAVE >/dev/null 2>&1 || true
	rm -rf "$dir"
	# Valkey also reports a redis_version, for compatibility.
	sed -n 's/^valkey_version:/valkey-/p; s/^redis_version:/redis-/p' <<<"$info" | sort | tail -n 1
}
