#!/bin/sh
# The library compiles where the headers differ as those of macOS and FreeBSD do. Ours stand in for
# them, with the known differences added. This does not replace a build with the real headers.
# usage: check_portability.sh SOURCE_ROOT CC...
set -eu

root=$1
shift
headers=$(mktemp -d)
trap 'rm -rf "$headers"' EXIT

# change HEADER BEFORE LINE... - the line BEFORE, the system's own header, and then these lines.
change()
{
	header=$1 before=$2
	shift 2
	mkdir -p "$(dirname "$headers/$header")"
	printf '%s\n' "$before" "#include_next <$header>" "$@" >"$headers/$header"
}

# hide HEADER NAME... - functions, constants and macros that macOS does not have.
hide()
{
	header=$1
	shift
	change "$header" '' "$(for name; do printf '#undef %s\n#define %s not_on_macos\n' "$name" "$name"; done)"
}

hide semaphore.h sem_timedwait sem_init
hide signal.h sigtimedwait
hide string.h explicit_bzero memrchr strchrnul
hide unistd.h pipe2
hide poll.h ppoll
hide pthread.h pthread_condattr_setclock pthread_mutex_timedlock
for header in sys/epoll.h sys/eventfd.h sys/prctl.h sys/timerfd.h; do
	change $header '#error not on macOS'
done
change netinet/tcp.h '' '#undef TCP_KEEPIDLE' '#undef TCP_USER_TIMEOUT' '#define TCP_KEEPALIVE 0x10'
change time.h '' '#undef CLOCK_BOOTTIME'
change sys/mman.h '' '#undef MADV_WIPEONFORK'
# On FreeBSD, this header brings neither <sys/socket.h> nor <netinet/in.h>.
mkdir "$headers/arpa"
printf '%s\n' '#define INET6_ADDRSTRLEN 46' 'int inet_pton(int, const char *, void *);' \
	'const char *inet_ntop(int, const void *, char *, unsigned);' >"$headers/arpa/inet.h"
# On macOS, <stdlib.h> brings <sys/wait.h>, which takes this tag.
change stdlib.h '' 'union wait;'
# The times of a file have other names, which _POSIX_C_SOURCE hides. Our <fcntl.h> has the struct too.
for header in sys/stat.h fcntl.h; do
	change $header '#include <rename_times.h>' '#include <restore_times.h>'
done
for time in st_atim st_mtim st_ctim; do
	printf '#pragma push_macro("%s")\n#undef %s\n#define %s %sespec\n' $time $time $time $time \
		>>"$headers/rename_times.h"
	printf '#pragma pop_macro("%s")\n' $time >>"$headers/restore_times.h"
done
if grep -nE '^# *define +_(POSIX_C|XOPEN)_SOURCE' "$root"/lib/*/*.[ch] "$root"/lib/*/group/*.[ch]; then
	echo "on macOS and FreeBSD, this hides the names that are not in the standard" >&2
	exit 1
fi

# libuv would take the name of the system for its own headers: those stay as they are.
change uv.h '#undef __APPLE__
#define __linux__ 1' '#undef __linux__' '#define __APPLE__ 1'

flags="-U__linux__ -D__APPLE__ $(pkg-config --cflags hiredis libuv)"
have_tls=no
if pkg-config --exists openssl; then
	have_tls=yes flags="$flags -DRLK_HAVE_TLS $(pkg-config --cflags openssl)"
fi

# compile CC... [FLAG...] FILE...
compile()
{
	# shellcheck disable=SC2086
	"$@" -std=gnu11 -fsyntax-only -Werror=implicit-function-declaration -I "$headers" $flags \
		-I "$root/include" -I "$root/lib"
}

# sockets LINE... - these are constants as well as macros.
sockets()
{
	change sys/socket.h '' '#undef SOCK_CLOEXEC' '#define SOCK_CLOEXEC not_on_macos' \
		'#undef SOCK_NONBLOCK' '#define SOCK_NONBLOCK not_on_macos' '#define SO_NOSIGPIPE 0x1022' "$@"
}

sockets
for file in "$root"/lib/*/*.c "$root"/lib/*/group/*.c "$root/examples/threads.c"; do
	case $file in
	"$root"/lib/wasm/*) ;; # For no system.
	"$root"/lib/system/openssl.c) [ $have_tls = no ] || compile "$@" -DRLK_LOAD_OPENSSL "$file" ;;
	"$root"/lib/system/tls*.c)
		if [ $have_tls = yes ]; then
			compile "$@" "$file"
			compile "$@" -DRLK_LOAD_OPENSSL "$file"
		fi
		;;
	*) compile "$@" "$file" ;;
	esac
done

# macOS 11 and later have MSG_NOSIGNAL. Without it, SO_NOSIGPIPE is all that prevents the signal.
sockets '#undef MSG_NOSIGNAL'
compile "$@" "$root/lib/system/socket.c"
