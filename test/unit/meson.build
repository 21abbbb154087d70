# One part of lib/ each, without I/O.
foreach part : ['acl', 'arithmetic', 'cluster', 'decode', 'encode', 'error', 'escape', 'fork_gate',
    'group_url',
    'history', 'identity', 'idna', 'inbox', 'inbox_slots', 'lists', 'mismatch_rules', 'node_slots',
    'nodes_read', 'options', 'server_text', 'settings', 'testimony', 'two_lists', 'url']
  test('unit ' + part,
    executable('test_unit_' + part, 'test_' + part + '.c',
      include_directories: include_directories('../support'),
      dependencies: [redlock_core_dep, check_dep]),
    suite: 'unit', timeout: 60,
    priority: -1) # They use the processors while the last tests of other suites wait.
endforeach
