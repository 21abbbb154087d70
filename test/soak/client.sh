#!/bin/sh
# A client of the chaos in the shell: `redlock run` with the settings, again and again, until TERM.
#
# usage: client.sh REDLOCK PREFIX JOURNAL
#
# Under the lock runs `client.sh --work TENTHS JOURNAL`, for so many tenths of a second. worker.c says
# what its journal means. Under `redlock run` a job may rely on its lock for as long as it lives.

# A word with a time: µs since the machine was started, but to 10 ms.
say() {
	read -r up _ </proc/uptime
	up=${up%.*}${up#*.}0000
	case $1 in won) up=$((up + 10000)) ;; esac # Rather too late than too early.
	echo "$up $* until=$((up + ${REDLOCK_TTL_MS:-0} * 500))" >>"$journal"
}

work() {
	mine="0 $REDLOCK_NAME fence=${REDLOCK_FENCE:-0} nodes=0 attempts=1 way=shell"
	trap 'say release "$mine"; say bye; exit 0' TERM
	say try "$mine" wait=-1
	say won "$mine"
	while [ "$tenths" -gt 0 ]; do
		sleep 0.1
		say held "$mine"
		tenths=$((tenths - 1))
	done
	say release "$mine"
}

if [ "$1" = --work ]; then
	tenths=$2 journal=$3
	work
	exit
fi
tool=$1 prefix=$2 journal=$3 over=
under() {
	"$tool" run --quiet "$@" -- "$0" --work 1 "$journal"
}
trap 'over=yes' TERM
while [ -z "$over" ]; do
	under --wait 1 --fence "${prefix}a"
	under --wait 1 "${prefix}d"
	under --no-wait "${prefix}leader" # This one and the next are never free.
	under --no-wait "${prefix}chief"
done
say bye
