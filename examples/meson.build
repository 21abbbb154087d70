# The example programs. Like any other program, they see only the public headers.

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

example_server = executable(
	'server',
	'server.c',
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

shards = executable(
	'shards',
	'shards.c',
	c_args: c_args_warn,
	dependencies: redlock_dep,
)

example_programs = [oversell, async, example_server, epoll, many, threads, service, shards]
if sqlite_dep.found()
	example_programs += executable(
		'transfer',
		'transfer.c',
		c_args: c_args_warn,
		dependencies: [redlock_dep, sqlite_dep],
	)
endif
if have_cpp
	example_programs += executable(
		'nightly',
		'nightly.cpp',
		dependencies: redlock_dep,
		override_options: ['cpp_std=c++11'],
	)
endif
