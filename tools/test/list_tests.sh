#!/bin/sh
# list_tests.sh PREFIX SUFFIX - print the NAME of each file PREFIX + NAME + SUFFIX. Meson runs this in
# the directory of a suite, so that no test file has to be listed by hand.
cd "$MESON_SOURCE_ROOT/$MESON_SUBDIR" || exit 1
for file in "$1"*"$2"; do
	[ -e "$file" ] || exit 1
	name=${file#"$1"}
	echo "${name%"$2"}"
done
