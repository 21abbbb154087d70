# The programs of examples/ on real servers. go/meson.build runs those in Go.
foreach name : run_command(list_tests, 'test_', '.py', check: true).stdout().split()
  if (have_cli and have_server) or name == 'kubernetes_types'
    test('examples ' + name, pytest, suite: 'examples', args: files('test_' + name + '.py'),
      env: pytest_env,
      depends: example_programs + (have_cli ? [redlock_tool] : []),
      is_parallel: name != 'demo',
      # Building the types for the first time takes minutes.
      timeout: name == 'kubernetes_types' ? 90 : 30)
  endif
endforeach
