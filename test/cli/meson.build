# The command as its users run it: the built program, servers, shells and terminals. The programs in C
# alone look inside.
if not have_cli
  subdir_done()
endif

foreach theme : run_command(list_tests, 'test_', '.c', check: true).stdout().split()
  test('cli ' + theme,
    executable('test_cli_' + theme, 'test_' + theme + '.c',
      link_with: cli_parts,
      include_directories: include_directories('../../cli', '../../lib', '../support'),
      c_args: ['-D_GNU_SOURCE'],
      dependencies: [redlock_dep, uv_dep, check_dep],
      override_options: unoptimized),
    suite: 'cli')
endforeach

if have_cli and pytest.found()
  # Loaded into a server, which then has a wall clock of its own.
  wall_clock = shared_module('tool_wall_clock', files('../soak/wall_clock.c'), name_prefix: '')
  # Takes a lock as any program does, and tells its numbers.
  tool_client = executable('tool_client', 'client.c', dependencies: redlock_dep)
  elusive_job = executable('elusive_job', 'elusive_job.c', dependencies: dependency('threads'))
  mostly_waiting = ['cron', 'guardian', 'reload', 'wait_messages', 'run', 'once', 'once_outages',
    'early_votes', 'alarms', 'admit', 'stopping', 'wrappers', 'survivors']
  # Those that take longest come first.
  foreach theme : ['cron', 'guardian', 'reload', 'wait_messages', 'run', 'once', 'once_outages',
      'early_votes', 'alarms', 'status_warnings', 'credentials', 'admit', 'other_types',
      'sentinel_and_shards', 'stopping', 'wrappers', 'survivors', 'switch',
      'lock', 'mismatch', 'cluster', 'restart_guard', 'usage', 'settings', 'terminal', 'tls',
      'run_without_command', 'status', 'status_output', 'two_lists', 'recipes', 'three_voters',
      'single_child']
    test('cli ' + theme, pytest,
      args: ['--tb=short', '-rfEs', '-p', 'no:cacheprovider', files('test_' + theme + '.py')],
      env: {'REDLOCK_TOOL': redlock_tool.full_path(), 'WALL_CLOCK': wall_clock.full_path(),
        'REDLOCK_CLIENT': tool_client.full_path(), 'ELUSIVE_JOB': elusive_job.full_path(),
        'REDLOCK_HAS_TLS': have_tls and openssl.found() ? 'yes' : '',
        'PYTHONPATH': root / 'test/support', 'COLUMNS': '200'},
      depends: [redlock_tool, tool_client, elusive_job, wall_clock],
      suite: 'cli',
      priority: mostly_waiting.contains(theme) ? 1 : 0, # See ../live.
      timeout: 60)
  endforeach
  # It builds earlier releases first, so it has a suite of its own.
  test('beside the earlier releases', find_program('../../tools/test/with_releases.sh'),
    args: [meson.project_build_root(), pytest.full_path(), '--tb=short', '-rfEs',
      '-p', 'no:cacheprovider', files('test_released.py')],
    env: {'REDLOCK_TOOL': redlock_tool.full_path(), 'PYTHONPATH': root / 'test/support'},
    depends: [redlock_tool] + nodejs_package,
    suite: 'released',
    timeout: 90)
elif have_cli
  test('cli (install python3-pytest first)', find_program('sh'), suite: 'cli',
    args: ['-c', 'echo "pytest is missing: install python3-pytest"; exit 77'])
endif
