# shellcheck shell=bash
# Messages and small utilities for all scripts. Scripts run at the root of the source tree.

say()
{
	printf '== %s\n' "$*"
}

warn()
{
	printf '%s\n' "$*" >&2
}

die()
{
	warn "error: $*"
	exit 1
}

# skip REASON - exit with the status that marks a check as skipped.
skip()
{
	warn "$*"
	exit 77
}

# Print the help of the verb that is running, and fail.
usage()
{
	die "usage:"$'\n'"$(tools/verbs/help "${0##*/}")"
}

# on_exit COMMAND - run it when the script exits, also because of a signal.
on_exit()
{
	# shellcheck disable=SC2064 # The caller has quoted it.
	trap "$1" EXIT
	trap 'exit 130' INT
	trap 'exit 143' TERM
}

# contains WORD LIST...
contains()
{
	[[ " ${*:2} " = *" $1 "* ]]
}

have()
{
	command -v "$1" >/dev/null 2>&1
}

# macOS has no nproc.
if ! have nproc; then
	nproc()
	{
		getconf _NPROCESSORS_ONLN
	}
fi

# log_on_failure COMMAND... - show all of its output if it fails, and otherwise only its warnings.
log_on_failure()
{
	local log
	if ! log=$("$@" 2>&1); then
		warn "$log"
		return 1
	fi
	grep -i 'warning:' <<<"$log" >&2 || true
}

# Debian's name comes first, as in meson.build.
run_pytest()
{
	"$(command -v pytest-3 || echo pytest)" "$@"
}
