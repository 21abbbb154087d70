#!/usr/bin/env bash
# other_hiredis.sh VERSION SUITE... - run suites with another version of hiredis. That version and our
# build are kept in build-hiredis/VERSION.
set -euo pipefail
. tools/lib/build.sh
. tools/lib/hiredis.sh
. tools/lib/tally.sh

dir=$hiredis_home/$1
install_missing
if [ ! -e "$dir/prefix/lib/pkgconfig/hiredis.pc" ]; then
	hiredis_source "$1"
	# The Makefile would otherwise take LIBRARY_PATH from the environment.
	log_on_failure make -s -C "$dir/src" PREFIX="$dir/prefix" LIBRARY_PATH=lib install
fi
(
	export PKG_CONFIG_PATH=$dir/prefix/lib/pkgconfig LD_LIBRARY_PATH=$dir/prefix/lib
	# The pkg-config file of hiredis 1.0 lacks the include path for <hiredis/...>.
	configure "$dir/build" --werror "-Dc_args=-isystem $dir/prefix/include" -Dtls=enabled \
		-D{cli,fuzz,bench,examples,docs}=disabled
	compile_tests "$dir/build" "${@:2}"
)
tally_open
meson_tests "$dir/build" "${@:2}"
tally_close
