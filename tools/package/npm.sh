# shellcheck shell=bash
# tools/package/npm.sh - the package for Node.js: what npm installs. Sourced after wasm.sh.

# npm_files SOURCE VERSION WASM DIR - what programs need of it. The WebAssembly module is embedded in wasm.js,
# since bundlers take JavaScript files only.
npm_files()
{
	local encoded
	mkdir -p "$4"
	cp "$1"/nodejs/*.{js,mjs,d.ts} "$4"
	encoded=$(base64 <"$3" | tr -d '\n')
	printf '%s\n' "'use strict';" "// Generated: libredlock as a WebAssembly module, in Base64." \
		"module.exports = '$encoded';" >"$4/wasm.js"
	sed "s/@version@/$2/" "$1/nodejs/package.json" >"$4/package.json"
}

# npm_readme PAGE - its beginning: how to install it, and the first lock. Links to other pages lead nowhere
# in a package.
npm_readme()
{
	perl -0pe 's/(\n## .*?\n## .*?)\n## .*/$1/s; s/\[([^\]]*)\]\((?!https?:)[^)]*\)/$1/g' "$1"
	printf '\n%s\n' "All options and errors are described in index.d.ts."
}

# npm_target SOURCE VERSION WASM PACKAGE_JSON DEPFILE - for ninja: the same, and what it is made of. The folder is
# new when a file is.
npm_target()
{
	local dir
	dir=$(dirname "$4")
	rm -f "$dir"/*.{js,mjs,ts}
	npm_files "$1" "$2" "$3" "$dir"
	find "$1/nodejs" "$1/tools/package/npm.sh" -maxdepth 1 -exec echo "$4:" {} + >"$5"
}

# npm_pack - in the builder. Names, times and owners are the same each time.
npm_pack()
{
	local version
	version=$(package_version)
	unpack_sources
	wasm_build /source/hiredis_*/ /out/package
	wasm_build /source/hiredis_*/ /out/wasm-named names # For go.sh.
	npm_files . "$version" /out/package/redlock.wasm /out/package
	rm /out/package/redlock.wasm
	npm_readme docs/nodejs.md >/out/package/README.md
	cp LICENSE /out/package
	cd /out || return
	find package -type f | sort | tar --format=ustar --mode=644 --owner=0 --group=0 --numeric-owner \
		--mtime=1985-10-26T08:15:00Z --files-from=- -cf - | gzip -9n >"libredlock-$version.tgz"
}

# npm_make_system SITE
npm_make_system()
{
	extracted_root system "$wasm_builder" "deb $1 $wasm_builder main" \
		--include=base-files,coreutils,dash,nodejs,node-typescript,npm,sed \
		--include=jest,node-jsdom,node-rollup-plugin-commonjs,node-rollup-plugin-node-resolve,rollup,webpack,esbuild
}

# npm_try DIR - in a Debian with Node.js, npm and TypeScript: a program that imports the package, and the same
# one with require(), keep their locks while two of five servers die. The bundlers and Jest are tried
# there, too: their Debian packages cannot be installed beside another Node.js.
npm_try()
{
	local dir=$1 urls job trial
	export REDLOCK_CONFIG=/dev/null REDLOCK_NODES
	ip link set lo up
	build/cli/redlock cluster start --nodes 5 --dir "$dir/nodes" --port 7001
	urls=(redis://localhost:700{1..5})
	REDLOCK_NODES=$(IFS=, && echo "${urls[*]}")
	clean_unpack "$package_dir/system.tar" "$dir/system"
	mkdir "$dir/system/try"
	cp "$dir"/builder/out/*.tgz examples/nodejs/report.mjs nodejs/test/{types.ts,support.js,toolchains.test.js} \
		"$dir/system/try"
	# shellcheck disable=SC2016 # For the shell in there.
	clean_run "$dir/system" dash -euxc '
		cd /try
		export REDLOCK_NODES="$1"
		npm install --offline --no-audit --no-fund ./*.tgz
		for module in commonjs node16; do
			tsc --strict --noEmit --target es2022 --module $module --moduleResolution node16 \
				--typeRoots /usr/share/nodejs/@types --types node types.ts
		done
		REDLOCK_PACKAGE=node_modules/libredlock TEST_SERVERS="$1" node toolchains.test.js
		{
			echo "const { setTimeout: sleep } = require(\"node:timers/promises\");"
			echo "const { Redlock } = require(\"libredlock\");"
			echo "(async () => {"
			sed "/^import/d; s/report/summary/" report.mjs
			echo "})();"
		} >summary.cjs
		node summary.cjs &
		node report.mjs
		wait $!
	' dash "$REDLOCK_NODES" &
	trial=$!
	for job in report summary; do
		until build/cli/redlock status --json "$job" | grep '"held": *true'; do
			kill -0 "$trial" # It has not failed.
			sleep 0.2
		done
	done
	cat "$dir"/nodes/700{2,4}/redis.pid | xargs kill -KILL
	wait "$trial"
}

# node_verb [try]
node_verb()
{
	if [ "${1:-}" = try ]; then
		build_targets cli/redlock # It starts the servers.
	fi
	package_dir=build-package/node
	package_start node "$@"
	extracted_build wasm_make_builder "building the package" npm_pack
	if [ "${1:-}" = try ]; then
		[ -n "$(find "$package_dir" -name system.tar -mtime -1 -newer tools/package/npm.sh)" ] ||
			logged system "a Debian with Node.js, npm and TypeScript" npm_make_system "$(package_site)"
		extracted_try "installing it there, and holding a lock while servers die" npm_try "$package_work"
	fi
	mkdir -p build
	rm -f build/libredlock-*.tgz
	cp "$package_work"/builder/out/*.tgz build/
	cp -r "$package_work"/builder/out/wasm-named build/
	[ -z "${SUDO_UID:-}" ] || chown -R "$SUDO_UID" build build-package
	ls -l build/libredlock-*.tgz
}
