#!/usr/bin/env bash
# Test the Go package with Debian's old Go, and type-check it for other platforms.
set -euo pipefail
. tools/lib/apt.sh

platforms=(linux/{386,amd64,arm,arm64,loong64,mips,mips64le,ppc64le,riscv64,s390x} darwin/{amd64,arm64}
	windows/{386,amd64,arm64} {dragonfly,freebsd,illumos,netbsd,openbsd,solaris}/amd64 aix/ppc64
	{android,ios}/arm64 {js,wasip1}/wasm plan9/amd64)

have go || skip "this needs Go"
install_missing

say "running the tests with Debian's Go, without cgo and in random order"
old_go=/usr/lib/go/bin/go
[ -x $old_go ] || install_packages golang-go
(cd go && CGO_ENABLED=0 GOPROXY=off $old_go test -count=1 -shuffle=on .)

# This takes seconds for each platform, whereas compiling would take a minute.
say "type-checking for other platforms"
gotype=$PWD/build-ci/gotype
go build -o "$gotype" "$(go env GOROOT)/src/go/types/gotype.go"
# shellcheck disable=SC2016 # The inner shell expands these.
printf '%s\n' "${platforms[@]}" | xargs -P "$(nproc)" -I{} sh -c '
	export CGO_ENABLED=0 GOOS="${2%/*}" GOARCH="${2#*/}"
	cd go && "$1" -c source . && cd internal/core && "$1" -c source . && echo "$2: ok" && exit
	echo "$2: failed"
	exit 1
' sh "$gotype" {}
