#!/usr/bin/env bash
# other_servers.sh 'NAME...'|all SUITE... - run suites on other server versions, and print a table of the
# results. With network namespaces, all versions run at the same time.
set -euo pipefail
. tools/lib/servers.sh
. tools/lib/suites.sh
. tools/lib/tally.sh

# Run a command on loopback ports of its own.
servers_apart()
{
	local user=()
	[ "$(id -u)" = 0 ] || user=(-r)
	unshare "${user[@]}" -n sh -c 'ip link set lo up && exec "$@"' sh "$@"
}

# servers_run NAME SUITE... - with a tally and an output file of its own.
servers_run()
{
	local name=$1 bin=$servers_dir/$1/bin start=$SECONDS tally=$work/$1.all
	local meson_runner=("${apart[@]}" meson) test_processes=${MESON_TESTTHREADS:-$(nproc)}
	{
		REDLOCK_TEST_SERVER=$bin/redis-server PATH=$bin:$PATH meson_tests build "${@:2}"
		REDLOCK_TALLY=$work/$name.tally tally_close || true
	} >"$work/$name.out" 2>&1
	echo $((SECONDS - start)) >"$work/$name.seconds"
}

# servers_count NAME WORD - so many are that in its part of the tally.
servers_count()
{
	awk -v word="$2" '$1 == word { sum += $2 } END { print sum + 0 }' "$work/$1.tally"
}

# servers_sum NAME TOLD - its part of the tally, under its name, and its row of the table.
servers_sum()
{
	local name=$1 told=$2
	if [ ! -s "$work/$name.tally" ]; then
		tally_add failed "$told: no result"
		return
	fi
	sed -E "s|^([a-z]+ [0-9]+ )|\\1$told: |" "$work/$name.tally" >>"$tally"
	[ "$(servers_count "$name" failed)" = 0 ] || cat "$work/$name.out"
	printf '%-14s %7s %7s %8s %6s s\n' "$told" "$(servers_count "$name" passed)" \
		"$(servers_count "$name" failed)" "$(servers_count "$name" skipped)" \
		"$(cat "$work/$name.seconds")" >>"$work/table"
}

read -ra names <<<"${1/all/$(servers_names | xargs)}"
shift
for name in "${names[@]}"; do
	servers_line "$name" >/dev/null
done
build_suites "$@"
work=$(mktemp -d /tmp/redlock-servers-XXXXXX)
tally_open "rm -rf $work"
declare -A versions=()
fetched=()
for name in "${names[@]}"; do
	if ! servers_fetch "$name"; then
		tally_add failed "$name: it could not be fetched"
		continue
	fi
	versions[$name]=$(servers_version "$name")
	if [[ ${versions[$name]} = "$name".* ]]; then
		fetched+=("$name")
	else
		tally_add failed "$name: the server reports '${versions[$name]}'; see the table in tools/lib/servers.sh"
	fi
done

apart=()
servers_apart true 2>/dev/null && apart=(servers_apart)
say "running the suites $* on ${fetched[*]}${apart:+, all at once}"
for name in "${fetched[@]}"; do
	servers_run "$name" "$@" &
	[ ${#apart[@]} -gt 0 ] || wait
done
wait
printf '%-14s %7s %7s %8s %8s\n' server passed failed skipped time >"$work/table"
for name in "${fetched[@]}"; do
	servers_sum "$name" "${versions[$name]}"
done
cat "$work/table"
tally_close
