#!/bin/sh
# redlock_long_timeout.sh - the command with a longer node timeout, which a busy machine does not
# reach. Options of the caller come later, and win.
case "$1" in
admit | extend | lock | run | status | unlock)
	verb=$1
	shift
	# shellcheck disable=SC2086
	exec "$REDLOCK_BUILT" "$verb" $REDLOCK_PATIENCE "$@"
	;;
esac
exec "$REDLOCK_BUILT" "$@"
