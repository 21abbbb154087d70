#!/bin/sh
# The work of a sample in test_bad_day.py. Each step takes the next number N by creating step.N,
# and lasts for as long as slow.N exists. It fails if there is a file named "failing".
set -C
n=1
while [ -e step.$n ] || ! true >step.$n; do
	[ -e step.$n ] || exit
	n=$((n + 1))
done
while [ -e slow.$n ]; do sleep 0.2; done
[ ! -e failing ]
