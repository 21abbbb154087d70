# shellcheck shell=bash
# Installs and builds what the test suites need, in build/.
. tools/lib/build.sh
. tools/lib/wasm.sh

# shellcheck disable=SC2034 # For the scripts that source this file.
main_suites=(unit sim live tls hostile cli cluster)

# Install what the Node.js package needs. If Meson has found it missing before, let it look again.
nodejs_prepare()
{
	install_programs node=nodejs esbuild=esbuild
	wasm_prepare || return 1
	if [ -d build/nodejs ] && ! grep -qs '^build nodejs/' build/build.ninja; then
		meson_setup build --reconfigure
	fi
}

# The benchmarks and the interop suite use node-redis.
install_node_redis()
{
	[ -e /usr/share/nodejs/redis ] || install_packages node-redis
}

# The benchmarks compare with etcd, whose client needs Go.
unpack_etcd()
{
	if have go; then
		have etcd || (unpack_packages etcd-server) || warn "there is no package for etcd"
	fi
}

# build_suites SUITE|TEST...
build_suites()
{
	local suite options=()
	install_missing
	for suite in "${@%% *}"; do
		[ "$suite" != examples ] || install_listed missing_sqlite
		case $suite in
		nodejs | conformance | released | groups | examples)
			nodejs_prepare
			options=(bindings=enabled)
			;;
		python | go | interop | soak) options=(bindings=enabled) ;;
		esac
	done
	configure_build "${options[@]}"
	compile_tests build "$@"
}
