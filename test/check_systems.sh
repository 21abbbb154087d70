#!/bin/sh
# The library compiles where MSG_NOSIGNAL, TCP_KEEPIDLE, CLOCK_BOOTTIME, sigtimedwait() and
# explicit_bzero() do not exist, as on macOS: headers that hide them stand in for that system's.
# usage: check_systems.sh SOURCE_ROOT CC...
set -eu

root=$1
shift
headers=$(mktemp -d)
trap 'rm -rf "$headers"' EXIT

# hide HEADER LINE... - the system's own header, and then these lines.
hide()
{
	header=$1
	shift
	mkdir -p "$(dirname "$headers/$header")"
	printf '%s\n' "#include_next <$header>" "$@" >"$headers/$header"
}

hide sys/socket.h '#undef MSG_NOSIGNAL' '#define SO_NOSIGPIPE 0x1022'
# It is a constant as well as a macro.
sed -i '1i #define MSG_NOSIGNAL MSG_HIDDEN' "$headers/sys/socket.h"
hide netinet/tcp.h '#undef TCP_KEEPIDLE' '#define TCP_KEEPALIVE 0x10'
hide time.h '#undef CLOCK_BOOTTIME'
hide signal.h '#define sigtimedwait not_on_this_system'
hide string.h '#define explicit_bzero not_on_this_system'

# What pkg-config says of the libraries is for the build; the sources with TLS need more than that.
flags=$(pkg-config --cflags hiredis libuv)
! pkg-config --exists openssl || flags="$flags -DRLK_HAVE_TLS"
for file in "$root"/lib/*.c "$root"/lib/*/*.c; do
	case $file in
	*/wasm/*) continue ;; # For no system.
	*/openssl.c) continue ;; # For wheels.
	*/tls*.c) pkg-config --exists openssl || continue ;;
	esac
	# shellcheck disable=SC2086
	"$@" -std=gnu11 -fsyntax-only -Werror=implicit-function-declaration -I "$headers" $flags \
		-I "$root/include" -I "$root/lib" "$file"
done
