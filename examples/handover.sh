#!/bin/sh
# handover.sh - a lock that one step of a pipeline acquires, and a later step releases.
#
#   handover.sh begin NAME        before the first step; waits for its turn
#   handover.sh check NAME        before each step that would do harm if two did it; renews the lease
#   handover.sh end NAME          after the last step
#
# The owner token goes from step to step in a file that only its user can read (LOCK_DIR, default:
# the current directory). The lock can be released with this token only, and the token cannot
# release the lock of a later owner.
#
# What to set: REDLOCK_NODES; LOCK_TTL, the lease, longer than any step; LOCK_WAIT. Ends with 0, or
# as redlock does: 75 another owner has the lock, 69 too few servers: try again, 79 the lock is
# lost.
set -u

redlock=${REDLOCK:-redlock}

if [ $# -ne 2 ]; then
	echo "usage: handover.sh begin|check|end NAME" >&2
	exit 64
fi
name=$2
token=${LOCK_DIR:-.}/$name.token

# Without the file, this pipeline has no lock.
need_token()
{
	if ! [ -r "$token" ]; then
		echo "handover.sh: $name: not begun, or ended" >&2
		exit 79
	fi
}

case $1 in
begin)
	umask 077
	"$redlock" lock -w "${LOCK_WAIT:-10m}" --ttl "${LOCK_TTL:-50s}" "$name" >"$token.new" ||
		exit
	mv "$token.new" "$token"
	;;
check)
	need_token
	"$redlock" extend --ttl "${LOCK_TTL:-50s}" "$name" - <"$token"
	;;
end)
	need_token
	"$redlock" unlock "$name" - <"$token"
	code=$?
	[ $code = 69 ] || rm -f "$token"
	exit $code
	;;
*)
	echo "handover.sh: begin, check or end, not $1" >&2
	exit 64
	;;
esac
