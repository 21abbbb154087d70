#!/usr/bin/env bash
# tools/test/local_redis_image.sh TAG [DIR] - make a container image of the redis-server (or valkey-server) that this
# machine has installed: the server, its client, a shell, and the libraries that they load.
# For machines that cannot pull one. About 18 MB; nothing is downloaded.
# With DIR, an absolute path, use the server that other_servers.sh has unpacked there instead. Such an
# image starts as the official ones do: through docker-entrypoint.sh, which drops to the user redis.
set -euo pipefail

tag=${1:?usage: tools/test/local_redis_image.sh TAG [DIR]}
unpacked=${2:-}
root=$(mktemp -d /tmp/redlock-image-XXXXXX)
trap 'rm -rf "$root" "$root.tar"' EXIT

die()
{
	printf 'local_redis_image.sh: %s\n' "$*" >&2
	exit 1
}

# Every file that a program loads, the dynamic loader included.
libraries_of()
{
	ldd "$1" | grep -o '/[^ ]*'
}

# Put a program into the image's /usr/bin, and its libraries where the loader looks for them.
add_program()
{
	local program library
	program=$(command -v "$1") || return 1
	program=$(readlink -f "$program")
	cp "$program" "$root/usr/bin/$1"
	for library in $(libraries_of "$program"); do
		mkdir -p "$root$(dirname "$library")"
		cp -L "$library" "$root$library"
	done
}

# The server under the name that docker-compose.yml starts.
add_tool()
{
	add_program "redis-$1" && return 0
	add_program "valkey-$1" || die "neither redis-$1 nor valkey-$1 is installed"
	ln -s "valkey-$1" "$root/usr/bin/redis-$1"
}

mkdir -p "$root/usr/bin" "$root/etc" "$root/data" "$root/tmp"
chmod 1777 "$root/tmp"
ln -s usr/bin "$root/bin"
add_program sh
data_owner=0
entry_point=()
if [ -n "$unpacked" ]; then
	# These programs find their loader and libraries by absolute paths.
	mkdir -p "$root$unpacked"
	cp -a "$unpacked/tree" "$root$unpacked/"
	cp -a "$unpacked"/bin/* "$root/usr/bin/"
	cp "$(dirname "$0")/docker-entrypoint.sh" "$root/usr/bin/"
	for name in chown setpriv stat; do
		add_program $name || die "$name is not installed"
	done
	data_owner=999
	entry_point=(--change 'ENTRYPOINT ["docker-entrypoint.sh"]')
else
	add_tool server
	add_tool cli
fi
printf 'root:x:0:0:root:/:/bin/sh\nredis:x:999:999::/data:/bin/sh\n' >"$root/etc/passwd"
printf 'root:x:0:\nredis:x:999:\n' >"$root/etc/group"
if [ -e /etc/ld.so.cache ]; then
	cp /etc/ld.so.cache "$root/etc/"
fi
chmod -R a+rX "$root"
tar -C "$root" --numeric-owner --owner=0 --group=0 --exclude=./data -cf "$root.tar" .
tar -C "$root" --numeric-owner --owner=$data_owner --group=$data_owner -rf "$root.tar" ./data

previous=$(docker image inspect --format '{{.Id}}' "$tag" 2>/dev/null || true)
docker import "${entry_point[@]}" \
	--change 'ENV PATH=/usr/bin' --change 'WORKDIR /data' --change 'CMD ["redis-server"]' \
	- "$tag" <"$root.tar" >/dev/null
# An image of that name that no container uses any more would stay behind without a name.
if [ -n "$previous" ]; then
	docker image rm "$previous" >/dev/null 2>&1 || true
fi
printf 'made the image %s from this machine'\''s %s\n' "$tag" \
	"$("$root/usr/bin/redis-server" --version | cut -d' ' -f1-3)"
