# Real servers, a bad network and a loop with deadlines, for the tests that use them.
live_support = static_library('live_support',
  'faulty_allocator.c', 'proxy_buffer.c', 'secret_scan.c', 'loop.c', 'ports.c', 'proxy.c', 'sandbox.c', 'servers.c',
  link_with: redlock_common,
  dependencies: [redlock_dep, uv_dep, hiredis_dep, check_dep, dependency('threads')],
  override_options: ['c_std=gnu11'])
live_support_dep = declare_dependency(link_with: live_support,
  include_directories: include_directories('.'),
  dependencies: [redlock_dep, uv_dep, hiredis_dep, check_dep, dependency('threads')])
