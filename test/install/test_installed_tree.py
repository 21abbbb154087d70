#!/bin/sh
# Build and install into a folder outside the loader's path. The tool runs from there; programs in C
# and C++ are built on it as docs/installing.md says, shared, static and by CMake, and run. The examples take a lock
# over TLS.
# usage: check_install.sh SOURCE_ROOT CC... [-- CXX...]
set -eu

source=$1
shift
cc=
while [ $# -gt 0 ] && [ "$1" != -- ]; do
	cc="$cc $1"
	shift
done
[ $# -eq 0 ] || shift
cxx="$*"

dir=$(mktemp -d "${TMPDIR:-/tmp}/redlock-install-XXXXXX")
trap 'rm -rf "$dir"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
tree=$dir/tree
here=$source/test/install

install_tree()
{
	# Optimisation would only make the test slower.
	meson setup "$dir/build" "$source" --prefix "$tree" --libdir lib --buildtype plain \
		-Dtests=disabled -Dbench=disabled -Dexamples=disabled >"$dir/log" &&
		ninja -C "$dir/build" -j2 install >>"$dir/log"
}

# consumer NAME COMPILER... - from consumer.NAME, with what pkg-config says and nothing else.
consumer()
{
	suffix=$1
	shift
	"$@" -o "$dir/consumer" "$here/consumer.$suffix" \
		$(pkg-config $static --cflags --libs redlock $also) \
		-Wl,-rpath,"$(pkg-config --variable=libdir redlock)"
	"$dir/consumer"
}

# The CMakeLists.txt of the document needs no more than the prefix, even if that has been moved.
by_cmake()
{
	mkdir "$dir/cmake"
	awk '/^```$/ { shown = 0 } shown; /^```cmake / { shown = 1 }' \
		"$source/docs/installing.md" >"$dir/cmake/CMakeLists.txt"
	cp "$here/consumer.c" "$dir/cmake/lock.c"
	cat >>"$dir/cmake/CMakeLists.txt" <<'END'
find_package(redlock 0.1 REQUIRED)
find_package(redlock 99 QUIET)
if(redlock_FOUND)
  message(FATAL_ERROR "a later version than the installed one was found")
endif()
END
	mv "$tree" "$dir/moved"
	if ! (unset PKG_CONFIG_PATH &&
		cmake -S "$dir/cmake" -B "$dir/cmake/build" -DCMAKE_PREFIX_PATH="$dir/moved" &&
		cmake --build "$dir/cmake/build") >"$dir/log" 2>&1; then
		tail -n 50 "$dir/log"
		return 1
	fi
	"$dir/cmake/build/lock"
	mv "$dir/moved" "$tree"
}

links_lead_somewhere()
{
	find "$tree/share/doc" -name '*.md' | while read -r page; do
		grep -o ']([^)#:]*[)#]' "$page" | tr -d ']()#' | while read -r link; do
			[ -e "${page%/*}/$link" ] || { echo "$page: $link is not installed" && exit 1; }
		done || exit 1
	done
}

only_documents_and_examples()
{
	if (cd "$tree/share/doc" && find . | grep -E '/(include|tests?|model)/|\.(h|hpp|ts|pml)$'); then
		echo "these files do not belong in share/doc"
		return 1
	fi
}

consumers()
{
	consumer c $cc -std=gnu11 -Wall -Wextra -Werror
	[ -z "$cxx" ] || consumer cc $cxx -std=c++11 -Wall -Wextra -Werror
}

if ! install_tree; then
	tail -n 50 "$dir/log"
	exit 1
fi
(cd "$tree" && find . -type f -o -type l | sort)
only_documents_and_examples
links_lead_somewhere
PKG_CONFIG_PATH=$tree/lib/pkgconfig
export PKG_CONFIG_PATH
unset LD_LIBRARY_PATH

echo "shared:"
static=
also=libuv
consumers
if [ -x "$tree/bin/redlock" ]; then
	"$tree/bin/redlock" --version
fi
if command -v cmake >/dev/null; then
	echo "by CMake:"
	by_cmake
else
	echo "CMake is not installed: not tried"
fi

echo "over TLS:"
tls=$(pkg-config --print-requires-private redlock | sed -n 's/^\(openssl\).*/\1/p')
if [ -n "$tls" ]; then
	PYTHONPATH=$source/test/support python3 -B "$here/check_tls.py" "$source" $cc
else
	echo "not tried: the headers of OpenSSL are not installed"
fi

# The archives of the other libraries are the system's part.
foreign_links()
{
	echo 'int main(void) { return 0; }' >"$dir/empty.c"
	for uv in libuv libuv-static; do
		if $cc -static -o "$dir/empty" "$dir/empty.c" \
			$(pkg-config --static --libs hiredis $tls $uv) 2>>"$dir/log"; then
			return 0
		fi
	done
	return 1
}

echo "static:"
if ! foreign_links; then
	echo "not tried: this system cannot link its own libraries as their .pc files say"
	exit 0
fi
static=--static
also=
cc="$cc -static"
cxx=${cxx:+$cxx -static}
consumers
