#!/usr/bin/env bash
# other_debian.sh RELEASE SUITE... - run suites in another Debian release, with its compiler, hiredis,
# OpenSSL, servers and language runtimes. That system has its own directory mounted on build/, so it
# uses nothing that was built or unpacked for this machine.
set -euo pipefail
. tools/lib/debian_root.sh

home=$roots_home/$1
root_get "$1" ca-certificates mount
root_upgrade "$1"
# Ninja does not notice a new compiler, or new headers with an old date.
[ "$home/build/build.ninja" -nt "$home/system/var/lib/dpkg/status" ] || rm -rf "$home/build"
mkdir -p "$home/build"
# Under sudo, the user must still be able to build here afterward.
[ -d build ] || { mkdir build && chown --reference=. build; }
# shellcheck disable=SC2016 # The inner shell expands these.
in_root "$1" env -u GOROOT -u TMPDIR PATH=/usr/sbin:/usr/bin:/sbin:/bin sh -ec '
	mount --bind "$0" build
	exec tools/test/newest_runtimes.sh "$@"
' "$home/build" "${@:2}"
