#!/bin/sh
# check_lifted.sh SIMULATOR OBJECTION OPTION... - with these options, which lift an assumption, the
# judge must report a violation that matches the pattern OBJECTION.
simulator=$1 objection=$2
shift 2
if report=$("$simulator" --as-it-is --seed 1 "$@"); then
	echo "the judge does not object"
	exit 1
fi
echo "$report"
echo "$report" | grep -Eq "first in seed [0-9]+: .*($objection)"
