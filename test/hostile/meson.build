# Hostile servers: the client among fakes that are bad on cue, and real ones.
hostile_fakes = static_library('hostile_fakes', 'fixture.c', 'fake_server.c', 'scenario.c',
  include_directories: include_directories('../live'),
  dependencies: live_support_dep,
  override_options: unoptimized)

# Those that listen look at what the driver tells the core, in a program that has the library in it.
listening = ['notifications', 'subscribe']

foreach theme : run_command(list_tests, 'test_', '.c', check: true).stdout().split()
  test('hostile ' + theme,
    executable('test_hostile_' + theme, 'test_' + theme + '.c',
      include_directories: include_directories('../live'),
      link_with: [hostile_fakes, live_rig],
      dependencies: listening.contains(theme) ? [ear_dep, live_support_dep] : live_support_dep,
      override_options: unoptimized),
    suite: 'hostile')
endforeach
