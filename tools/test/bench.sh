# shellcheck shell=bash
# tools/test/bench.sh - ./dev bench: build what a measurement needs, then run it. Sourced by ./dev.

# The package for Node.js, and a library to compare it with. Where they cannot be had, tables lack them.
bench_nodejs()
{
	local wanted=()
	[ -e /usr/share/nodejs/redis ] || wanted=(node-redis)
	nodejs_prepare && install_packages "${wanted[@]}" && configure_build bindings=enabled &&
		compile build nodejs/redlock.wasm nodejs/package.json
}

# The package is only unpacked, because installing it would start a service. Its client needs Go.
bench_etcd()
{
	if have go; then
		have etcd || (unpack_packages etcd-server) || warn "there is no package for etcd"
	fi
}

# bench_prepare ARG... - the arguments of the benchmark.
bench_prepare()
{
	local wanted=() targets=(bench/redlock-bench)
	if wants report "$@" || [[ " $* " = *" --condition"* || " $* " = *" steps "* ]]; then
		targets+=(test/soak/chaos_proxy)
	fi
	if wants report "$@" || wants contend "$@" || wants peers "$@"; then
		targets+=(bench/delay-relay)
	fi
	if wants shards "$@" || wants failover "$@" || wants traffic "$@" || wants resharding "$@"; then
		targets+=(examples/shards cli/redlock)
	fi
	build_targets "${targets[@]}"
	if wants report "$@" || [[ " $* " = *" --svg"* ]]; then
		have gnuplot || wanted+=(gnuplot-nox)
	fi
	if wants report "$@" || wants python "$@"; then
		mapfile -t -O ${#wanted[@]} wanted < <(
			missing_modules redis.lock=python3-redis gevent=python3-gevent eventlet=python3-eventlet
		)
	fi
	if wants report "$@" || wants tls "$@"; then
		mapfile -t -O ${#wanted[@]} wanted < <(missing_programs openssl=openssl valgrind=valgrind)
	fi
	install_packages "${wanted[@]}"
	if wants report "$@" || wants peers "$@"; then
		(bench_nodejs) || warn "there is no package for Node.js in build/nodejs"
		if ! wants --cluster "$@" && [[ " $* " != *" --nodes"* ]]; then
			bench_etcd
		fi
	fi
}

# A plain cycle is counted in the default build, and in one that differs from it only in having no TLS.
bench_instructions()
{
	local without_tls=build-no-tls
	build_targets bench/redlock-bench
	have valgrind || die "valgrind is not installed"
	configure $without_tls -Dtls=disabled -Dcli=disabled -Dtests=disabled -Dexamples=disabled \
		-Ddocs=disabled -Dman=disabled
	compile $without_tls bench/redlock-bench
	exec bench/instructions.py {build,$without_tls}/bench/redlock-bench bench/instructions.json "$@"
}

# A cluster that is running is measured as it is, even if some of its nodes are down.
bench_borrow_cluster()
{
	compose_needs_docker
	compose_take_turn
	compose_needs_ports
	if [ -z "$(compose_containers --filter status=running)" ]; then
		trap 'compose_give_back >&2' EXIT
		trap 'exit 130' INT
		trap 'exit 143' TERM
		compose_borrow
	fi
}

# Everything but the results goes to stderr, so that they can be redirected to a file. Relative paths in
# the arguments and the environment are the caller's.
bench_verb()
{
	local bench=(env -C "$caller_dir" "$PWD/bench/bench.py")
	[ $# -gt 0 ] || set -- summary
	if [ "$1" = instructions ]; then
		bench_instructions "${@:2}"
	fi
	if wants --help "$@" || wants -h "$@"; then
		exec "${bench[@]}" --help
	fi
	bench_prepare "$@" >&2
	if wants --cluster "$@"; then
		bench_borrow_cluster >&2
		"${bench[@]}" "$@"
	else
		exec "${bench[@]}" "$@"
	fi
}
