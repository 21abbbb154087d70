# shellcheck shell=bash
# Downloads the source of a hiredis version into build-hiredis/VERSION/src. It comes from Debian if a
# release has that version, and otherwise from hiredis's repository, or from HIREDIS_REPO.
. tools/lib/unpack.sh

hiredis_home=$PWD/build-hiredis
hiredis_suites=(bookworm trixie sid)
hiredis_repo=${HIREDIS_REPO:-https://github.com/redis/hiredis.git}

# hiredis_from_debian VERSION DIR - uses its own package lists, so the system's are not changed.
hiredis_from_debian()
{
	local version=$1 dir=$2 lists=$hiredis_home/apt suite site full
	have apt-get && have dpkg-source || return 1
	site=$(debian_site)
	[ -n "$site" ] || return 1
	mkdir -p "$lists/lists/partial" "$lists/cache/archives/partial"
	for suite in "${hiredis_suites[@]}"; do
		echo "deb-src $site $suite main"
	done >"$lists/sources.list"
	local apt=(-q -c "$PWD/tools/lib/apt_without_hooks.conf"
		-o "Dir::Etc::sourcelist=$lists/sources.list" -o Dir::Etc::sourceparts=/dev/null
		-o "Dir::State::lists=$lists/lists" -o "Dir::Cache=$lists/cache"
		-o Acquire::Check-Valid-Until=false -o "APT::Sandbox::User=$(id -un)")
	apt-get "${apt[@]}" update >"$lists/log" 2>&1 || return 1
	full=$(apt-cache "${apt[@]}" showsrc hiredis 2>/dev/null |
		sed -n "s/^Version: \\($version-.*\\)/\\1/p" | sort -V | tail -n 1)
	[ -n "$full" ] || return 1
	say "hiredis $full from Debian"
	mkdir -p "$dir/deb"
	(cd "$dir/deb" && apt-get "${apt[@]}" source "hiredis=$full") >>"$lists/log" 2>&1 &&
		mv "$dir/deb/hiredis-$version" "$dir/src"
}

hiredis_from_git()
{
	local version=$1 dir=$2
	have git || return 1
	say "hiredis $version from $hiredis_repo"
	git -c advice.detachedHead=false clone -q --depth 1 --branch "v$version" "$hiredis_repo" "$dir/src"
}

# hiredis_source VERSION - download it, unless that was done before.
hiredis_source()
{
	local version=$1 dir=$hiredis_home/$1
	[ ! -e "$dir/src/hiredis.c" ] || return 0
	rm -rf "$dir"
	mkdir -p "$dir"
	hiredis_from_debian "$version" "$dir" || hiredis_from_git "$version" "$dir" || {
		warn "there is no hiredis $version: not in Debian (${hiredis_suites[*]}), nor at $hiredis_repo"
		return 1
	}
}
