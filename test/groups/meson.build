# Slow tests on real Sentinel groups and Clusters. Each test_*.py is one test: after adding a file,
# run `meson setup --reconfigure build`.
group_files = run_command('find', meson.current_source_dir(), '-name', 'test_*.py',
  '-printf', '%f\n', check: true).stdout().split()

# test_languages.py uses the drivers of the conformance suite.
group_drivers = get_variable('conformance_languages', {})
group_targets = [redlock_tool, redlock_lib]
foreach language, targets : group_drivers
  group_targets += [conformance_c, targets]
endforeach

foreach file : group_files
  runner = pytest
  runner_args = []
  if file == 'test_upgrade.py'
    runner = find_program('../../tools/test/with_releases.sh')
    runner_args = [meson.project_build_root(), pytest.full_path()]
  endif
  test('groups ' + file.substring(5, -3), runner,
    args: runner_args + ['--tb=short', '-rfEs', '-p', 'no:cacheprovider', files(file)],
    env: {'REDLOCK_BUILD': meson.project_build_root(), 'PYTHONDONTWRITEBYTECODE': '1',
      'REDLOCK_LANGUAGES': ' '.join(group_drivers.keys()),
      'REDLOCK_HAS_TLS': have_tls and openssl.found() ? 'yes' : '', 'COLUMNS': '200'},
    depends: group_targets,
    suite: 'groups',
    timeout: 300)
endforeach
