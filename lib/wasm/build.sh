#!/bin/sh
# build.sh HIREDIS_DIR OUT.wasm [names] - builds the library and hiredis as a WebAssembly module,
# with lib/wasm in place of lib/system. Needs Debian's clang, lld, wasi-libc and
# libclang-rt-VERSION-dev-wasm32. The same sources and tools give the same bytes in any directory.
#
# With "names", the module keeps its function names, so that its translation to Go has them too.
set -eu
export LC_ALL=C # The order of the files determines the order of the functions.
hiredis=$(cd "$1" && pwd)
out=$(realpath "$2")
strip=--strip-all
[ "${3:-}" != names ] || strip=--strip-debug
cd "$(dirname "$0")/../.."
# A fixed directory lets ccache reuse unchanged objects.
objects=$out.parts
rm -rf "$objects"
mkdir -p "$objects/include"
trap 'rm -rf "$objects"' EXIT
ln -s "$hiredis" "$objects/include/hiredis"
launcher=$(command -v ccache || true)

{
	# All but lib/blocking and lib/system.
	ls lib/client/*.c lib/config/*.c lib/core/*.c lib/inspect/*.c lib/lock/*.c lib/messages/*.c \
		lib/parse/*.c lib/redis/*.c lib/util/*.c lib/*/*/*.c lib/wasm/*.c
	for name in alloc async hiredis read sds; do
		echo "$objects/include/hiredis/$name.c"
	done
} >"$objects/sources"

# shellcheck disable=SC2016 # The shells that xargs starts expand these variables.
xargs -P "$(nproc)" -I{} sh -euc '
	objects=$1 launcher=$2 source=$3
	warnings=-Wall\ -Wextra\ -Werror
	case $source in */include/hiredis/*) warnings=-w ;; esac
	exec $launcher clang --config lib/wasm/clang.cfg -O2 -g0 $warnings \
		-ftls-model=local-exec -fvisibility=hidden -ffunction-sections -fdata-sections -mbulk-memory -mnontrapping-fptoint \
		-fmacro-prefix-map="$objects/include/"= -isystem "$objects/include" \
		-c "$source" -o "$objects/$(echo "${source#"$objects/"}" | tr / _).o"' sh "$objects" "$launcher" {} \
	<"$objects/sources"

wasm-ld -o "$out" "$objects"/*.o -L/usr/lib/wasm32-wasi -lc \
	"$(clang --target=wasm32-wasi -print-resource-dir)/lib/wasi/libclang_rt.builtins-wasm32.a" \
	--no-entry --gc-sections "$strip" --export=__wasm_call_ctors -z stack-size=262144 --initial-memory=524288
