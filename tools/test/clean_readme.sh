#!/usr/bin/env bash
# Follow the README in minimal Debian systems: only its installation in one, and all of it in another.
# These have no Docker, so compose_readme.sh covers the blocks that need it.
set -euo pipefail
. tools/lib/clean_root.sh
. tools/lib/compose.sh

export PYTHONPATH=test/support PYTHONDONTWRITEBYTECODE=1
list_services="find /etc -path '*.wants/*.service' | sort"

# follow NAME SCRIPT - run it in a new system. The script must have listed the enabled services in
# /services, and these must be the same as before.
follow()
{
	local root=$package_work/$1 services
	clean_unpack "$package_work/system.tar" "$root"
	source_tree "$root/opt" "$package_name"
	services=$(clean_run "$root" sh -c "$list_services")
	logged "$1" "following the README: $1" clean_run "$root" env -C "/opt/$package_name" \
		PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin bash -ec "${2//sudo /}"
	diff <(echo "$services") "$root/services" || die "the README enables a service"
}

[ "$(id -u)" = 0 ] || skip "creating a Debian system needs root"
# The systems share this machine's network, and the README shuts down the servers on its ports.
compose_take_turn
obstacle=$(compose_busy_port)
[ -z "$obstacle" ] || skip "$obstacle"
package_start readme
logged system "creating a minimal Debian" mmdebstrap --variant=minbase --skip=cleanup/apt/lists \
	bookworm "$package_work/system.tar" "$(package_site)"

script=$(python3 -c "import manual; print(manual.block('README.md', 'sh', 'Install'))")
follow install "$script
redlock --version
pkg-config --libs redlock libuv
$list_services >/services"

# The README says that this package has a service.
server='apt-get install -y redis-server'
script=$(test/support/readme.py script)
follow everything "${script/$server/$list_services >/services; $server}"
test/support/readme.py check "$package_work/everything/opt/$package_name"
