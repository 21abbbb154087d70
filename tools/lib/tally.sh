# shellcheck shell=bash
# Runs Meson tests, and counts what passed, failed or was skipped.
. tools/lib/common.sh

# Most tests spend their time waiting for servers.
test_processes=${MESON_TESTTHREADS:-$((4 * $(nproc)))}
# A script that tests in another system replaces this command.
meson_runner=(meson)
# Runs that overlap in one build directory need different logs.
meson_log=testlog

# tally_open [COMMAND] - call this before the first test. The command runs when the script exits.
# shellcheck disable=SC2120
tally_open()
{
	tally=$(mktemp /tmp/redlock-tally-XXXXXX)
	on_exit "rm -f $tally; ${1:-}"
}

# tally_add passed|failed|skipped NAME
tally_add()
{
	printf '%s 1 %s\n' "$1" "$2" >>"$tally"
}

# Print the totals, and return 1 if anything failed, or 77 if everything was skipped.
# run_checks.sh sets REDLOCK_TALLY to get a copy.
tally_close()
{
	[ -z "${REDLOCK_TALLY:-}" ] || cp "$tally" "$REDLOCK_TALLY"
	tools/test/tally.py close "$tally"
}

# meson_tests DIR [--OPTION...] SUITE...|TEST... - the name of a test is its suite, a space and a topic.
meson_tests()
{
	local dir=$1 each arguments=() names=() logs
	for each in "${@:2}"; do
		case $each in
		-*) arguments+=("$each") ;;
		*' '*) arguments+=(--suite "${each%% *}") names+=("$each") ;;
		*) arguments+=(--suite "$each") ;;
		esac
	done
	rm -f "$dir/meson-logs/$meson_log"*.json
	REDLOCK_TALLY='' "${meson_runner[@]}" test -C "$dir" --no-rebuild --print-errorlogs \
		--logbase "$meson_log" --num-processes "$test_processes" "${arguments[@]}" "${names[@]}" || true
	# Meson adds the name of the test setup to the name of the log.
	logs=("$dir/meson-logs/$meson_log"*.json)
	tools/test/tally.py log "${logs[0]}" >>"$tally"
}
