#!/usr/bin/env bash
# other_build.sh NAME [-DOPTION...] [--OPTION...] [SUITE...|TEST...] - build in build-ci/NAME with
# warnings as errors, and run these tests there. Without tests, build everything. The -D options are
# for meson setup, and the others for meson test.
set -euo pipefail
. tools/lib/build.sh
. tools/lib/tally.sh

dir=build-ci/$1 setup_options=() test_options=() tests=()
for each in "${@:2}"; do
	case $each in
	-D*) setup_options+=("$each") ;;
	-*) test_options+=("$each") ;;
	*) tests+=("$each") ;;
	esac
done
install_missing
CC=${CC:-gcc} configure "$dir" --werror "${setup_options[@]}"
if [ ${#tests[@]} = 0 ]; then
	compile "$dir"
	exit
fi
compile_tests "$dir" "${tests[@]}"
export UBSAN_OPTIONS=print_stacktrace=1:halt_on_error=1 TSAN_OPTIONS=halt_on_error=1
tally_open
meson_tests "$dir" "${test_options[@]}" "${tests[@]}"
tally_close
