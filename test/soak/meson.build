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

# What is planted has to be noticed; else a clean run says nothing. `./dev soak` runs longer.
chaos_runs = {
  'clean': ['20s'],
  'other languages': ['20s', '--with', 'go,node,python'],
  'overstayed lease': ['12s', '--plant', 'overstay'],
  'mutant of the library': ['60s', '--plant', 'QUORUM_LESS_ONE'],
}
test('soak judge', python, suite: 'soak', args: files('check_judge.py'))
if find_program('setpriv', required: false).found()
  test('soak faults', python, suite: 'soak', is_parallel: false,
    args: [files('check_faults.py'), meson.project_build_root()],
    depends: chaos_programs)
  foreach name, arguments : chaos_runs
    test('soak ' + name, python, suite: 'soak', is_parallel: false,
      args: [files('soak.py')] + arguments + ['--seed', '1', '--build', meson.project_build_root(),
        '--out', meson.project_build_root() / 'soak/test-' + arguments[-1]],
      depends: chaos_programs + nodejs_package)
  endforeach
  # From three servers to five others; and without the step between, which must not go well.
  if have_cli
    foreach name, arguments : {'migration': [], 'migration in one step': ['--plant']}
      test('soak ' + name, python, suite: 'soak', is_parallel: false,
        args: [files('check_migration.py'), meson.project_build_root()] + arguments,
        env: python_env,
        depends: [chaos_client, redlock_tool, redlock_lib])
    endforeach
  endif
endif
