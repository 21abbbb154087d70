# One part of lib/ each, without I/O.
foreach part : ['cluster', 'error', 'history', 'idna', 'identity', 'inbox', 'lists', 'mismatch', 'nodes_read', 'options', 'places', 'pure', 'quote', 'reply', 'rights', 'settings', 'slots', 'two_lists', 'url', 'wire']
  test('unit ' + part,
    executable('test_unit_' + part, 'test_' + part + '.c',
      include_directories: include_directories('../support'),
      dependencies: [redlock_core_dep, check_dep]),
    suite: 'unit', timeout: 60)
endforeach
