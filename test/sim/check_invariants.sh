#!/bin/sh
# check_invariants.sh on|off FILE... - these programs or libraries check the invariants of the state
# machine, or do not. A binary contains the text of each assertion that it checks.
set -eu

wanted=$1
shift
for file; do
	[ -r "$file" ]
	found=off
	if grep -qF 'state_allows(lock, step.next)' "$file"; then
		found=on
	fi
	if [ $found != "$wanted" ]; then
		echo "$file: the invariants are $found" >&2
		exit 1
	fi
done
