#!/bin/sh
# test_settings.sh BUILD_ROOT FIRST_PORT - programs in all languages that name no nodes have those of one
# settings file, and all else that is in it: so they exclude each other.
. "$(dirname "$0")/../support/harness.sh"

cli=$(command -v redis-cli || command -v valkey-cli) || { echo "skipped: no redis-cli" && exit 77; }
command -v pkg-config >/dev/null || { echo "skipped: there is no pkg-config" && exit 77; }
root=$(cd "$(dirname "$0")/../.." && pwd)
start_cluster 3
nodes=$REDLOCK_NODES
one_node=${nodes##*,}
unset REDLOCK_NODES
PKG_CONFIG_PATH=$build/meson-uninstalled
LD_LIBRARY_PATH=$build/lib
export PKG_CONFIG_PATH LD_LIBRARY_PATH

# ask NODE COMMAND...: as the administrator.
ask()
{
	port=$((first_port + $1))
	shift
	"$cli" -p $port "$@" 2>&1
}

# The user "app" may use the keys lock:... and no others; without a login there is none.
printf 'app\nhunter2\n' >"$dir/password"
chmod 600 "$dir/password"
for node in 0 1 2; do
	ask $node ACL SETUSER app on '>hunter2' '~lock:*' '&lock:*' +@all >/dev/null
done

# The example, with its settings in force, and nodes that are there. Other lists are not refused, since
# the programs get one below.
sed -e '/^#mismatch/d' -e 's/^#\([a-z-]* = \)/\1/' -e "s|/etc/redlock/password|$dir/password|" \
	-e 's/^max-ttl = .*/max-ttl = 20s/' -e 's/^ttl = .*/ttl = 15s/' \
	-e 's/^node-timeout = .*/node-timeout = 5s/' \
	-e "s|redis://lock\([123]\).example:6379|redis://127.0.0.1:+\1|" \
	"$root/examples/redlock.conf" >"$dir/template"
for number in 1 2 3; do
	sed -i "s/+$number/$((first_port + number - 1))/" "$dir/template"
done
cp "$dir/template" "$dir/redlock.conf"
REDLOCK_CONFIG=$dir/redlock.conf
export REDLOCK_CONFIG

# ---- One program in each language: it says "held", and holds until its input ends; or "refused" ------

cat >"$dir/in_c.c" <<'END'
#include <redlock/blocking.h>
#include <stdio.h>

int main(void)
{
	struct redlock_blocking *client;
	struct redlock_mutex *mutex;
	struct redlock_error error;

	if (redlock_blocking_open(&client, NULL, 0, NULL, &error) ||
	    redlock_mutex_new(&mutex, client, "report", 6, NULL)) {
		puts(error.text);
		return 1;
	}
	if (redlock_mutex_lock(mutex, 0, &error) == 0) {
		puts("held");
		fflush(stdout);
		getchar();
	} else {
		puts(error.status == REDLOCK_EHELD ? "refused" : error.text);
	}
	redlock_mutex_free(mutex);
	return redlock_blocking_close(client);
}
END
cat >"$dir/in_cpp.cpp" <<'END'
#include <iostream>
#include <redlock/redlock.hpp>

int main()
{
	redlock::client nodes;
	redlock::unique_lock lock(nodes, "report", std::try_to_lock);

	std::cout << (lock ? "held" : "refused") << std::endl;
	if (lock)
		std::cin.get();
}
END
cat >"$dir/in_python.py" <<'END'
import sys

import redlock

with redlock.Client() as nodes:
    lock = nodes.lock("report")
    held = lock.acquire(blocking=False)
    print("held" if held else "refused", flush=True)
    if held:
        sys.stdin.read()
END
mkdir "$dir/in_go"
cat >"$dir/in_go/main.go" <<'END'
package main

import (
	"errors"
	"fmt"
	"os"

	"redlock"
)

func main() {
	nodes, err := redlock.Open(nil, nil)
	if err != nil {
		panic(err)
	}
	defer nodes.Close()
	lock, err := nodes.TryLock("report", nil)
	if errors.Is(err, redlock.ErrHeld) {
		fmt.Println("refused")
		return
	} else if err != nil {
		panic(err)
	}
	fmt.Println("held")
	os.Stdin.Read(make([]byte, 1))
	lock.Unlock()
}
END

build_go()
{
	cd "$dir/in_go" && go mod init example.com/job && go mod edit -replace "redlock=$root/go" &&
		go get redlock && go build -buildvcs=false -o "$dir/go" .
}

# Each is a command that can be run.
languages="tool c"
cat >"$dir/tool" <<END
#!/bin/sh
"$redlock" run -n --quiet-if-held report -- sh -c 'echo held; read -r _'
code=\$?
[ \$code -ne 75 ] || echo refused
END
printf '#!/bin/sh\nexec python3 "%s"\n' "$dir/in_python.py" >"$dir/python"
chmod +x "$dir/tool" "$dir/python"
# shellcheck disable=SC2046 # Flags are one argument each.
cc "$dir/in_c.c" -o "$dir/c" $(pkg-config --cflags --libs redlock)
claim "the program in C is built" $? -eq 0
if command -v c++ >/dev/null; then
	# shellcheck disable=SC2046
	c++ "$dir/in_cpp.cpp" -o "$dir/cpp" $(pkg-config --cflags --libs redlock)
	claim "the program in C++ is built" $? -eq 0
	languages="$languages cpp"
fi
if command -v python3 >/dev/null; then
	languages="$languages python"
	REDLOCK_LIBRARY=$build/lib/libredlock.so.0
	PYTHONPATH=$root/python
	PYTHONDONTWRITEBYTECODE=1
	export REDLOCK_LIBRARY PYTHONPATH PYTHONDONTWRITEBYTECODE
fi
if command -v go >/dev/null; then
	GOTOOLCHAIN=local GOFLAGS=-mod=mod GOPROXY=off
	export GOTOOLCHAIN GOFLAGS GOPROXY
	(build_go) >"$dir/go.log" 2>&1
	claim "the program in Go is built" $? -eq 0
	languages="$languages go"
fi

# ---- They exclude each other ----------------------------------------------------------------------

# begin LANGUAGE: it has the lock until end_it.
begin()
{
	rm -f "$dir/out"
	mkfifo "$dir/input"
	"$dir/$1" <"$dir/input" >"$dir/out" 2>"$dir/error" &
	program=$!
	children="$children $program"
	exec 3>"$dir/input"
	while [ ! -s "$dir/out" ] && kill -0 "$program" 2>/dev/null; do
		sleep 0.05
	done
	cat "$dir/out" "$dir/error"
}

end_it()
{
	echo >&3
	exec 3>&-
	wait "$program"
	rm "$dir/input"
}

# keys: on how many nodes the lock is held; each has the TTL of the file.
keys()
{
	count=0
	for node in 0 1 2; do
		left=$(ask $node PTTL lock:report)
		[ "$left" -le 10000 ] || [ "$left" -gt 15000 ] || count=$((count + 1))
	done
	echo $count
}

"$redlock" status --json >"$dir/status"
until grep -q '"voters":3' "$dir/status"; do
	sleep 0.2
	"$redlock" status --json >"$dir/status"
done
for holder in $languages; do
	begin "$holder"
	claim "$holder has the lock, with the key and the TTL of the file" \
		"$(cat "$dir/out") $(($(keys) >= 2))" = "held 1"
	for other in $languages; do
		claim "$other is refused" "$("$dir/$other" </dev/null)" = refused
	done
	end_it
	REDLOCK_NODES=$one_node
	export REDLOCK_NODES
	begin "$holder"
	claim "REDLOCK_NODES changes the nodes of $holder, and nothing else" \
		"$(cat "$dir/out") $(keys)" = "held 1"
	end_it
	unset REDLOCK_NODES
done
finish
