#!/usr/bin/env bash
# go.sh [check|try] - generate the core of the Go module: redlock.wasm, translated to Go so that programs
# need no C compiler. ./dev help package describes the arguments.
set -euo pipefail
. tools/lib/build.sh
. tools/lib/clean_root.sh
. tools/lib/wasm.sh

go_core=go/internal/core
go_translator=github.com/ncruces/wasm2go@v0.4.22
go_wanted=1.26 # For the translator. The module itself works with older versions.

# go_wasm DIR - write redlock.wasm and licenses/. If this machine has the builder's compiler, use that,
# which gives the same bytes much sooner.
go_wasm()
{
	if is_debian "$wasm_builder" && wasm_prepare >&2 &&
		[[ $(clang -print-resource-dir) = /usr/lib/llvm-14/* ]]; then
		wasm_build "$hiredis_home/1.2.0/src" "$1" names
	else
		./dev package node >&2
		cp -r build/wasm-named/. "$1"
	fi
}

# go_generate DIR - write the generated files of go/internal/core. The licenses get names that
# `go mod vendor` copies.
go_generate()
{
	local license
	rm -rf "$1"
	mkdir -p "$1"
	go_wasm "$1"
	go run "$go_translator" -pkg core -o "$1/core.go" "$1/redlock.wasm"
	cp "$(go env GOMODCACHE)/$go_translator/LICENSE" "$1/licenses/wasm2go"
	for license in "$1"/licenses/*; do
		sed 's/[ \t]*$//' "$license" >"$1/LICENSE-${license##*/}"
	done
}

# go_try DIR - build a program in a system that has only Go. Then run it in an empty system, and check
# that it keeps its lock while two of five servers are killed.
go_try()
{
	local dir=$1 chroot urls program
	chroot=$(command -v chroot)
	export REDLOCK_CONFIG=/dev/null
	ip link set lo up
	build/cli/redlock cluster start --nodes 5 --dir "$dir/nodes" --port 7001
	urls=(redis://127.0.0.1:700{1..5})
	mkdir -p "$dir"/{empty,system/{dev,go,module,tmp}}
	mount --rbind /dev "$dir/system/dev"
	mount --bind "$GOROOT" "$dir/system/go"
	mount --bind go "$dir/system/module"
	mount -o remount,bind,ro "$dir/system/go"
	mount -o remount,bind,ro "$dir/system/module"
	env -i GOROOT=/go HOME=/tmp CGO_ENABLED=0 GOFLAGS=-buildvcs=false GOPROXY=off GOTOOLCHAIN=local \
		"$chroot" "$dir/system" /go/bin/go build -C /module -o /tmp/holder ./internal/holder
	mv "$dir/system/tmp/holder" "$dir/empty"
	mkfifo "$dir/input"
	env -i REDLOCK_NODES="$(IFS=, && echo "${urls[*]}")" \
		"$chroot" "$dir/empty" /holder <"$dir/input" >"$dir/output" &
	program=$!
	exec 3>"$dir/input"
	until grep -x held "$dir/output"; do
		kill -0 "$program" # Fail if it has exited.
		sleep 0.2
	done
	cat "$dir"/nodes/700{2,4}/redis.pid | xargs kill -KILL
	sleep 6 # Longer than its lease.
	exec 3>&-
	wait "$program"
	grep -x "still held" "$dir/output"
}

call_if_asked "$@"
have go || skip "this needs Go $go_wanted or newer"
printf '%s\n' "go$go_wanted" "$(go env GOVERSION)" | sort -CV ||
	skip "this needs Go $go_wanted or newer, not $(go env GOVERSION)"

new=build-package/go/core # A fixed path lets ccache work; see lib/wasm/build.sh.
case "$*" in
'')
	go_generate $new
	cp $new/core.go $new/LICENSE-* $go_core
	ls -l $go_core/core.go
	;;
check)
	go_generate $new
	cmp $new/core.go $go_core/core.go ||
		die "$go_core/core.go is out of date: run ./dev package go, and commit the result"
	;;
try)
	build_targets cli/redlock # It starts the servers.
	GOROOT=$(go env GOROOT)
	export GOROOT
	package_start go try
	extracted_try "building a program without a C compiler, and running it in an empty system" \
		go_try "$package_work"
	[ -z "${SUDO_UID:-}" ] || chown -R "$SUDO_UID" build-package
	;;
*) die "usage: ./dev package go [check|try]" ;;
esac
