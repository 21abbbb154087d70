#!/bin/sh
# Each public header compiles alone, and twice, as C99 and as C++, with nothing to complain about; those in
# C++ in each of its standards, with more complaints asked for.
# usage: check_public_headers.sh INCLUDE_DIR CC... [-- CXX...]
set -eu

include=$1
shift
cc=
while [ $# -gt 0 ] && [ "$1" != -- ]; do
	cc="$cc $1"
	shift
done
[ $# -eq 0 ] || shift
cxx="$*"

strict='-pedantic-errors -Wall -Wextra -Wconversion -Wshadow -Wundef -Werror -fsyntax-only'
for header in "$include"/redlock/*.h; do
	name="redlock/${header##*/}"
	printf '#include <%s>\n#include <%s>\n' "$name" "$name" |
		$cc -x c -std=c99 -Wstrict-prototypes $strict -I "$include" -
	echo "<$name> is C99"
done
[ -n "$cxx" ] || exit 0

# compile_cpp HEADER STANDARD [OPTION...]
compile_cpp()
{
	name="redlock/${1##*/}"
	standard=$2
	shift 2
	printf '#include <%s>\n#include <%s>\n' "$name" "$name" |
		$cxx -x c++ "-std=$standard" $strict "$@" -I "$include" -
	echo "<$name> is $standard"
}

for header in "$include"/redlock/*.h; do
	compile_cpp "$header" c++11
done
for header in "$include"/redlock/*.hpp; do
	for standard in c++11 c++14 c++17 c++20; do
		compile_cpp "$header" "$standard" -Weffc++
	done
done
