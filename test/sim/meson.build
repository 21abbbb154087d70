# The core alone, on a simulated network and clock: see sim.h.
sim_sources = []
scene_sources = []
chaos_sources = []
foreach name : run_command(list_tests, '', '.c', check: true).stdout().split()
  prefix = name.split('_')[0]
  if prefix == 'scene'
    scene_sources += name + '.c'
  elif prefix in ['chaos', 'calm', 'storm']
    chaos_sources += name + '.c'
  elif prefix != 'test'
    sim_sources += name + '.c'
  endif
endforeach

# This build of the core checks its invariants, and the linker finds it before the library's.
sim_lib = static_library('sim', sim_sources, '../../cli/run/min_hold.c', redlock_core_sources,
  c_args: ['-DRLK_CHECK_INVARIANTS', '-UNDEBUG'],
  dependencies: [redlock_core_dep, check_dep])
sim_dep = declare_dependency(link_with: sim_lib, dependencies: [redlock_core_dep, check_dep])

# Scripted situations: see scene.h.
test_sim_scenes = executable('test_sim_scenes', scene_sources, dependencies: sim_dep,
  override_options: unoptimized)
test('scenes', test_sim_scenes,
  suite: 'sim',
  env: patient,
  timeout: 180)

# Random schedules: see chaos.c.
test_sim_chaos = executable('test_sim_chaos', chaos_sources, dependencies: sim_dep)
test('chaos', test_sim_chaos,
  suite: 'sim',
  timeout: 180)
test('calm', test_sim_chaos,
  args: '--calm',
  suite: 'sim',
  timeout: 180)
test('storms', test_sim_chaos,
  args: '--storms',
  suite: 'sim',
  timeout: 180)
test('neighbors', test_sim_chaos,
  args: '--neighbors',
  suite: 'sim',
  timeout: 180)
test('groups', test_sim_chaos,
  args: '--groups',
  suite: 'sim',
  timeout: 180)

# This is not a scene, because mutants run the scenes without invariants: see mutant_builder.py.
test('broken invariants', executable('test_sim_invariants', 'test_invariants.c',
    dependencies: sim_dep, override_options: unoptimized),
  suite: 'sim',
  env: patient)

# Valgrind does not follow exec(), so env keeps `--setup valgrind` from checking Python itself.
# The test of shrinking compiles mutants, which is too slow for the suite sim.
# In a cross build, Meson sets MESON_EXE_WRAPPER only if a built program is among the arguments.
foreach name : run_command(list_tests, 'test_', '.py', check: true).stdout().split()
  suite = name == 'shrinking' ? 'soak' : 'sim'
  test(suite + ' ' + name, find_program('env'),
    args: [pytest.full_path(), files('test_' + name + '.py'), '--ignore', test_sim_chaos],
    suite: suite,
    env: pytest_env,
    depends: [test_sim_chaos, test_sim_scenes, redlock_lib.get_shared_lib()],
    timeout: 180)
endforeach
