#!/usr/bin/env bash
# npm.sh [try|again] - build the Node.js package reproducibly. With try, also test it in a clean system.
# With again, only check that a second build gives the same package.
set -euo pipefail
. tools/lib/build.sh
. tools/lib/clean_root.sh
. tools/lib/wasm.sh

# npm_make_builder MIRROR - hiredis comes from a release that still gets security fixes.
npm_make_builder()
{
	# shellcheck disable=SC2016 # For the shell of mmdebstrap.
	extracted_root builder "$wasm_builder" "deb $1 $wasm_builder main" "deb-src $1 trixie main" \
		--include=base-files,bash,clang,coreutils,dpkg-dev,findutils,grep,gzip,lld,sed,wasi-libc,xz-utils \
		--include=libclang-rt-14-dev-wasm32 \
		--extract-hook='ln -s bash "$1/bin/sh"' \
		"$(extracted_sources "hiredis/trixie")"
}

# npm_readme PAGE - print its first two sections, without the links to other pages.
npm_readme()
{
	perl -0pe 's/(\n## .*?\n## .*?)\n## .*/$1/s; s/\[([^\]]*)\]\((?!https?:)[^)]*\)/$1/g' "$1"
	printf '\n%s\n' "All options and errors are described in index.d.ts."
}

# Build the tarball in /out, with a fixed order, times and owners. This runs in the builder.
npm_pack()
{
	local version
	version=$(package_version)
	unpack_sources
	wasm_build /source/hiredis_*/ /out/package
	wasm_build /source/hiredis_*/ /out/wasm-named names # For go.sh.
	tools/package/npm_package.sh files "$version" /out/package/redlock.wasm /out/package
	rm /out/package/redlock.wasm
	npm_readme docs/nodejs.md >/out/package/README.md
	cp LICENSE /out/package
	cd /out || return
	find package -type f | sort | tar --format=ustar --mode=644 --owner=0 --group=0 --numeric-owner \
		--mtime=1985-10-26T08:15:00Z --files-from=- -cf - | gzip -9n >"libredlock-$version.tgz"
}

# npm_make_system MIRROR
npm_make_system()
{
	extracted_root system "$wasm_builder" "deb $1 $wasm_builder main" \
		--include=base-files,coreutils,dash,nodejs,node-typescript,npm,sed \
		--include=jest,node-jsdom,node-rollup-plugin-commonjs,node-rollup-plugin-node-resolve,rollup,webpack,esbuild
}

# npm_try DIR - in a Debian with Node.js, npm and TypeScript, check that an ES module and a CommonJS
# program keep their locks while two of five servers are killed. The bundlers and Jest are tested there
# too, because their Debian packages cannot be installed beside another Node.js.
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
	# shellcheck disable=SC2016 # The inner shell expands these.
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
			kill -0 "$trial" # Fail if it has exited.
			sleep 0.2
		done
	done
	cat "$dir"/nodes/700{2,4}/redis.pid | xargs kill -KILL
	wait "$trial"
}

# Check that a copy of the sources in another directory gives the same package as the one in build/.
npm_again()
{
	local copy
	copy=$(mktemp -d)
	on_exit "as_root rm -rf ${copy@Q}"
	source_tree "$copy" libredlock
	install -D -t "$copy/libredlock/build-package/node" build-package/node/builder.tar
	"$copy/libredlock/dev" package node
	cmp build/libredlock-*.tgz "$copy"/libredlock/build/libredlock-*.tgz
}

call_if_asked "$@"
if [ "${1:-}" = again ]; then
	npm_again
	exit
elif [ "${1:-}" = try ]; then
	build_targets cli/redlock # It starts the servers.
fi
package_start node "$@"
extracted_build npm_make_builder "building the package" npm_pack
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
