# shellcheck shell=bash
# tools/package/go.sh - the Go module in go/. Its core is made here: redlock.wasm, translated to Go, so that programs need no
# C compiler. Sourced after npm.sh.

go_core=go/internal/core
go_translator=github.com/ncruces/wasm2go@v0.4.22
go_wanted=1.26 # By the translator; the module itself is content with less.

# Nothing, or why the core cannot be made here.
go_obstacle()
{
	if ! have go; then
		echo "there is no Go"
	elif ! printf '%s\n' "go$go_wanted" "$(go env GOVERSION)" | sort -CV; then
		echo "this needs Go $go_wanted or newer, not $(go env GOVERSION)"
	fi
}

# go_wasm DIR - redlock.wasm and licenses/. The compiler of the same Debian gives the same bytes as the builder, in
# seconds.
go_wasm()
{
	if [ "$(own_suite)" = "$wasm_builder" ] && wasm_prepare >&2 &&
		[[ $(clang -print-resource-dir) = /usr/lib/llvm-14/* ]]; then
		wasm_build "$hiredis_home/1.2.0/src" "$1" names
	else
		./dev package node >&2
		cp -r build/wasm-named/. "$1"
	fi
}

# go_make DIR - the files of go/internal/core that are not written by hand. Their names are those that `go mod vendor`
# copies.
go_make()
{
	local license
	go_wasm "$1"
	go run "$go_translator" -pkg core -o "$1/core.go" "$1/redlock.wasm"
	cp "$(go env GOMODCACHE)/$go_translator/LICENSE" "$1/licenses/wasm2go"
	for license in "$1"/licenses/*; do
		sed 's/[ \t]*$//' "$license" >"$1/LICENSE-${license##*/}"
	done
}

# go_target SOURCE TESTS DEPFILE - for ninja: the tests of the package, if possible with the race detector, and what they are
# made of.
go_target()
{
	local tests race=()
	tests=$(realpath "$2")
	! go list -race errors >/dev/null 2>&1 || race=(-race)
	(cd "$1/go" && GOTOOLCHAIN=local GOPROXY=off go test "${race[@]}" -c -o "$tests" .)
	go_depends "$2" "$1/go" >"$3"
}

# go_program SOURCE PROGRAM DEPFILE FOLDER - for ninja: a program on the package, and what it is made of.
go_program()
{
	local program
	program=$(realpath "$2")
	(cd "$1/$4" && CGO_ENABLED=0 GOTOOLCHAIN=local GOPROXY=off go build -buildvcs=false -o "$program" .)
	go_depends "$2" "$1/go" "$1/$4" >"$3"
}

# go_depends TARGET FOLDER... - a folder changes when files come and go.
go_depends()
{
	find "${@:2}" \( -name '*.go' -o -type d \) -exec echo "$1:" {} +
}

# go_try DIR - in a system that has Go, but no C compiler and not our library, a program is made of the module. Alone in an
# empty system, it keeps its lock while two of five servers die.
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
		kill -0 "$program" # It has not failed.
		sleep 0.2
	done
	cat "$dir"/nodes/700{2,4}/redis.pid | xargs kill -KILL
	sleep 6 # Longer than its lease.
	exec 3>&-
	wait "$program"
	grep -x "still held" "$dir/output"
}

go_try_verb()
{
	build_targets cli/redlock # It starts the servers.
	GOROOT=$(go env GOROOT)
	export GOROOT
	package_dir=build-package/go
	package_start go try
	extracted_try "a program, made without a C compiler, alone in an empty system" go_try "$package_work"
	[ -z "${SUDO_UID:-}" ] || chown -R "$SUDO_UID" build-package
}

# go_verb [check|try]
go_verb()
{
	local obstacle new=build-package/go/core # The same place each time: see lib/wasm/build.sh.
	obstacle=$(go_obstacle)
	[ -z "$obstacle" ] || die "$obstacle"
	case "${1:-}" in
	try)
		go_try_verb
		return
		;;
	'' | check) ;;
	*) die "usage: ./dev package go [check|try]" ;;
	esac
	rm -rf "$new"
	mkdir -p "$new"
	go_make "$new"
	if [ "${1:-}" = '' ]; then
		cp "$new/core.go" "$new"/LICENSE-* "$go_core"
	elif ! cmp "$new/core.go" "$go_core/core.go"; then
		die "$go_core/core.go is not what lib/ gives: run ./dev package go, and commit what it changes"
	fi
	ls -l "$go_core/core.go"
}

# ---- What a change has to pass -------------------------------------------------------------------------

go_systems=(linux/{386,amd64,arm,arm64,loong64,mips,mips64le,ppc64le,riscv64,s390x} darwin/{amd64,arm64}
	windows/{386,amd64,arm64} {dragonfly,freebsd,illumos,netbsd,openbsd,solaris}/amd64 aix/ppc64
	{android,ios}/arm64 {js,wasip1}/wasm plan9/amd64)

# Types tell in seconds what a compiler for each of them would tell in a minute.
go_fits()
{
	local gotype=$PWD/build/go/gotype
	go build -o "$gotype" "$(go env GOROOT)/src/go/types/gotype.go" || return 1
	# shellcheck disable=SC2016 # For the shells that xargs starts.
	printf '%s\n' "${go_systems[@]}" | xargs -P "$(nproc)" -I{} sh -c '
		export CGO_ENABLED=0 GOOS="${2%/*}" GOARCH="${2#*/}"
		cd go && "$1" -c source . && cd internal/core && "$1" -c source . && echo "$2: it fits" && exit
		echo "$2: see above"
		exit 1
	' sh "$gotype" {}
}

# Debian's Go is an old one, without cgo there is no race detector, and the order of the tests is another one.
go_test_again()
{
	local go=/usr/lib/go/bin/go tests=$PWD/build/go/again.test
	[ -x $go ] || install_packages golang-go
	(cd go && CGO_ENABLED=0 GOPROXY=off $go test -c -o "$tests" .) &&
		go/run_tests.sh "$PWD/build" 27700 "$tests" -test.shuffle=on
}

check_go()
{
	if step "the tests of the Go package are built" test_build go; then
		meson_tests build testlog --num-processes "$test_processes" --suite go
	fi
}

check_generated()
{
	local name="the core of the Go package is what lib/ gives" obstacle
	obstacle=$(go_obstacle)
	if [ -z "$obstacle" ]; then
		step "$name" ./dev package go check || true
	else
		tally_add skipped "$name: $obstacle"
	fi
}

check_golang()
{
	local obstacle
	obstacle=$(go_obstacle)
	if [ -n "$obstacle" ]; then
		tally_add skipped "the Go package elsewhere: $obstacle"
		return
	fi
	step "the tests of the Go package are built" test_build go || return 0
	step "the Go package without cgo, and with Debian's Go" go_test_again || true
	step "the Go package on other systems" go_fits || true
	obstacle=$(package_obstacle)
	if [ -n "$obstacle" ]; then
		tally_add skipped "a Go program in an empty system: $obstacle"
	else
		step "a Go program in an empty system" ./dev package go try || true
	fi
}
