#!/bin/sh
# test_kubernetes_types.sh - the manifests' fields are those of the types that Kubernetes publishes.
command -v go >/dev/null || { echo "skipped: there is no Go toolchain" && exit 77; }
cd "$(dirname "$0")/kubernetes_types" || exit 1
GOTOOLCHAIN=local
GOFLAGS='-mod=readonly -buildvcs=false'
export GOTOOLCHAIN GOFLAGS
why=$(go mod download 2>&1) || { echo "skipped: the types cannot be had: $why" && exit 77; }

bad=$(gofmt -l .)
[ -z "$bad" ] || { echo "not ok - as gofmt has it: $bad" && exit 1; }
go vet . || exit 1
exec go run . ../../../examples/kubernetes/*.yaml
