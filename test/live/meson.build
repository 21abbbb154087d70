# The library through its public header, against servers that the tests start themselves.
live_rig = static_library('live_rig', 'cases.c', 'queue.c', 'main.c', 'process.c', 'rig.c',
  dependencies: live_support_dep,
  override_options: unoptimized)

# What the driver tells the core of calls is looked at on its way, in a program that has the library
# in it.
ear_dep = declare_dependency(
  link_whole: [redlock_lib.get_static_lib(), static_library('live_ear', 'subscribe_spy.c',
    include_directories: redlock_lib_inc,
    dependencies: live_support_dep,
    override_options: unoptimized)],
  link_args: ['-Wl,--wrap=rlk_node_notified', '-Wl,--wrap=rlk_node_subscribed',
    '-Wl,--wrap=rlk_node_unsubscribed'],
  include_directories: [redlock_lib_inc, include_directories('.')],
  dependencies: redlock_deps)

# A real server, and a simulated node to which the same happens.
twin_dep = declare_dependency(
  link_with: static_library('live_twin', 'twin.c', 'twin_keys.c', 'twin_play.c',
    'twin_scripts.c',
    dependencies: [sim_dep, live_support_dep],
    override_options: unoptimized),
  dependencies: [sim_dep, live_support_dep])

# Those that depend on what kind of server it is, and on its version.
by_server = ['acl', 'commands_vs_sim', 'data_loss_signs', 'durable_servers', 'early_votes',
  'history_vs_sim', 'login', 'queue_acl', 'restart_guard_vs_sim', 'shared', 'term_vs_sim',
  'without_scripts', 'without_scripts_handover']

# What the random drivers of the two APIs share.
seeds_dep = declare_dependency(
  link_with: static_library('live_seeds', 'seeds.c', 'random_world.c',
    dependencies: live_support_dep,
    override_options: unoptimized),
  dependencies: live_support_dep)

needs = {
  'random_calls': {'dependencies': seeds_dep},
  'mutex_random': {'dependencies': seeds_dep},
  'restart_guard_vs_sim': {'dependencies': twin_dep},
  'history_vs_sim': {'dependencies': twin_dep},
  'term_vs_sim': {'dependencies': twin_dep},
  'subscribe': {'dependencies': [ear_dep, live_support_dep]},
  # It also calls the private functions that the bindings use.
  'permit_handle': {'dependencies': [redlock_deps, live_support_dep],
    'link_whole': redlock_lib.get_static_lib(), 'include_directories': redlock_lib_inc},
  # Its getaddrinfo() stands in front of libc's.
  'resolve': {'dependencies': [live_support_dep, cc.find_library('dl', required: false)]},
  'acl': {'dependencies': live_support_dep,
    'c_args': '-DOPERATIONS_MD="@0@"'.format(root / 'docs/operations.md')},
  'commands_vs_sim': {'dependencies': twin_dep},
  'data_loss_signs': {'dependencies': live_support_dep, 'include_directories': redlock_lib_inc,
    'objects': redlock_lib.get_shared_lib().extract_objects('redis/script.c'),
    'c_args': '-DOPERATIONS_MD="@0@"'.format(root / 'docs/operations.md')},
}

foreach theme : run_command(list_tests, 'test_', '.c', check: true).stdout().split()
  test('live ' + theme,
    executable('test_live_' + theme, 'test_' + theme + '.c',
      link_with: live_rig,
      override_options: unoptimized,
      kwargs: needs.get(theme, {'dependencies': live_support_dep})),
    suite: by_server.contains(theme) ? ['live', 'servers'] : 'live',
    # These mostly wait, so they start beside the tests that keep the processors busy.
    priority: ['groups', 'idle_connections', 'mismatch'].contains(theme) ? 1 : 0,
    # As in lib/meson.build: what a test finds in memory is not to be of hiredis's first calls.
    env: ['LD_BIND_NOW=1'])
endforeach

if have_cpp
  foreach theme : run_command(list_tests, 'test_', '.cpp', check: true).stdout().split()
    std = theme == 'hpp_guards' ? 'c++17' : 'c++11'
    test('live ' + theme,
      executable('test_live_' + theme, 'test_' + theme + '.cpp',
        link_with: live_rig,
        dependencies: live_support_dep,
        override_options: unoptimized + ['cpp_std=' + std]),
      suite: 'live')
  endforeach
endif
