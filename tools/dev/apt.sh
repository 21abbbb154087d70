# tools/dev/apt.sh - install what is missing, and nothing else. Sourced after common.sh.

# die_with_steps REASON - for a system on which ./dev cannot do the work.
die_with_steps()
{
	die "$1

Install a C compiler and the dependencies:
  Homebrew  brew install meson ninja pkgconf hiredis libuv openssl@3 scdoc redis
  FreeBSD   pkg install meson ninja pkgconf hiredis libuv openssl scdoc redis
  dnf       dnf install gcc meson ninja-build pkgconf hiredis-devel libuv-devel openssl-devel scdoc redis

Then build and install without ./dev:
  meson setup build -Dtls=enabled -Dtests=disabled -Dbench=disabled -Dexamples=disabled
  meson compile -C build
  sudo meson install -C build

The redlock command, the demo and the tests need Linux. See docs/getting-started.md."
}

# For mapfile, and for empty arrays under set -u.
need_recent_bash()
{
	if [ $((BASH_VERSINFO[0] * 100 + BASH_VERSINFO[1])) -lt 404 ]; then
		die_with_steps "this script needs bash 4.4 or later, not $BASH_VERSION"
	fi
}

# The Debian and Ubuntu names of what a build needs and this machine has not got.
missing_build_packages()
{
	have cc || echo build-essential
	have meson || echo meson
	have ninja || echo ninja-build
	# For the manual pages.
	have scdoc || echo scdoc
	have python3 || echo python3
	if have pkg-config; then
		pkg-config --exists 'hiredis >= 0.14.1' || echo libhiredis-dev
		pkg-config --exists 'libuv >= 1.43' || echo libuv1-dev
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

# The same for a build and its tests.
missing_packages()
{
	missing_build_packages
	pkg-config --exists 'check >= 0.15' 2>/dev/null || echo check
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

# The same for what makes a WebAssembly module of the library, and for Node.js, which runs it. The last one's
# name depends on the compiler.
missing_wasm()
{
	local major
	missing_programs clang=clang wasm-ld=lld
	[ -e /usr/include/wasm32-wasi/stdlib.h ] || echo wasi-libc
	if have clang && ! [ -e "$(clang -print-resource-dir)/lib/wasi/libclang_rt.builtins-wasm32.a" ]; then
		major=$(clang -dumpversion)
		echo "libclang-rt-${major%%.*}-dev-wasm32"
	fi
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

# Another library that wants the same locks, for the tests.
missing_neighbours()
{
	missing_modules redis.lock=python3-redis
}

# For the SQL of the documents.
missing_database()
{
	compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || echo postgresql
}

# The frameworks in which the Python package is tested. The system's own Python runs them.
missing_frameworks()
{
	local module
	for module in gunicorn gevent eventlet celery django fastapi redis trio; do
		/usr/bin/python3 -c "import $module" 2>/dev/null || echo "python3-$module"
	done
	command -v uwsgi_python3 >/dev/null || echo uwsgi-plugin-python3
}

as_root()
{
	if [ "$(id -u)" = 0 ]; then
		"$@"
	else
		sudo "$@"
	fi
}

# Debian starts a service as soon as it is installed; we want the program only. An existing policy
# is the machine's own, and stays.
policy=/usr/sbin/policy-rc.d

forbid_services()
{
	if [ -e "$policy" ]; then
		return 1
	fi
	printf '#!/bin/sh\nexit 101\n' | as_root tee "$policy" >/dev/null
	as_root chmod 755 "$policy"
}

apt_get_install()
{
	as_root env DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=300 \
		install -y -q --no-install-recommends "$@"
}

# What an installation that was cut off has left behind keeps every later one from starting; apt-get
# names the remedy.
apt_repair()
{
	as_root env DEBIAN_FRONTEND=noninteractive dpkg --force-confold --configure -a
}

apt_install()
{
	local status=0 forbidden=no
	as_root apt-get update -q || warn "the package lists could not be renewed; going on"
	if forbid_services; then
		forbidden=yes
		trap 'as_root rm -f "$policy"' EXIT
	fi
	if ! apt_get_install "$@"; then
		warn "once more, after dpkg --configure -a"
		{ apt_repair && apt_get_install "$@"; } || status=$?
	fi
	if [ "$forbidden" = yes ]; then
		as_root rm -f "$policy"
		trap - EXIT
	fi
	return "$status"
}

disable_new_service()
{
	if [ -d /run/systemd/system ] && have systemctl; then
		as_root systemctl disable --quiet "$1.service" || true
	fi
}

# A server to try things out, and for tests. Debian's package redis-server also has a service: whether
# that runs, and starts with the machine, is for the administrator to say. The program is in redis-tools,
# where redis-check-rdb is its other name.
install_server()
{
	if ! have redis-server && have redis-check-rdb; then
		say "linking /usr/local/bin/redis-server to the program in redis-tools"
		as_root ln -sf "$(command -v redis-check-rdb)" /usr/local/bin/redis-server
	fi
}

install_packages()
{
	local wanted=("$@") service
	if [ ${#wanted[@]} = 0 ]; then
		return 0
	fi
	if ! have apt-get; then
		die "this needs, under your system's names for them: ${wanted[*]}"
	fi
	if [ "$(id -u)" != 0 ] && ! have sudo; then
		die "run this as root first: apt-get install ${wanted[*]}"
	fi
	say "installing ${wanted[*]} (apt-get)"
	apt_install "${wanted[@]}" || die "apt-get could not install ${wanted[*]}"
	# The checks of CI want their programs. Their services are not to start with the machine from now on.
	for service in prometheus postgresql; do
		[[ " ${wanted[*]} " != *" $service "* ]] || disable_new_service "$service"
	done
}

# install_missing [FUNCTION] - install the packages that the function names, by default missing_packages.
# Step by step: what OpenSSL needs is known once pkg-config and OpenSSL are there.
install_missing()
{
	local wanted pass
	for pass in 1 2 3; do
		mapfile -t wanted < <("${1:-missing_packages}" | tr ' ' '\n')
		if [ ${#wanted[@]} -gt 0 ] && ! have apt-get; then
			die_with_steps "there is no apt-get to install what is missing (Debian's names): ${wanted[*]}"
		fi
		install_packages "${wanted[@]}"
	done
	install_server
}

# Where this machine gets its Debian packages from; nothing, if it does not.
debian_site()
{
	local pass site
	have apt-get || return 0
	for pass in 1 2; do
		site=$(apt-get indextargets --format '$(SITE)' 'Created-By: Packages' 'Origin: Debian' \
			2>/dev/null | grep -v security | sed -n 1p)
		# It is not known before there are lists.
		[ -z "$site" ] && [ $pass = 1 ] || break
		as_root apt-get update -q >/dev/null 2>&1 || break
	done
	echo "$site"
}
