# The programs of examples/ on real servers. go/meson.build runs those in Go.
foreach name : run_command(list_tests, 'test_', '.py', check: true).stdout().split()
  # Without SQLite, these are left out instead of skipped, so that a run that names them fails.
  if name.startswith('bank') and not sqlite_dep.found()
    continue
  endif
  if (have_cli and have_server) or name == 'kubernetes_types'
    test('examples ' + name, pytest, suite: 'examples', args: files('test_' + name + '.py'),
      env: pytest_env,
      depends: example_programs + (have_cli ? [redlock_tool] : []) + nodejs_package,
      is_parallel: name not in ['demo', 'bad_day', 'bank_faults'],
      # Building the types for the first time takes minutes, and so do the samples' own TTLs.
      timeout: name in ['kubernetes_types', 'bad_day', 'bank_faults'] ? 90 : 30)
  endif
endforeach
