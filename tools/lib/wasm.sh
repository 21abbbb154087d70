# shellcheck shell=bash
# Builds the library as a WebAssembly module, for the Node.js and Go packages.
. tools/lib/hiredis.sh

# Published modules are built with this Debian release's compiler, so that they are reproducible.
# shellcheck disable=SC2034 # For the scripts that source this file.
wasm_builder=bookworm

# The packages that are missing for building the module. The name of the last one is known only when
# clang is installed.
missing_wasm()
{
	local major
	missing_programs clang=clang wasm-ld=lld
	[ -e /usr/include/wasm32-wasi/stdlib.h ] || echo wasi-libc
	if have clang && ! [ -e "$(clang -print-resource-dir)/lib/wasi/libclang_rt.builtins-wasm32.a" ]; then
		major=$(clang -dumpversion)
		echo "libclang-rt-${major%%.*}-dev-wasm32"
	fi
}

# Install the compiler, and download hiredis.
wasm_prepare()
{
	install_programs clang=clang
	install_listed missing_wasm
	hiredis_source 1.2.0
}

# wasm_build HIREDIS DIR [names] - write redlock.wasm, and the licenses of the code that it contains.
wasm_build()
{
	mkdir -p "$2/licenses"
	lib/wasm/build.sh "$1" "$2/redlock.wasm" "${3:-}"
	cp "$1/debian/copyright" "$2/licenses/hiredis"
	cp /usr/share/doc/wasi-libc/copyright "$2/licenses/wasi-libc"
	cp /usr/share/doc/libclang-rt-*-wasm32/copyright "$2/licenses/compiler-rt"
}
