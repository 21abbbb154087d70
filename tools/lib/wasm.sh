# shellcheck shell=bash
# tools/lib/wasm.sh - the library as a WebAssembly module, the same bytes on each machine: built by one
# Debian's compiler, of the hiredis of a Debian that still gets fixes. Sourced after debian.sh.

wasm_builder=bookworm
wasm_sources=trixie

# wasm_make_builder SITE
wasm_make_builder()
{
	# shellcheck disable=SC2016 # For the shell of mmdebstrap.
	extracted_root builder "$wasm_builder" "deb $1 $wasm_builder main" "deb-src $1 $wasm_sources main" \
		--include=base-files,bash,clang,coreutils,dpkg-dev,findutils,grep,gzip,lld,sed,wasi-libc,xz-utils \
		--include=libclang-rt-14-dev-wasm32 \
		--extract-hook='ln -s bash "$1/bin/sh"' \
		"$(extracted_sources "hiredis/$wasm_sources")"
}

# wasm_build HIREDIS DIR [names] - in the builder, or in the same Debian: redlock.wasm, and the
# licences of what else is in it.
wasm_build()
{
	mkdir -p "$2/licenses"
	lib/wasm/build.sh "$1" "$2/redlock.wasm" "${3:-}"
	cp "$1/debian/copyright" "$2/licenses/hiredis"
	cp /usr/share/doc/wasi-libc/copyright "$2/licenses/wasi-libc"
	cp /usr/share/doc/libclang-rt-*-wasm32/copyright "$2/licenses/compiler-rt"
}

# wasm_prepare [PACKAGE...] - have what makes the module here, and these packages. The name of one depends on another.
wasm_prepare()
{
	local wanted pass
	for pass in 1 2; do
		mapfile -t wanted < <(missing_wasm)
		install_packages "${wanted[@]}" "$@"
		set --
	done
	hiredis_source 1.2.0
}

# wasm_target SOURCE HIREDIS OUT DEPFILE - for ninja: the module as this machine's compiler makes it, and what it
# is made of.
wasm_target()
{
	"$1/lib/wasm/build.sh" "$1/$2" "$3"
	find "$1/lib" "$1/include" \( -name '*.[ch]' -o -name '*.def' -o -name build.sh -o -name clang.cfg \) \
		-exec echo "$3:" {} + >"$4"
}
