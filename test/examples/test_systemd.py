#!/bin/sh
# test_systemd.sh BUILD_ROOT FIRST_PORT - billing.service on two service managers, which stand
# for two machines. They run in namespaces of their own, so this needs root.
systemd=/usr/lib/systemd/systemd
[ -x $systemd ] || systemd=/lib/systemd/systemd
if [ -z "${GROUPS_OF_TEST:-}" ]; then
	export GROUPS_OF_TEST=redlock-$$
	if [ ! -x $systemd ] || ! unshare --mount --cgroup mount -t cgroup2 none /mnt 2>/dev/null; then
		echo "skipped: needs root, systemd and cgroup2"
		exit 77
	fi
	unshare --mount --cgroup --pid --fork --mount-proc --kill-child "$0" "$@"
	code=$?
	unshare --mount --cgroup sh -c "mount -t cgroup2 none /mnt &&
		find /mnt/$GROUPS_OF_TEST-* -depth -type d -exec rmdir {} +"
	exit $code
fi

# shellcheck disable=SC1091 # It is sourced by all tests of the examples.
. "$(dirname "$0")/../support/harness.sh"

# on MACHINE COMMAND...: for systemctl and its like.
on()
{
	machine=$1
	shift
	XDG_RUNTIME_DIR=/run/$machine "$@"
}

start_machine()
{
	group=/sys/fs/cgroup/$GROUPS_OF_TEST-$1
	mkdir -m 700 "/run/$1"
	mkdir "$group"
	{
		echo 0 >"$group/cgroup.procs"
		XDG_RUNTIME_DIR=/run/$1 exec "$systemd" --user --log-target=console 2>"$dir/$1.log"
	} &
	until on "$1" systemctl --user show-environment >/dev/null 2>&1; do
		sleep 0.1
	done
}

# Wait until the program runs on a machine other than $1, and set active to that machine.
await_other()
{
	tries=600
	while active=$(cat /run/active) && [ "$active" = "$1" ] && [ $tries -gt 0 ]; do
		sleep 0.1
		tries=$((tries - 1))
	done
}

start_cluster 3
mount -t tmpfs none /run
mount -t cgroup2 none /sys/fs/cgroup
mount -t tmpfs none /usr/local/bin
# systemd --user looks for the first folder, to see that the machine runs under systemd.
mkdir -p /run/systemd/system /run/units/billing.service.d
ln -s "$(realpath "$redlock")" /usr/local/bin/redlock
# The kernel drops the lock of a file when the last process of the program is dead.
cat >/usr/local/bin/billing <<'END'
#!/bin/sh
exec 9>>/run/running
flock -n 9 || echo "$XDG_RUNTIME_DIR" >>/run/two
sleep 1000 &
trap 'echo $! >/run/reloaded' HUP
basename "$XDG_RUNTIME_DIR" >/run/active.new
mv /run/active.new /run/active
while kill -0 $!; do wait; done
END
chmod +x /usr/local/bin/billing
cp "$(dirname "$0")/../../examples/billing.service" /run/units
printf '[Service]\nEnvironmentFile=\nEnvironment=REDLOCK_NODES=%s\n' "$REDLOCK_NODES" \
	>/run/units/billing.service.d/nodes.conf
export SYSTEMD_UNIT_PATH=/run/units:/usr/lib/systemd/user
unset DBUS_SESSION_BUS_ADDRESS
: >/run/active

start_machine first
start_machine second
on first systemctl --user start billing
on second systemctl --user start billing
await_other ""
claim "one machine runs the program" -n "$active"

on "$active" systemctl --user reload billing
timeout 30 sh -c 'until [ -s /run/reloaded ]; do sleep 0.1; done'
claim "a reload reaches the program, and spares its worker" -e "/proc/$(cat /run/reloaded || echo none)/cwd"

before=$active
on "$before" systemctl --user kill --kill-who=all --signal=KILL billing
await_other "$before"
claim "the service is killed: the other machine takes over" "$active" != "$before"

before=$active
on "$before" systemctl --user kill --kill-who=main --signal=STOP billing
await_other "$before"
claim "the lease is not renewed: the other machine takes over" "$active" != "$before"
on "$before" systemctl --user kill --kill-who=main --signal=CONT billing

before=$active
on "$before" systemctl --user stop billing
claim "a stop is no failure" "$(on "$before" systemctl --user is-failed billing)" = inactive
await_other "$before"
claim "the service is stopped: the other machine takes over" "$active" != "$before"
claim "there were never two at once" ! -e /run/two

# A program that tells when it is ready, and looks whether the watchdog is its own.
cat >/usr/local/bin/ready <<'END'
#!/bin/sh
[ "$WATCHDOG_PID" = $$ ] && systemd-notify --ready
exec sleep 1000
END
chmod +x /usr/local/bin/ready
on first systemd-run --quiet --user --unit ready -p Type=notify -p NotifyAccess=all -p WatchdogSec=60 \
	-p TimeoutStartSec=30 -E REDLOCK_NODES redlock run ready -- ready
claim "the program tells that it is ready" "$(on first systemctl --user is-active ready)" = active
on first systemctl --user stop ready

# Without a command: the unit is active when the lock is held.
on first systemd-run --quiet --user --unit held -p Type=notify -E REDLOCK_NODES redlock run held
claim "a lock as a unit" "$(on first systemctl --user is-active held)" = active
"$redlock" run -n held -- true 2>/dev/null
claim "which holds the lock" $? -eq 75
on first systemctl --user stop held
"$redlock" run -n held -- true
claim "until it is stopped" $? -eq 0
finish
