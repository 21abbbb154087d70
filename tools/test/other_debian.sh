#!/usr/bin/env bash
# other_debian.sh RELEASE SUITE... - run suites in another Debian release, with its compiler, hiredis,
# OpenSSL and servers.
set -euo pipefail
. tools/lib/debian_root.sh
. tools/lib/tally.sh

dir=$roots_home/$1/build
root_get "$1" gcc libc6-dev meson ninja-build pkgconf libhiredis-dev libuv1-dev check libssl-dev openssl \
	ca-certificates redis-server redis-tools valkey-server valkey-tools patch python3-pytest
say "building in Debian $1"
[ -e "$dir/build.ninja" ] || log_on_failure in_root "$1" meson setup "$dir" --werror -Dtls=enabled \
	-D{fuzz,bench,examples,docs}=disabled
log_on_failure in_root "$1" ninja -C "$dir"
tools/test/needed_targets.py "$dir" "${@:2}" >/dev/null # It rejects what this build lacks.
meson_runner=(in_root "$1" meson)
tally_open
meson_tests "$dir" "${@:2}"
tally_close
