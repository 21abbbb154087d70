#!/usr/bin/env bash
# prepare_checks.sh ci|nightly - install the optional tools, without which ./dev test skips some tests.
set -euo pipefail
. tools/lib/suites.sh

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

install_missing
install_programs gcc=gcc g++=g++ cmake=cmake git=git mandoc=mandoc abidiff=abigail-tools zsh=zsh \
	fish=fish sudo=sudo make=make script=bsdutils
[ "$1" = ci ] || install_programs valgrind=valgrind
install_listed missing_frameworks
nodejs_prepare
have promtool || unpack_packages prometheus
unpack_database
# With the bindings, the docs suite also checks the manual's JavaScript and Go.
configure_build bindings=enabled
