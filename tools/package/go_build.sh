#!/usr/bin/env bash
# go_build.sh program|tests DIR OUTPUT DEPFILE - for Meson: build the Go program in DIR, or its tests,
# and list their sources for ninja. Tests get the race detector where it is available.
set -euo pipefail

output=$(realpath "$3")
export GOTOOLCHAIN=local GOPROXY=off
# Directories are dependencies too, because they change when a file is added or removed.
find "$(dirname "$0")/../../go" "$2" \( -name '*.go' -o -type d \) -exec echo "$3:" {} + >"$4"
cd "$2"
if [ "$1" = program ]; then
	CGO_ENABLED=0 go build -buildvcs=false -o "$output" .
elif go list -race errors >/dev/null 2>&1; then
	go test -race -c -o "$output" .
else
	go test -c -o "$output" .
fi
