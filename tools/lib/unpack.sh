# shellcheck shell=bash
# Provides programs whose packages would start a system service if they were installed. They are
# unpacked under build/, at the end of PATH.
. tools/lib/apt.sh

private_apt_options=(-c "$PWD/tools/lib/apt_without_hooks.conf" -o Dir::Cache="$unpacked/apt"
	-o Dir::State::lists="$unpacked/apt/lists" -o APT::Sandbox::User= -o Acquire::Languages=none)

# apt-get with the system's sources, but with package lists of its own, so that it needs no root.
private_apt()
{
	apt-get "${private_apt_options[@]}" "$@"
}

private_apt_update()
{
	mkdir -p "$unpacked/apt/lists/partial"
	private_apt -qq update || warn "some package lists could not be updated"
}

# would_install PACKAGE... - print the packages, and their dependencies, that are not installed.
would_install()
{
	private_apt --simulate --no-install-recommends install "$@" | awk '$1 == "Inst" { print $2 }'
}

# unpack_prepare PACKAGE...
unpack_prepare()
{
	stop_unless_installing "$@"
	have apt-get || die "this needs, under your system's names for them: $*"
	private_apt_update
}

# unpack_packages PACKAGE... - the shared libraries that they need are installed as usual.
unpack_packages()
{
	local libraries archive downloads=$unpacked/apt/downloads
	unpack_prepare "$@"
	mapfile -t libraries < <(would_install "$@" | grep '^lib' | grep -vE '^libjs-|-perl$|-l10n$')
	install_packages "${libraries[@]}"
	say "unpacking $* into build/unpacked"
	rm -rf "$downloads"
	mkdir "$downloads"
	(cd "$downloads" && private_apt -qq download "$@") || die "apt-get could not download $*"
	for archive in "$downloads"/*.deb; do
		dpkg-deb --extract "$archive" "$unpacked" || die "could not unpack $archive"
	done
	rm -rf "$downloads"
}

# Print the Debian mirror that this machine uses, if there is one.
debian_site()
{
	# shellcheck disable=SC2016 # apt expands it.
	local sites query=(indextargets --format '$(SITE)' 'Created-By: Packages' 'Origin: Debian')
	have apt-get || return 0
	sites=$(apt-get "${query[@]}" 2>/dev/null)
	# apt knows it only after it has fetched package lists.
	if [ -z "$sites" ] && private_apt_update >/dev/null 2>&1; then
		sites=$(private_apt "${query[@]}")
	fi
	sed /security/d <<<"$sites" | sed -n 1p
}
