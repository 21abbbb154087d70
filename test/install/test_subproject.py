#!/bin/sh
# A parent project that has this one as a subproject builds the library and nothing else, and links it
# as its own default_library says.
# usage: check_subproject.sh SOURCE_ROOT
set -eu

source=$1
dir=$(mktemp -d "${TMPDIR:-/tmp}/redlock-parent-XXXXXX")
trap 'rm -rf "$dir"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

fail()
{
	echo "not ok: $*"
	tail -n 20 "$dir/log"
	exit 1
}

mkdir "$dir/subprojects"
ln -s "$source" "$dir/subprojects/redlock"
cp "$source/test/install/consumer.c" "$dir"
cat >"$dir/meson.build" <<'END'
project('parent', 'c')
redlock = dependency('redlock', fallback: 'redlock')
test('consumer', executable('consumer', 'consumer.c', dependencies: [redlock, dependency('libuv')]))
END

# What is built, by kind: "executable, static library".
built()
{
	meson introspect "$dir/$1" --targets | grep -o '"type": "[^"]*"' | cut -d '"' -f 4 | sort |
		paste -s -d ,
}

for kind in static shared; do
	meson setup "$dir/$kind" "$dir" --wrap-mode=forcefallback -Ddefault_library=$kind \
		--buildtype plain >"$dir/log" 2>&1 || fail "$kind: meson setup"
	[ "$(built $kind)" = "executable,$kind library" ] || fail "$kind: builds $(built $kind)"
	tests=$(meson introspect "$dir/$kind" --tests | grep -o '"name"' | wc -l)
	[ "$tests" = 1 ] || fail "$kind: the parent has $tests tests, not its own one"
	echo "ok: $kind"
done
meson test -C "$dir/static" >"$dir/log" 2>&1 || fail "the parent's program runs"
