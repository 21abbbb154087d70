# Examples to copy from. They see the public headers only, as any other program does.

oversell = executable(
	'oversell',
	'oversell.c',
	c_args: c_args_warn,
	dependencies: [redlock_dep, hiredis_dep],
)

async = executable(
	'async',
	'async.c',
	c_args: c_args_warn,
	dependencies: [redlock_dep, uv_dep],
)

epoll = executable(
	'epoll',
	'epoll.c',
	c_args: c_args_warn,
	dependencies: [redlock_dep, uv_dep],
)

many = executable(
	'many',
	'many.c',
	c_args: c_args_warn,
	dependencies: redlock_dep,
)

threads = executable(
	'threads',
	'threads.c',
	c_args: c_args_warn + ['-D_GNU_SOURCE'],
	dependencies: [redlock_dep, threads_dep],
)

service = executable(
	'service',
	'service.c',
	c_args: c_args_warn + ['-D_GNU_SOURCE'],
	dependencies: [redlock_dep, threads_dep],
)

examples_needed = [oversell, async, epoll, many, threads, service]
examples_tested = {
	'programs': '23150',
	'async': '23550',
	'handover': '23450',
	'alone': '23650',
	'service': '23750',
	'settings': '23800',
	'kubernetes': '23700',
}
if have_cpp
	examples_needed += executable(
		'nightly',
		'nightly.cpp',
		dependencies: redlock_dep,
		override_options: ['cpp_std=c++11'],
	)
endif

# The tool is built before this folder; the servers are looked for by the tool itself.
have_server = find_program('redis-server', 'valkey-server', required: false).found()

if have_cli and have_server
	examples_needed += redlock_tool
	foreach name, port : examples_tested
		test(
			'example ' + name,
			find_program('../test/examples/test_' + name + '.sh'),
			args: [meson.project_build_root(), port],
			depends: examples_needed,
			suite: 'examples',
			timeout: 30,
		)
	endforeach

	if find_program('bash', required: false).found()
		test(
			'demo, short',
			find_program('../test/examples/test_demo.sh'),
			args: [meson.project_build_root(), '23300'],
			depends: examples_needed,
			suite: 'examples',
			is_parallel: false,
		)
	endif
endif

test(
	'example kubernetes, types',
	find_program('../test/examples/test_kubernetes_types.sh'),
	suite: 'examples',
	# Building the types for the first time takes minutes.
	timeout: 90,
)
