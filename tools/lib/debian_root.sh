# shellcheck shell=bash
# Runs commands on the source tree in another Debian release, which is installed once into
# build-roots/RELEASE/system. Its mounts are private to each command. This needs root.
. tools/lib/unpack.sh

roots_home=$PWD/build-roots

# in_root RELEASE COMMAND... - the source tree has the same path there.
in_root()
{
	local root=$roots_home/$1/system
	shift
	# shellcheck disable=SC2016 # The inner shell expands these.
	unshare --mount --propagation private sh -ec '
		root=$1 tree=$2
		shift 2
		mount --bind "$root" "$root" # Programs in it can unshare their mounts only if / is one.
		mount -t proc proc "$root/proc"
		mount --rbind /dev "$root/dev"
		mkdir -p "$root$tree"
		mount --bind "$tree" "$root$tree"
		exec chroot "$root" sh -ec "cd \"\$1\"; shift; exec \"\$@\"" sh "$tree" "$@"
	' sh "$root" "$PWD" "$@"
}

# root_install RELEASE PACKAGE...
root_install()
{
	local suite=$1 root=$roots_home/$1/system site
	site=$(debian_site)
	[ -n "$site" ] || return 1
	debootstrap --variant=minbase "$suite" "$root" "$site" /usr/share/debootstrap/scripts/sid &&
		printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d" &&
		chmod 755 "$root/usr/sbin/policy-rc.d" &&
		in_root "$suite" apt-get -q -o Acquire::Check-Valid-Until=false update &&
		in_root "$suite" env DEBIAN_FRONTEND=noninteractive apt-get -q install -y \
			--no-install-recommends "${@:2}" &&
		touch "$root/ready"
}

# root_get RELEASE PACKAGE... - install the system, unless that was done before.
root_get()
{
	local home=$roots_home/$1
	need_namespaces
	[ ! -e "$home/system/ready" ] || return 0
	[ "$(id -u)" = 0 ] || skip "only root can install another Debian system"
	install_programs debootstrap=debootstrap
	say "installing Debian $1 into $home"
	rm -rf "$home"
	mkdir -p "$home"
	root_install "$@" >"$home/log" 2>&1 || {
		tail -n 20 "$home/log" >&2
		return 1
	}
}

# root_upgrade RELEASE - bring the system up to date. As in root_install, a mirror may lag behind.
root_upgrade()
{
	say "updating Debian $1"
	echo 'Acquire::Check-Valid-Until "false";' >"$roots_home/$1/system/etc/apt/apt.conf.d/lagging-mirror"
	log_on_failure in_root "$1" apt-get -q --error-on=any update &&
		log_on_failure in_root "$1" env DEBIAN_FRONTEND=noninteractive apt-get -q dist-upgrade -y \
			--no-install-recommends
}
