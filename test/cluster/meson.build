# The quorum on five nodes. The tests use the containers of docker-compose.yml only if
# REDLOCK_TEST_CLUSTER is set, as ./dev test does. They share those, so flock makes them take turns.
flock = find_program('flock')

test_quorum = executable('test_quorum', 'test_quorum.c', 'fixture.c',
  dependencies: live_support_dep,
  override_options: unoptimized)
test('cluster quorum', flock, suite: 'cluster', timeout: 90, priority: 3,
  args: [meson.current_build_dir(), test_quorum],
  depends: test_quorum)

if is_variable('chaos_client')
  foreach name : run_command(list_tests, 'test_', '.py', check: true).stdout().split()
    test('cluster ' + name, flock, suite: ['cluster', 'containers'], timeout: 90, priority: 2,
      args: [meson.current_build_dir(), pytest.full_path(), '-qs', files('test_' + name + '.py')],
      env: pytest_env,
      depends: chaos_client)
  endforeach
endif
