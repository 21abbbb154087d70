# The library as other projects get it. The tests in debian/ need the Debian packages, so
# `./dev package` runs those.
foreach name : run_command(list_tests, 'test_', '.py', check: true).stdout().split()
  # The wrap file pins a commit, which has to be built from the git history first.
  suite = name == 'wrap' ? 'released' : 'install'
  test(suite + ' ' + name, pytest, suite: suite, args: files('test_' + name + '.py'),
    env: pytest_env, priority: 2, timeout: name == 'wrap' ? 180 : 30,
    depends: have_cli ? redlock_tool : redlock_lib.get_shared_lib())
endforeach
