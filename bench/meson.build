# One contender at work; bench.py starts the nodes, and makes tables. Its test times nothing.
redlock_bench = executable(
	'redlock-bench',
	'c/alarm.c',
	'c/background_locks.c',
	'c/baseline_cycles.c',
	'c/baseline_io.c',
	'c/baseline_setup.c',
	'c/blocking_cycles.c',
	'c/child_process.c',
	'c/contend.c',
	'c/contend_accounts.c',
	'c/contend_library.c',
	'c/contend_polling.c',
	'c/contend_waiters.c',
	'c/driver_protocol.c',
	'c/epoll_delay.c',
	'c/histogram.c',
	'c/hold_with_waiters.c',
	'c/library_cycles.c',
	'c/library_session.c',
	'c/lock_kind.c',
	'c/main.c',
	'c/probe_nodes.c',
	'c/timed_run.c',
	# The baseline client reads URLs with the library's parser.
	link_with: redlock_common,
	c_args: c_args_warn + ['-D_GNU_SOURCE'],
	dependencies: [redlock_dep, uv_dep, dependency('threads')],
	export_dynamic: true,
)

delay_relay = executable('delay-relay', 'c/delay_relay.c', c_args: c_args_warn + ['-D_GNU_SOURCE'])

# Without the patch level of OpenSSL, which each security update changes: a plain cycle runs none of
# its code.
bench_tls = 'none'
if have_tls
	bench_tls = 'OpenSSL @0@.@1@'.format(openssl_dep.version().split('.')[0],
		openssl_dep.version().split('.')[1])
endif

# On what, beside the sources, the number of instructions depends.
configure_file(
	input: 'build_info.json.in',
	output: 'build_info.json',
	configuration: {
		'COMPILER': cc.get_id() + ' ' + cc.version(),
		'MACHINE': host_machine.cpu_family(),
		'BUILDTYPE': get_option('buildtype'),
		'SANITIZERS': get_option('b_sanitize'),
		'HIREDIS': hiredis_dep.version(),
		'LIBUV': uv_dep.version(),
		'TLS': bench_tls,
	},
)

if have_tests
	foreach name : run_command(list_tests, 'test_', '.py', check: true).stdout().split()
		test(
			'bench ' + name,
			pytest,
			args: files('test_' + name + '.py'),
			env: pytest_env,
			depends: [redlock_bench, delay_relay, get_variable('chaos_proxy', []),
				get_variable('redlock_tool', []), get_variable('shards', [])],
			suite: 'bench',
			timeout: 600,
		)
	endforeach
endif
