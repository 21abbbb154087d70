#!/bin/sh
# check_mutant_patches.sh SOURCE_ROOT - each mutant still applies to the sources: see "Testing the
# tests" in test/README.md.
cd "$1" || exit 1
status=0
for file in test/*/mutants/*.patch; do
	patch -p1 --dry-run --batch --forward <"$file" >/dev/null || {
		echo "$file no longer applies"
		status=1
	}
done
exit $status
