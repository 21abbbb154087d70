#!/usr/bin/env bash
# Run the unit and sim suites on other processors, and with musl instead of glibc.
#
# A small Debian in build-roots/ has the cross compilers and each processor's libraries, and qemu runs
# the programs. armel has no 64-bit atomic operations, and s390x is big-endian. The libraries for musl
# are built from Debian's sources.
set -euo pipefail
. tools/lib/debian_root.sh
. tools/lib/tally.sh

cpus=(armel armhf s390x)
cpus_root=bookworm
musl_home=$roots_home/$cpus_root/musl

cpus_install()
{
	local each wanted=()
	for each in "${cpus[@]}"; do
		in_root "$cpus_root" dpkg --add-architecture "$each" || return 1
		wanted+=("gcc-$(cpu_name "$each")" "libc6-dev:$each" "libhiredis-dev:$each"
			"libuv1-dev:$each" "check:$each")
	done
	in_root "$cpus_root" apt-get -q update &&
		in_root "$cpus_root" env DEBIAN_FRONTEND=noninteractive apt-get -q install -y \
			--no-install-recommends "${wanted[@]}"
}

# musl-gcc searches only its own directories, which lack the Linux headers.
musl_install()
{
	# shellcheck disable=SC2016 # The inner shell expands these.
	in_root "$cpus_root" sh -ec '
		sed "s/^deb /deb-src /" /etc/apt/sources.list >/etc/apt/sources.list.d/source.list
		apt-get -q update
		for each in /usr/include/linux /usr/include/asm-generic /usr/include/*-linux-gnu/asm; do
			ln -sfn "$each" /usr/include/*-linux-musl/
		done
		rm -rf "$1"
		mkdir "$1"
		cd "$1"
		apt-get -q source libuv1 hiredis check
		export CC=musl-gcc
		for each in libuv1-*/ check-*/; do
			cmake -S "$each" -B "$each/build" -DCMAKE_INSTALL_PREFIX="$1/prefix" \
				-DCMAKE_INSTALL_LIBDIR=lib -DBUILD_TESTING=OFF
			make -C "$each/build" install
		done
		make -C hiredis-*/ CC="$CC" PREFIX="$1/prefix" LIBRARY_PATH=lib install
		ln -s libcheck.a prefix/lib/libcheck_pic.a # The name that check.pc has in Debian.
	' sh "$musl_home"
}

musl_file()
{
	cat <<FILE
[binaries]
c = 'musl-gcc'
pkgconfig = 'pkg-config'

[properties]
pkg_config_libdir = '$musl_home/prefix/lib/pkgconfig'

[host_machine]
system = 'linux'
cpu_family = '$(uname -m)'
cpu = '$(uname -m)'
endian = 'little'
FILE
}

# cpu_name PROCESSOR - print its GNU triplet.
cpu_name()
{
	case $1 in
	armel) echo arm-linux-gnueabi ;;
	armhf) echo arm-linux-gnueabihf ;;
	s390x) echo s390x-linux-gnu ;;
	esac
}

cpu_qemu()
{
	case $1 in
	arm*) echo qemu-arm ;;
	*) echo "qemu-$1" ;;
	esac
}

# cpu_file PROCESSOR - print its Meson cross file.
cpu_file()
{
	local name endian=little
	name=$(cpu_name "$1")
	[ "$1" != s390x ] || endian=big
	cat <<FILE
[binaries]
c = '$name-gcc'
ar = '$name-ar'
nm = '$name-nm'
strip = '$name-strip'
pkgconfig = 'pkg-config'
exe_wrapper = '$(cpu_qemu "$1")'

[properties]
pkg_config_libdir = ['/usr/lib/$name/pkgconfig', '/usr/share/pkgconfig']

[host_machine]
system = 'linux'
cpu_family = '${1%[eh][lf]}'
cpu = '$1'
endian = '$endian'
FILE
}

# cpu_build PROCESSOR DIR
cpu_build()
{
	local dir=$2 targets
	if [ ! -e "$dir/build.ninja" ]; then
		if [ "$1" = musl ]; then
			musl_file >"$dir.txt"
		else
			cpu_file "$1" >"$dir.txt"
		fi
		in_root "$cpus_root" meson setup "$dir" --cross-file "$dir.txt" --werror -Dtls=disabled \
			-Dcli=disabled -Dfuzz=disabled -Dbench=disabled -Dexamples=disabled -Ddocs=disabled || return 1
	fi
	mapfile -t targets < <(in_root "$cpus_root" tools/test/needed_targets.py "$dir" unit sim)
	in_root "$cpus_root" ninja -C "$dir" "${targets[@]}"
}

root_get $cpus_root gcc libc6-dev meson ninja-build pkgconf patch python3-pytest qemu-user musl-tools \
	dpkg-dev cmake make
installed=$roots_home/$cpus_root/system/processors
if [ ! -e "$installed" ]; then
	say "installing the cross compilers"
	log_on_failure cpus_install
	log_on_failure musl_install
	touch "$installed"
fi

# Run fewer schedules and allow more time, because qemu is about ten times slower.
meson_runner=(in_root "$cpus_root" env SIM_SCHEDULES=2000 CK_TIMEOUT_MULTIPLIER=10 meson)
tally_open
for cpu in "${cpus[@]}" musl; do
	dir=$roots_home/$cpus_root/build-$cpu
	say "building for $cpu"
	if log_on_failure cpu_build "$cpu" "$dir"; then
		meson_tests "$dir" unit sim
	else
		tally_add failed "the build for $cpu"
	fi
done
tally_close
