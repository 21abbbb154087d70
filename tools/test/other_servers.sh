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

# servers_run NAME COMMAND... - meson's log of the run tells how it went, this only how long it took.
servers_run()
{
	local name=$1 bin=$servers_dir/$1/bin start=$SECONDS
	shift
	REDLOCK_TEST_SERVER=$bin/redis-server PATH=$bin:$PATH "$@" >"$servers_dir/$name.out" 2>&1 || true
	echo $((SECONDS - start)) >"$servers_dir/$name.seconds"
}

# servers_count NAME WORD - so many are that in its part of the tally.
servers_count()
{
	awk -v word="$2" '$1 == word { sum += $2 } END { print sum + 0 }' "$servers_dir/$1.tally"
}

# servers_sum NAME TOLD - its part of the tally, under its name, and its row of the table.
servers_sum()
{
	local name=$1 told=$2
	tools/test/tally.py log "build/meson-logs/server-$name.json" >"$servers_dir/$name.tally"
	sed -E "s|^([a-z]+ [0-9]+ )|\\1$told: |" "$servers_dir/$name.tally" >>"$tally"
	[ "$(servers_count "$name" failed)" = 0 ] || cat "$servers_dir/$name.out"
	printf '%-14s %7s %7s %8s %6s s\n' "$told" "$(servers_count "$name" passed)" \
		"$(servers_count "$name" failed)" "$(servers_count "$name" skipped)" \
		"$(cat "$servers_dir/$name.seconds")" >>"$servers_dir/table"
}

read -ra names <<<"${1/all/$(servers_names | xargs)}"
shift
for name in "${names[@]}"; do
	servers_line "$name" >/dev/null
done
build_suites "$@"
tally_open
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

apart=
servers_apart true 2>/dev/null && apart=servers_apart
say "running the suites $* on ${fetched[*]}${apart:+, all at once}"
for name in "${fetched[@]}"; do
	rm -f "build/meson-logs/server-$name.json"
	servers_run "$name" $apart meson test -C build --no-rebuild --print-errorlogs \
		--logbase "server-$name" "${@/#/--suite=}" &
	[ -n "$apart" ] || wait $!
done
wait
printf '%-14s %7s %7s %8s %8s\n' server passed failed skipped time >"$servers_dir/table"
for name in "${fetched[@]}"; do
	servers_sum "$name" "${versions[$name]}"
done
cat "$servers_dir/table"
tally_close
