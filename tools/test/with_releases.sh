#!/bin/sh
# with_releases.sh BUILD_ROOT COMMAND... - build the library and the command of each earlier release
# from the git history, and run COMMAND with REDLOCK_RELEASES set to a folder that has them in
# VERSION/tree and VERSION/build. It is kept for the next run. Without that history, the test is
# skipped.
set -eu

# No other file names these commits.
releases='
0.1.0=7a3223f03e33d8b7c799aaab5d74d6379f664820
0.2.0=571cc407be8f7f25c6efcddd025239bdeb03141b
0.3.0=304cad38070c64a2d1a5ed814d3f4dde2027a39e
'

root=$(cd "$(dirname "$0")/../.." && pwd)
rooms=$1/released
shift

skip()
{
	echo "earlier releases are built from the git history, but $1"
	exit 77
}

command -v git >/dev/null || skip "git is not installed"
[ -e "$root/.git" ] || skip "these sources are not a git checkout"
shallow=$(git -C "$root" rev-parse --is-shallow-repository) || skip "git cannot read this checkout"

for release in $releases; do
	commit=${release#*=}
	room=$rooms/${release%=*}
	if ! git -C "$root" cat-file -e "$commit^{commit}" 2>/dev/null; then
		[ "$shallow" = false ] || skip "this clone is shallow: run git fetch --unshallow"
		skip "this repository does not have commit $commit"
	fi
	if [ ! -e "$room/build/build.ninja" ]; then
		rm -rf "$room"
		mkdir -p "$room/tree"
		git -C "$root" archive "$commit" | tar -x -C "$room/tree"
		meson setup -Dbuildtype=plain -Dtests=disabled -Dexamples=disabled -Dbench=disabled \
			"$room/build" "$room/tree"
	fi
	ninja -C "$room/build" cli/redlock
done
REDLOCK_RELEASES=$rooms exec "$@"
