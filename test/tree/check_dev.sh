#!/bin/sh
# How ./dev builds, also on other systems, with and without apt-get: a PATH without nproc and readlink,
# in which meson, ninja and pkg-config are stand-ins. OLD_BASH may name a real bash 3.2.
# usage: check_dev.sh SOURCE_ROOT
set -eu

dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
mkdir "$dir/bin" "$dir/tree"
cp -R "$1/dev" "$1/tools" "$dir/tree"
for program in bash cat dirname getconf grep tee tr; do
	ln -s "$(command -v $program)" "$dir/bin"
done

# stand_in NAME COMMAND
stand_in()
{
	printf '#!/bin/sh\n%s\n' "$2" >"$dir/bin/$1"
	chmod +x "$dir/bin/$1"
}

# expect STATUS COMMAND... - no program may be missed on the way.
expect()
{
	wanted=$1 status=0
	shift
	: >"$dir/ran"
	(cd "$dir" && env PATH="$dir/bin" "$@") >"$dir/out" 2>&1 || status=$?
	[ $status = "$wanted" ] || fail "$*: exit status $status, not $wanted"
	! grep -qE 'not found|syntax error|invalid option' "$dir/out" || fail "$*: an obscure error"
}

fail()
{
	echo "$1; the output was:" && cat "$dir/out" && exit 1
}

says()
{
	for pattern; do
		grep -q -- "$pattern" "$dir/out" || fail "no '$pattern'"
	done
}

ran()
{
	grep -q -- "^ran $1" "$dir/ran" || fail "it did not run '$1'"
}

says_steps()
{
	says 'brew install .*openssl' 'pkg install .*openssl' 'dnf install .*openssl-devel' \
		'meson setup build' 'meson compile -C build' 'meson install -C build'
}

stand_in uname 'echo Linux'
expect 0 tree/dev help
says 'usage: ./dev VERB'

for verb in build demo; do
	expect 1 tree/dev $verb
	says 'no apt-get.* meson .*libssl-dev'
	says_steps
done

# Everything is installed but OpenSSL.
for program in cc meson ninja scdoc python3 redis-cli redis-server pytest pgrep openssl patch; do
	stand_in $program "echo ran $program \"\$@\" | tee -a '$dir/ran'"
done
stand_in python3 :
stand_in pkg-config 'case "$*" in *openssl*) exit 1 ;; esac'
expect 1 tree/dev build
says ': libssl-dev$'
says_steps

# Everything is installed. Only a static link would need zlib.
stand_in pkg-config 'case "$*" in *--static*) echo -lssl -lz ;; *zlib*) exit 1 ;; esac'
for system in Linux Darwin; do
	stand_in uname "echo $system"
	expect 0 tree/dev build
	ran 'meson setup build'
	ran 'ninja -C build'
done
expect 1 tree/dev demo
says 'need Linux'

# A build takes one line, and enables the bindings only for a task that runs them.
stand_in uname 'echo Linux'
stand_in pkg-config :
load='cd tree; . tools/dev/load.sh'
for task in 'test_build cluster' "test_build \${test_suites[*]}" 'bench_prepare contend shards'; do
	expect 0 bash -ec "$load; $task"
	[ "$(cat "$dir/out")" = '== building in build/' ] || fail "$task: not one line of progress"
	! grep bindings "$dir/ran" || fail "$task: it changed the option bindings"
done
expect 0 bash -ec "$load; test_build cluster python"
ran 'meson setup build .*-Dbindings=enabled'

# Neither a failure nor a warning is hidden.
for program in meson ninja; do
	stand_in $program "echo the log of $program; exit 1"
	expect 1 tree/dev bench
	says "the log of $program"
	stand_in $program "echo warning: from $program"
	expect 0 tree/dev build
	says "warning: from $program"
done

# On Debian, an ordinary user needs root only for apt-get, and only if a package is missing.
stand_in id 'echo 1000'
stand_in apt-get :
stand_in sudo "echo \"\$*\" >>'$dir/as_root'; exit 1"
ln -s "$(command -v ln)" "$(command -v mkdir)" "$dir/bin"
mv "$dir/bin/redis-server" "$dir/bin/redis-check-rdb"
expect 0 tree/dev build
expect 0 bash -ec "$load; install_missing; redis-server --version"
says 'ran redis-server --version'
rm "$dir/bin/scdoc" "$dir/bin/ninja"
expect 1 REDLOCK_NO_INSTALL=1 tree/dev build
says '^ninja-build scdoc$'
[ ! -e "$dir/as_root" ] || fail "it ran as root: $(cat "$dir/as_root")"
expect 1 tree/dev build
says 'installing ninja-build scdoc' 'dpkg --configure -a'
! grep -v 'apt-get ' "$dir/as_root" || fail "it ran more than apt-get as root"

# BASH_VERSINFO is read-only, so the copy reads another variable.
if [ -z "${OLD_BASH:-}" ]; then
	sed 's/BASH_VERSINFO/old_version/g' "$1/tools/lib/apt.sh" >"$dir/tree/tools/lib/apt.sh"
	echo 'old_version=(3 2); enable -n mapfile' >"$dir/old.sh"
fi
for verb in help build demo; do
	expect 1 BASH_ENV="$dir/old.sh" "${OLD_BASH:-bash}" tree/dev $verb
	says 'needs bash 4.4'
	says_steps
done
