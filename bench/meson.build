# One contender at work; bench.py starts the nodes, and makes tables. Its test times nothing.
redlock_bench = executable(
	'redlock-bench',
	'c/contend.c',
	'c/contend_ours.c',
	'c/contend_polling.c',
	'c/floor_connect.c',
	'c/floor_conns.c',
	'c/floor_crowd.c',
	'c/harness.c',
	'c/histogram.c',
	'c/many.c',
	'c/one_lock.c',
	'c/ours_crowd.c',
	'c/ours_hand.c',
	'c/probe.c',
	'c/redlock_bench.c',
	'c/rivals.c',
	'c/run.c',
	'c/session.c',
	'c/settle.c',
	'c/stage.c',
	# The baseline client reads URLs with the library's parser.
	files('../lib/text/idna.c', '../lib/redis/url.c'),
	c_args: c_args_warn + ['-D_GNU_SOURCE'],
	dependencies: [redlock_dep, uv_dep],
	export_dynamic: true,
)

# Without the patch level of OpenSSL, which each security update changes: a plain cycle runs none of
# its code.
bench_tls = 'none'
if have_tls
	bench_tls = 'OpenSSL @0@.@1@'.format(openssl_dep.version().split('.')[0],
		openssl_dep.version().split('.')[1])
endif

# On what, beside the sources, the number of instructions depends.
configure_file(
	input: 'surroundings.json.in',
	output: 'surroundings.json',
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

# The proxy makes nodes far away.
if is_variable('chaos_proxy')
	test(
		'benchmarks run',
		python,
		args: [files('test_bench.py'), meson.project_build_root()],
		depends: [redlock_bench, chaos_proxy],
		suite: 'bench',
		timeout: 600,
	)
endif
