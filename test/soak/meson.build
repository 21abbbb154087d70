# Client processes on real servers, while everything is hurt; a judge outside the library: soak.py.
chaos_client_sources = files('client.c', 'fenced_store.c', 'journal.c', 'worker.c')
chaos_client = executable('chaos_client', chaos_client_sources,
  c_args: ['-D_GNU_SOURCE'],
  dependencies: [redlock_dep, uv_dep])

# The same, where one vote less than a quorum wins: a broken round.h comes before the library's, in the
# file that counts votes.
chaos_round = custom_target('round.h',
  input: ['../sim/mutants/QUORUM_LESS_ONE.patch', '../../lib/core/round.h'],
  output: 'round.h',
  command: [find_program('patch'), '-o', '@OUTPUT@', '@INPUT1@', '@INPUT0@'])
chaos_client_mutant = executable('chaos_client_mutant',
  chaos_client_sources, chaos_round, files('../../lib/core/votes.c'),
  c_args: ['-D_GNU_SOURCE', '-include', meson.current_build_dir() / 'round.h'],
  include_directories: include_directories('../../lib/core'),
  dependencies: redlock_core_dep)

chaos_proxy = executable('chaos_proxy', 'proxy.c', c_args: ['-D_GNU_SOURCE'],
  dependencies: live_support_dep)
chaos_clock = shared_module('chaos_wall_clock', 'wall_clock.c', name_prefix: '')

chaos_programs = [chaos_client, chaos_client_mutant, chaos_proxy, chaos_clock]
if have_go
  chaos_programs += custom_target(
    'chaos client in Go',
    output: 'chaos_client_go',
    depfile: 'chaos_client_go.d',
    command: [go_build, 'program', meson.current_source_dir() / 'go', '@OUTPUT@', '@DEPFILE@'],
  )
endif

have_setpriv = find_program('setpriv', required: false).found()
foreach name : run_command(list_tests, 'test_', '.py', check: true).stdout().split()
  starts_servers = name != 'judge'
  if have_setpriv or not starts_servers
    test('soak ' + name, pytest, suite: 'soak', args: files('test_' + name + '.py'),
      env: pytest_env, is_parallel: not starts_servers, timeout: 120,
      depends: [chaos_programs, nodejs_package, get_variable('redlock_tool', [])])
  endif
endforeach

foreach name : run_command(list_tests, 'test_', '.c', check: true).stdout().split()
  test('soak ' + name,
    executable('test_soak_' + name, 'test_' + name + '.c',
      dependencies: live_support_dep,
      override_options: unoptimized),
    suite: 'soak', is_parallel: false, timeout: 120)
endforeach
