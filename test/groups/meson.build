# Slow tests on real Sentinel groups and Clusters.

# test_languages.py uses the drivers of the conformance suite.
group_drivers = get_variable('conformance_languages', {})
group_targets = [redlock_tool, redlock_lib]
foreach language, targets : group_drivers
  group_targets += [conformance_c, targets]
endforeach

foreach name : run_command(list_tests, 'test_', '.py', check: true).stdout().split()
  test('groups ' + name, pytest, suite: 'groups', args: files('test_' + name + '.py'),
    env: pytest_env,
    depends: group_targets,
    timeout: 300)
endforeach
