# shellcheck shell=bash
# Installs the Debian packages that are missing, and no others. The bash 3.2 of macOS must be able to
# source this file, so that ./dev can report that it is too old.
. tools/lib/common.sh

# Programs that are provided without being installed; see unpack.sh.
unpacked=$PWD/build/unpacked
[[ $PATH = *"$unpacked/usr/bin"* ]] || PATH=$PATH:$unpacked/usr/bin:$unpacked/usr/sbin

# die_with_steps REASON - for a system on which ./dev cannot do the work.
die_with_steps()
{
	die "$1

Install a C compiler and the dependencies:
  Homebrew  brew install meson ninja pkgconf hiredis libuv openssl@3 scdoc redis
  FreeBSD   pkg install meson ninja pkgconf hiredis libuv openssl scdoc redis
  dnf       dnf install gcc meson ninja-build pkgconf hiredis-devel libuv-devel openssl-devel scdoc redis
            (on RHEL and its rebuilds, first enable CRB and EPEL)

Then build and install without ./dev. With dnf, add --prefix=/usr to the first command:
  meson setup build-install -Dtls=enabled -Dtests=disabled -Dbench=disabled -Dexamples=disabled
  meson compile -C build-install
  sudo meson install -C build-install

The redlock command, the demo and the tests need Linux. See docs/installing.md."
}

# For mapfile, and for empty arrays under set -u.
need_recent_bash()
{
	if [ $((BASH_VERSINFO[0] * 100 + BASH_VERSINFO[1])) -lt 404 ]; then
		die_with_steps "this script needs bash 4.4 or later, not $BASH_VERSION"
	fi
}

# The Debian and Ubuntu names of what the demo and the benchmark need and this machine has not got.
missing_program_packages()
{
	have cc || echo build-essential
	have meson || echo meson
	have ninja || echo ninja-build
	have python3 || echo python3
	if have pkg-config; then
		pkg-config --exists 'hiredis >= 0.14.1' || echo libhiredis-dev
		pkg-config --exists 'libuv >= 1.42' || echo libuv1-dev
		missing_tls_packages
	else
		echo pkgconf libhiredis-dev libuv1-dev libssl-dev
	fi
	missing_server
}

missing_server()
{
	{ have redis-cli && { have redis-server || have redis-check-rdb; }; } || echo redis-tools
}

# The same for everything that is installed, which includes the manual pages.
missing_build_packages()
{
	missing_program_packages
	have scdoc || echo scdoc
}

missing_check()
{
	pkg-config --exists 'check >= 0.15' 2>/dev/null || echo check
}

# For examples/transfer.c, which a build without SQLite leaves out.
missing_sqlite()
{
	pkg-config --exists sqlite3 2>/dev/null || echo libsqlite3-dev
}

# The same for a build and its tests.
missing_packages()
{
	missing_build_packages
	missing_check
	# Debian's name of it; pip has the other one.
	have pytest-3 || have pytest || echo python3-pytest
	# Tests look for processes by ps and pgrep.
	have pgrep || echo procps
	# The documents show how to make certificates, and the tests do it.
	have openssl || echo openssl
	# Tests break copies of the sources.
	have patch || echo patch
	# A test installs the Python package as its users do.
	python3 -c 'import ensurepip' 2>/dev/null || echo python3-venv
}

missing_tls_packages()
{
	pkg-config --exists openssl || echo libssl-dev
	have apt-get || return 0
	# What OpenSSL itself names for a static link, and its Debian package does not bring.
	case "$(pkg-config --static --libs openssl 2>/dev/null) " in
	*'-lz '*) pkg-config --exists zlib || echo zlib1g-dev ;;
	esac
	case "$(pkg-config --static --libs openssl 2>/dev/null) " in
	*'-lzstd '*) pkg-config --exists libzstd || echo libzstd-dev ;;
	esac
}

# The same for the programs named, each with the package that brings it: clang=clang.
missing_programs()
{
	local pair
	for pair in "$@"; do
		have "${pair%%=*}" || echo "${pair#*=}"
	done
}

# The same for modules of Python: what Debian's own Python can see is there.
missing_modules()
{
	local pair module
	for pair in "$@"; do
		module=${pair%%=*}
		python3 -c "import $module" 2>/dev/null || /usr/bin/python3 -c "import $module" 2>/dev/null ||
			echo "${pair#*=}"
	done
}

as_root()
{
	if [ "$(id -u)" = 0 ]; then
		"$@"
	else
		sudo "$@"
	fi
}

# stop_unless_installing PACKAGE... - with REDLOCK_NO_INSTALL, print the packages and exit.
stop_unless_installing()
{
	if [ "${REDLOCK_NO_INSTALL:-0}" != 0 ]; then
		warn "REDLOCK_NO_INSTALL is set, and these Debian packages are missing:"
		echo "$*"
		exit 1
	fi
}

# Without NEEDRESTART_SUSPEND, Ubuntu restarts services after any installation.
apt_install()
{
	as_root apt-get update -q || warn "the package lists could not be renewed; going on"
	as_root env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 \
		apt-get -o DPkg::Lock::Timeout=300 install -y -q --no-install-recommends --no-remove "$@"
}

# install_packages [PACKAGE...] - for a package that has a service, use unpack_packages instead.
install_packages()
{
	if [ $# = 0 ]; then
		return 0
	fi
	stop_unless_installing "$@"
	if ! have apt-get; then
		die "this needs, under your system's names for them: $*"
	fi
	if [ "$(id -u)" != 0 ] && ! have sudo; then
		die "run this as root first: apt-get install $*"
	fi
	say "installing $* (apt-get)"
	apt_install "$@" || die "apt-get could not install $*
If it reports that dpkg was interrupted, run 'dpkg --configure -a' as root, and try again."
}

# install_listed COMMAND... - install the packages that the command prints.
install_listed()
{
	local wanted
	mapfile -t wanted < <("$@")
	install_packages "${wanted[@]}"
}

# install_programs PROGRAM=PACKAGE...
install_programs()
{
	install_listed missing_programs "$@"
}

# install_missing [FUNCTION] - install the packages that the function names, by default missing_packages.
# Step by step: what OpenSSL needs is known once pkg-config and OpenSSL are there.
# shellcheck disable=SC2120 # The arguments are optional.
install_missing()
{
	local wanted
	for _ in 1 2 3; do
		mapfile -t wanted < <("${1:-missing_packages}" | tr ' ' '\n')
		if [ ${#wanted[@]} -gt 0 ] && ! have apt-get; then
			die_with_steps "there is no apt-get to install what is missing (Debian's names): ${wanted[*]}"
		fi
		install_packages "${wanted[@]}"
	done
	[ "${1:-}" = missing_build_packages ] || tools/test/link_server.sh "$unpacked/usr/bin"
}

# Skip the task unless this machine can run another Debian system in a chroot.
need_namespaces()
{
	have apt-get || skip "this needs Debian's apt-get"
	[ "$(id -u)" = 0 ] || have sudo || skip "this needs root or sudo"
	as_root unshare --mount --pid --fork true 2>/dev/null || skip "this needs mount and PID namespaces"
}

# is_debian RELEASE - whether this machine runs that release.
is_debian()
{
	grep -qsx "VERSION_CODENAME=$1" /etc/os-release
}
