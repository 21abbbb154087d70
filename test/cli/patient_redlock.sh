#!/bin/sh
# patient_redlock.sh - the tool with more time for the nodes: a busy machine causes no timeouts.
# Options of the caller come later, and win.
case "$1" in
admit | extend | lock | run | status | unlock)
	verb=$1
	shift
	# shellcheck disable=SC2086
	exec "$REDLOCK_BUILT" "$verb" $REDLOCK_PATIENCE "$@"
	;;
esac
exec "$REDLOCK_BUILT" "$@"
