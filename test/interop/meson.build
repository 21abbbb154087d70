# Other libraries compete with libredlock for the same lock. The first build of the Go program takes a
# minute on two cores.
foreach name : run_command(list_tests, 'test_', '.py', check: true).stdout().split()
  test('interop ' + name, pytest, suite: 'interop', args: files('test_' + name + '.py'),
    env: pytest_env, is_parallel: false, timeout: 210,
    depends: [get_variable('chaos_client', []), get_variable('redlock_tool', []), nodejs_package])
endforeach
