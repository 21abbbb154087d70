# shellcheck shell=bash
# Runs Meson tests, and counts what passed, failed or was skipped.
. tools/lib/common.sh

# Most tests spend their time waiting for servers.
test_processes=${MESON_TESTTHREADS:-$((4 * $(nproc)))}
# A script that tests in another system replaces this command.
meson_runner=(meson)

# tally_open [COMMAND] - call this before the first test. The command runs when the script exits.
# shellcheck disable=SC2120
tally_open()
{
	tally=$(mktemp /tmp/redlock-tally-XXXXXX)
	on_exit "rm -f $tally; ${1:-}"
}

# tally_add WORD NAME - tools/test/tally.py lists the words.
tally_add()
{
	printf '%s 1 %s\n' "$1" "$2" >>"$tally"
}

# Print the totals, and return 1 if anything failed, or 77 if everything was skipped.
# run_checks.sh sets REDLOCK_TALLY to get a copy.
tally_close()
{
	tools/test/tally.py close "$tally" "${REDLOCK_TALLY:-/dev/null}"
}

# meson_tests DIR [--OPTION...] SUITE...|TEST... - the name of a test is its suite, a space and a topic.
# A suite without tests is skipped: needed_targets.py has rejected it unless it is optional.
meson_tests()
{
	local dir=$1 each options=() suites=() names=() command selected log logs
	for each in "${@:2}"; do
		if [[ $each = -* ]]; then
			options+=("$each")
		elif [[ $each = *' '* ]]; then
			suites+=(--suite "${each%% *}") names+=("$each")
		elif grep -qs "\"redlock:$each\"" "$dir/meson-info/intro-tests.json"; then
			suites+=(--suite "$each")
		else
			tally_add skipped "$each: this build has no tests in that suite"
		fi
	done
	[ ${#suites[@]} -gt 0 ] || return 0
	command=("${meson_runner[@]}" test -C "$dir" --no-rebuild "${options[@]}" "${suites[@]}" "${names[@]}")
	selected=$("${command[@]}" --list) || tally_add status "meson test --list exited with status $?"
	while read -r each; do
		tally_add expected "$each"
	done <<<"$selected"

	# Runs may overlap, so each has its own logs. They are kept for a day.
	find "$dir/meson-logs" -name 'testlog-*' -mtime +0 -exec rm -f {} + 2>/dev/null || true
	log=$(mktemp -u testlog-XXXXXX)
	REDLOCK_TALLY='' "${command[@]}" --print-errorlogs --logbase "$log" \
		--num-processes "$test_processes" || tally_add status "meson test exited with status $?"
	# Meson adds the name of the test setup to the name of the log.
	logs=("$dir/meson-logs/$log"*.json)
	tools/test/tally.py log "${logs[0]}" >>"$tally"
}
