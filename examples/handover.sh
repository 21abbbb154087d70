#!/bin/sh
# handover.sh - acquires a lock in one step of a pipeline, and releases it in a later step.
#
#   handover.sh begin NAME        before the first step: waits for the lock
#   handover.sh check NAME        before each step that needs the lock: renews the lease
#   handover.sh end NAME          after the last step: releases the lock
#
# The owner token is passed between the steps in a file that only the current user can read. The
# lock can be released only with this token, and the token cannot release the lock of a later owner.
#
# Environment variables:
#
#   REDLOCK_NODES  The URLs of the servers.
#   LOCK_TTL       The TTL of the lease, which must be longer than any step (default: 50s).
#   LOCK_WAIT      How long "begin" waits for the lock (default: 10m).
#   LOCK_DIR       The directory for the token file (default: the current directory).
#
# The exit status is that of redlock: 0 on success, 75 if another owner holds the lock, 69 if too
# few servers are available (try again), and 79 if the lock was lost.
set -u

redlock=${REDLOCK:-redlock}

if [ $# -ne 2 ]; then
	echo "usage: handover.sh begin|check|end NAME" >&2
	exit 64
fi
name=$2
token=${LOCK_DIR:-.}/$name.token

# If there is no token file, this pipeline does not hold the lock.
need_token()
{
	if ! [ -r "$token" ]; then
		echo "handover.sh: $name: no token file; run \"begin\" first" >&2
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
	echo "handover.sh: unknown action $1; expected begin, check or end" >&2
	exit 64
	;;
esac
