# The library as other projects get it. The tests in debian/ need the Debian packages, so
# `./dev package` runs those.
foreach name : run_command(list_tests, 'test_', '.py', check: true).stdout().split()
  test('install ' + name, pytest, suite: 'install', args: files('test_' + name + '.py'),
    env: pytest_env, priority: 2,
    depends: have_cli ? redlock_tool : redlock_lib.get_shared_lib())
endforeach
