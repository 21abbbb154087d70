# One part of lib/ each, without I/O.
foreach part : run_command(list_tests, 'test_', '.c', check: true).stdout().split()
  test('unit ' + part,
    executable('test_unit_' + part, 'test_' + part + '.c',
      include_directories: include_directories('../support'),
      dependencies: [redlock_core_dep, check_dep]),
    suite: 'unit', timeout: 60,
    priority: -1) # They use the processors while the last tests of other suites wait.
endforeach
