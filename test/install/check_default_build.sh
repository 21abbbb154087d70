#!/bin/sh
# With default options, the build has nothing to do with Go, Node.js or WebAssembly.
# usage: check_default_build.sh SOURCE_ROOT
set -eu

dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
meson setup "$dir" "$1"
if grep -E '^Program (go|node|nodejs|wasm-ld) ' "$dir/meson-logs/meson-log.txt" ||
	grep -E 'tools/package/(go|npm|wasm)\.sh' "$dir/build.ninja"; then
	echo "not ok: the default build uses another language's tools"
	exit 1
fi
