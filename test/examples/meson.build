# The programs of examples/ on real servers. go/meson.build runs those in Go.

# Each script, and the first port of its servers.
example_tests = {
  'programs': '23150',
  'async': '23550',
  'handover': '23450',
  'build_commands': '23650',
  'systemd': '23750',
  'settings': '23800',
  'kubernetes': '23700',
}

if have_cli and have_server
  foreach name, port : example_tests
    test('example ' + name, find_program('test_' + name + '.sh'), suite: 'examples',
      args: [meson.project_build_root(), port],
      depends: example_programs + redlock_tool)
  endforeach
  test('example server', python, suite: 'examples', env: python_env,
    args: [files('test_server.py'), example_server])
  test('example shards', python, suite: 'examples', env: python_env,
    args: [files('test_shards.py'), shards])
  test('example transfer', python, suite: 'examples', env: python_env,
    args: [files('test_transfer.py'), meson.project_source_root(), redlock_lib.get_shared_lib()])
  if bash.found()
    test('demo, short', find_program('test_demo.sh'), suite: 'examples', is_parallel: false,
      args: [meson.project_build_root(), '23300'],
      depends: example_programs + redlock_tool)
  endif
endif

# Building the types for the first time takes minutes.
test('example kubernetes, types', find_program('test_kubernetes_types.sh'), suite: 'examples',
  timeout: 90)
