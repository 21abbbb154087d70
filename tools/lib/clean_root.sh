# shellcheck shell=bash
# Builds and tests packages in clean Debian systems. This needs root.
#
# mmdebstrap creates each system once, as a tar file in build-package/NAME/, and it is unpacked for each
# use. No process outlives the command that runs in it.
. tools/lib/unpack.sh

package_version()
{
	sed -n 's/^#define REDLOCK_VERSION "\(.*\)"$/\1/p' include/redlock/redlock.h
}

# Print the Debian mirror to use.
package_site()
{
	local site=${REDLOCK_MIRROR:-$(debian_site)}
	echo "${site:-http://deb.debian.org/debian}"
}

# package_start NAME [ARG...] - restart ./dev package with these arguments as root, if necessary. Sets
# package_name, package_dir for files that are kept, and package_work for temporary ones.
package_start()
{
	need_namespaces
	if [ "$(id -u)" != 0 ]; then
		exec sudo --preserve-env=REDLOCK_MIRROR,TMPDIR,GOROOT ./dev package "$@"
	fi
	install_programs mmdebstrap=mmdebstrap git=git ip=iproute2
	package_name=libredlock-$(package_version)
	package_dir=build-package/$1
	mkdir -p "$package_dir"
	trap 'rm -rf --one-file-system "$package_work"' EXIT
	package_work=$(mktemp -d "${TMPDIR:-/tmp}/redlock-package-XXXXXX")
}

# logged LOG MESSAGE COMMAND... - if the command fails, show the end of its log and exit.
logged()
{
	local log=$package_dir/$1.log
	say "$2"
	"${@:3}" >"$log" 2>&1 || {
		tail -n 40 "$log" >&2
		die "see $log"
	}
}

# source_tree DIR NAME - copy the files that git tracks or would add to DIR/NAME, and create an upstream
# tarball beside it.
source_tree()
{
	local dir=$1 name=$2 git=(git -c safe.directory="$PWD")
	if [ ! -e .git ]; then
		# An unpacked tarball has no repository, but git needs one to apply .gitignore.
		git init --quiet --bare "$dir/empty.git"
		git+=(--git-dir="$dir/empty.git" --work-tree=.)
	fi
	"${git[@]}" ls-files -z --cached --others --exclude-standard |
		tar --null --files-from=- --ignore-failed-read --transform "s,^,$name/," -cf - |
		tar -C "$dir" -xf -
	tar -C "$dir" --exclude="$name/debian" -czf "$dir/${name/-/_}.orig.tar.gz" "$name"
}

# clean_unpack TAR DIR - unpack a system, and keep it from starting services.
clean_unpack()
{
	local tar=$1 dir=$2
	mkdir -p "$dir"
	tar -C "$dir" --numeric-owner --exclude='./dev/*' -xf "$tar"
	cp -L /etc/resolv.conf /etc/hosts "$dir/etc/"
	printf '#!/bin/sh\nexit 101\n' >"$dir/usr/sbin/policy-rc.d"
	chmod 755 "$dir/usr/sbin/policy-rc.d"
}

# clean_run DIR [--alone] COMMAND... - run it in that system. With --alone, it has no network but its
# own loopback.
clean_run()
{
	local dir=$1 net=()
	shift
	if [ "$1" = --alone ]; then
		net=(--net)
		shift
	fi
	# shellcheck disable=SC2016 # The inner shell expands these.
	unshare --mount --pid --fork --kill-child "${net[@]}" sh -euc '
		root=$1 net=$2
		shift 2
		[ -z "$net" ] || ip link set lo up
		mount -t proc proc "$root/proc"
		mount --rbind /dev "$root/dev"
		exec env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_ALL=C.UTF-8 \
			DEBIAN_FRONTEND=noninteractive DEB_BUILD_PROFILES=nocheck \
			DEB_BUILD_OPTIONS="nocheck parallel=2" \
			chroot "$root" "$@"' sh "$dir" "${net[*]}" "$@"
}

# extracted_root NAME RELEASE SOURCE|OPTION... - create a system whose packages are only extracted, not
# configured. That takes seconds, and builds in it are reproducible.
extracted_root()
{
	local tar=$package_dir/$1.tar
	mmdebstrap --quiet --variant=extract --format=tar "$2" "$tar.part" "${@:3}" && mv "$tar.part" "$tar"
}

# extracted_sources PACKAGE/RELEASE... - print an option for extracted_root that downloads their sources
# into /source.
extracted_sources()
{
	# shellcheck disable=SC2016 # For the shell of mmdebstrap.
	printf -- '--extract-hook=mkdir "$1/source" && cd "$1/source" && APT_CONFIG=$MMDEBSTRAP_APT_CONFIG \
		apt-get -q source --download-only %s' "$*"
}

# Unpack each of those sources into a directory in /source.
unpack_sources()
{
	local source
	for source in /source/*.dsc; do
		dpkg-source -x "$source" "${source%.dsc}"
	done
}

# extracted_build CREATE MESSAGE FUNCTION - call a function of the running script on a copy of the
# sources, without a network, in $package_work/builder. The function CREATE creates that system from a
# mirror, and it is reused for a day.
extracted_build()
{
	local builder=$package_work/builder
	if [ -z "$(find "$package_dir" -name builder.tar -mtime -1)" ]; then
		logged builder "a small Debian to build in, and the sources of other libraries" \
			"$1" "$(package_site)"
	fi
	clean_unpack "$package_dir/builder.tar" "$builder"
	mkdir "$builder/build"
	source_tree "$builder/build" "$package_name"
	logged build "$2" clean_run "$builder" --alone \
		env -C "/build/$package_name" bash "tools/package/${0##*/}" --call "${@:3}"
}

# extracted_try MESSAGE FUNCTION [ARG...] - call a function of the running script in new network, mount
# and PID namespaces.
extracted_try()
{
	logged try "$1" env package_dir="$package_dir" \
		unshare --net --pid --fork --kill-child --mount-proc "$0" --call "${@:2}"
}

# call_if_asked ARG... - the two functions above start the script again with --call FUNCTION [ARG...].
call_if_asked()
{
	if [ "${1:-}" = --call ]; then
		"${@:2}"
		exit
	fi
}
