#!/usr/bin/env bash
# Creates the files of the Node.js package, for Meson and npm.sh. It runs in any directory.
#
# npm_package.sh missing                     print what this machine lacks for building them
# npm_package.sh wasm OUTPUT                 build the WebAssembly module with this machine's compiler
# npm_package.sh manifest VERSION            print package.json
# npm_package.sh files VERSION WASM DIR      write the package to DIR
#
# With a further argument, wasm and files write a depfile of that name for ninja.
set -euo pipefail

root=$(cd "$(dirname "$0")/../.." && pwd)
hiredis=$root/build-hiredis/1.2.0/src

# Print a module that exports the program of the worker thread as a string, which every bundler can handle.
worker_source()
{
	local name
	printf '%s\n' "'use strict';" "// Generated: worker.js and the files that it requires." \
		'module.exports = `const files = {'
	for name in builtins channel client clock credentials errors files hints machine outside paths pem_file sockets \
		stack table tls worker; do
		echo "'./$name.js'(module, require) {"
		sed 's/[\\`$]/\\&/g' "$root/nodejs/$name.js"
		echo '},'
	done
	cat <<'EOF'
'./wasm.js'() {}, // The thread receives the compiled module.
};
const modules = {};
function load(name) {
  if (!(name in files)) return require(name);
  if (!(name in modules)) files[name](modules[name] = {}, load);
  return modules[name].exports;
}
load('./worker.js');`;
EOF
}

case $1 in
missing)
	cd "$root"
	. tools/lib/wasm.sh
	missing_wasm
	[ -e "$hiredis/hiredis.c" ] || echo "the source of hiredis"
	;;
wasm)
	"$root/lib/wasm/build.sh" "$hiredis" "$2"
	find "$root"/{lib,include} \( -name '*.[ch]' -o -name '*.def' -o -name build.sh -o -name clang.cfg \) \
		-exec echo "$2:" {} + >"${3:-/dev/null}"
	;;
manifest) sed "s/@version@/$2/" "$root/nodejs/package.json" ;;
files)
	rm -f "$4"/*.{js,mjs,ts}
	cp "$root"/nodejs/*.{js,mjs,d.ts} "$4"
	# The module is embedded, because bundlers accept only JavaScript files.
	encoded=$(base64 <"$3" | tr -d '\n')
	printf '%s\n' "'use strict';" "// Generated: libredlock as a WebAssembly module, in Base64." \
		"module.exports = '$encoded';" >"$4/wasm.js"
	worker_source >"$4/worker_source.js"
	rm "$4/worker.js"
	"$0" manifest "$2" >"$4/package.json"
	# The directory is a dependency too, because it changes when a file is added.
	find "$root/nodejs" -maxdepth 1 -exec echo "$4/package.json:" {} + >"${5:-/dev/null}"
	;;
*) exit 2 ;;
esac
