#!/usr/bin/env bash
# prepare_checks.sh ci|nightly - install the optional tools, without which ./dev test skips some tests.
set -euo pipefail
. tools/lib/suites.sh

# The frameworks in which the Python package is tested. The system's own Python runs them.
missing_frameworks()
{
	local module
	for module in gunicorn gevent eventlet celery django fastapi starlette redis trio; do
		/usr/bin/python3 -c "import $module" 2>/dev/null || echo "python3-$module"
	done
	command -v uwsgi_python3 >/dev/null || echo uwsgi-plugin-python3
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

install_missing
install_programs gcc=gcc g++=g++ cmake=cmake git=git mandoc=mandoc abidiff=abigail-tools zsh=zsh \
	fish=fish sudo=sudo make=make script=bsdutils
install_listed missing_frameworks
install_listed missing_sqlite
nodejs_prepare
have promtool || unpack_packages prometheus
have promtool || unpack_packages promtool # Newer releases have a package for it.
unpack_database
if [ "$1" = nightly ]; then
	install_programs valgrind=valgrind gnuplot=gnuplot-nox
	install_node_redis
	unpack_etcd
fi
# With the bindings, the docs suite also checks the manual's JavaScript and Go.
configure_build bindings=enabled
