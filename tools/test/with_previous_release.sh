#!/bin/sh
# with_previous_release.sh BUILD_ROOT COMMAND... - build the library and the command of the previous
# release from the git history, and run COMMAND with REDLOCK_RELEASED set to a folder that has them
# in tree/ and build/. REDLOCK_FIRST_RELEASE is the same for the first release. The folders are kept
# for the next run. Without that history, the test is skipped.
set -eu

# Version 0.2.0. No other file names these commits.
previous=571cc407be8f7f25c6efcddd025239bdeb03141b
# Version 0.1.0, the only one without early votes.
first=7a3223f03e33d8b7c799aaab5d74d6379f664820

root=$(cd "$(dirname "$0")/../.." && pwd)
rooms=$1/released
shift

skip()
{
	echo "the previous release is built from the git history, but $1"
	exit 77
}

command -v git >/dev/null || skip "git is not installed"
[ -e "$root/.git" ] || skip "these sources are not a git checkout"
shallow=$(git -C "$root" rev-parse --is-shallow-repository) || skip "git cannot read this checkout"

for commit in $previous $first; do
	room=$rooms-$commit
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
REDLOCK_RELEASED=$rooms-$previous REDLOCK_FIRST_RELEASE=$rooms-$first exec "$@"
