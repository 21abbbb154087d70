# The quorum on five nodes. The tests use the containers of docker-compose.yml only if
# REDLOCK_TEST_CLUSTER is set, as ./dev test does. They share those, so flock makes them take turns.
flock = find_program('flock')

cluster_fixture = static_library('cluster_fixture', 'fixture.c', 'clock.c',
  dependencies: live_support_dep,
  override_options: unoptimized)

# Redlock itself comes first, so that the output begins with it. A test's timeout includes the wait
# for its turn.
foreach name, priority : {'quorum': 7, 'lease': 6, 'waiting': 5, 'guard': 4, 'fencing': 3}
  program = executable('test_' + name, 'test_' + name + '.c',
    link_with: cluster_fixture,
    dependencies: [live_support_dep, cc.find_library('dl', required: false)],
    override_options: unoptimized)
  test('cluster ' + name, flock, suite: 'cluster', timeout: 300, priority: priority,
    args: [meson.current_build_dir(), program],
    depends: program)
endforeach

if is_variable('chaos_client')
  foreach name : run_command(list_tests, 'test_', '.py', check: true).stdout().split()
    test('cluster ' + name, flock, suite: ['cluster', 'containers'], timeout: 300, priority: 2,
      args: [meson.current_build_dir(), pytest.full_path(), '-qs', files('test_' + name + '.py')],
      env: pytest_env,
      depends: chaos_client)
  endforeach
endif
