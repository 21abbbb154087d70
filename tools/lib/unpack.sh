# shellcheck shell=bash
# tools/lib/unpack.sh - provide programs whose packages would start a system service if they were
# installed. They are kept under build/, at the end of PATH. Sourced after common.sh and apt.sh.

unpacked=$PWD/build/unpacked
PATH=$PATH:$unpacked/usr/bin:$unpacked/usr/sbin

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

# For the SQL in the manual. The names of PostgreSQL's packages include its version.
unpack_database()
{
	local version initdb='usr/lib/postgresql/*/bin/initdb'
	if ! compgen -G "/$initdb" >/dev/null && ! compgen -G "$unpacked/$initdb" >/dev/null; then
		unpack_prepare postgresql
		version=$(would_install postgresql | sed -n 's/^postgresql-\([0-9]*\)$/\1/p')
		unpack_packages "postgresql-$version" "postgresql-client-$version"
	fi
}

link_server()
{
	tools/test/link_server.sh "$unpacked/usr/bin"
}
