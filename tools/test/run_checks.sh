#!/usr/bin/env bash
# run_checks.sh ci|nightly [CHECK...] - run checks from tools/checks.txt. A failure does not stop the run,
# and its output is repeated at the end.
# run_checks.sh list - print the names of all checks.
set -euo pipefail
. tools/lib/tally.sh

table=tools/checks.txt
log_dir=$PWD/build-ci

# checks_of ci|nightly - the nightly run includes the checks of CI.
checks_of()
{
	awk -v run="$1" '/^[a-z]/ && ($2 == "ci" || $2 == run) { print $1 }' $table
}

# commands_of CHECK - print one command per line.
commands_of()
{
	awk -v name="$1" '/^[a-z]/ { found = ($1 == name) }
		found && sub(/^ +/, "") { end = sub(/\\$/, "") ? "" : "\n"; printf "%s%s", $0, end }' $table
}

# run_command CHECK COMMAND - a command that counts its own tests leaves its tally in REDLOCK_TALLY.
run_command()
{
	local status=0 counted=$log_dir/command.tally log=$log_dir/command.log
	say "$2"
	: >"$counted"
	# After Ctrl-C, the command still needs its output while it cleans up.
	REDLOCK_TALLY=$counted bash -euo pipefail -c "$2" 2>&1 | tee -i "$log" || status=$?
	sed -E "s/^([a-z]+ [0-9]+) /\\1 $1: /" "$counted" >>"$tally"
	if [ $status = 0 ]; then
		[ -s "$counted" ] || tally_add passed "$1"
	elif [ $status = 77 ]; then
		[ -s "$counted" ] || tally_add skipped "$1: $(tail -n 1 "$log")"
	elif ! grep -q ^failed "$counted"; then
		tally_add failed "$1: $2"
		{ say "the last output of: $2" && tail -n 40 "$log"; } >>"$log_dir/failures.log"
	fi
}

if [ "$1" = list ]; then
	checks_of nightly
	exit
fi
run=$1 checks=()
mapfile -t known < <(checks_of nightly)
for name in "${@:2}"; do
	contains "$name" "${known[@]}" || die "there is no check '$name': ./dev help nightly lists them"
	contains "$name" "${checks[@]}" || checks+=("$name")
done
[ ${#checks[@]} -gt 0 ] || mapfile -t checks < <(checks_of "$run")
# Tests must not use this machine's settings.
export REDLOCK_CONFIG=/dev/null SEED=1
[ "$run" = ci ] || SEED=$((RANDOM << 15 | RANDOM))

tools/test/prepare_checks.sh "$run"
mkdir -p "$log_dir"
: >"$log_dir/failures.log"
tally_open
for name in "${checks[@]}"; do
	start=$SECONDS
	mapfile -t commands < <(commands_of "$name")
	[ ${#commands[@]} -gt 0 ] || tally_add failed "$name: it has no command"
	for command in "${commands[@]}"; do
		run_command "$name" "$command"
	done
	say "$name took $((SECONDS - start)) s"
done
cat "$log_dir/failures.log"
tally_close
