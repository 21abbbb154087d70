#!/usr/bin/env bash
# build.sh - build the peers. Exits with 77, and tells why, where this machine cannot.
#
# usage: build.sh PROGRAM [BUILD-TAGS]
set -euo pipefail

MODULES_PATIENCE_S=120

skip()
{
	echo "the peers are skipped: $1"
	exit 77
}

if [ $# = 0 ]; then
	echo "usage: build.sh PROGRAM [BUILD-TAGS]" >&2
	exit 64
fi
program=$(realpath -m "$1")
tags=${2:-}
cd "$(dirname "$(readlink -f "$0")")"

# No other toolchain is fetched for them.
export GOTOOLCHAIN=${GOTOOLCHAIN:-local}

command -v go >/dev/null || skip "there is no Go toolchain"
# Only the modules that these tags need are fetched, and only once.
# Modules that are not what go.sum says are a failure.
if ! told=$(timeout "$MODULES_PATIENCE_S" go list -buildvcs=false -tags "$tags" -deps . 2>&1 >/dev/null); then
	case "$told" in
	*'SECURITY ERROR'* | *'missing go.sum entry'* | *'no required module'*)
		echo "$told" >&2
		exit 1
		;;
	esac
	skip "Go does not get their modules: $(printf '%s\n' "$told" | tail -n 1)"
fi
go build -buildvcs=false -tags "$tags" -o "$program" .
