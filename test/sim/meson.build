# The core alone, on a simulated network and clock: see sim.h.
sim_sources = files(
  'client.c', 'connection.c', 'deliver.c', 'job.c', 'judge.c', 'judge_change.c', 'judge_job.c',
  'judge_nodes.c', 'judge_outage.c', 'judge_replies.c', 'judge_rules.c', 'message.c', 'peek.c',
  'permit.c', 'server.c', 'server_history.c', 'server_lifecycle.c', 'server_native.c',
  'server_queue.c', 'server_restart_guard.c', 'server_set.c', 'server_several.c', 'server_shared.c',
  'set_nodes.c', 'subscriber.c', 'user.c', 'world.c',
  'group.c', 'witness.c', 'route.c', 'judge_groups.c', 'judge_guard.c', 'judge_votes.c', 'contest.c',
)
# This build of steps.c checks its invariants, and the linker finds it before the library's.
sim_lib = static_library('sim', sim_sources, '../../cli/run/min_hold.c', '../../lib/core/steps.c',
  c_args: ['-DRLK_CHECK_INVARIANTS', '-UNDEBUG'],
  dependencies: [redlock_core_dep, check_dep])
sim_dep = declare_dependency(link_with: sim_lib, dependencies: [redlock_core_dep, check_dep])

# What is to happen, in the words of the test.
scene_sources = files(
  'scene.c', 'scene_clock.c', 'scene_early.c', 'scene_fence.c', 'scene_free_and_close.c',
  'scene_guard.c', 'scene_handoff.c', 'scene_hold.c', 'scene_job.c', 'scene_late.c',
  'scene_lists.c', 'scene_local_queue.c', 'scene_loss.c', 'scene_node.c', 'scene_node_queue.c',
  'scene_node_queue_faults.c', 'scene_peek.c', 'scene_pending_release.c', 'scene_permit.c',
  'scene_reconnect.c', 'scene_removed_nodes.c', 'scene_repair.c', 'scene_replies.c',
  'scene_several.c', 'scene_shared.c', 'scene_token.c', 'scene_vote.c', 'scene_wait.c',
  'scene_group.c', 'scene_group_lists.c', 'scene_group_wait.c', 'scene_witnesses.c',
  'scene_minority.c', 'scene_record.c',
)
test_sim_scenes = executable('test_sim_scenes', scene_sources, dependencies: sim_dep,
  override_options: unoptimized)
test('scenes', test_sim_scenes,
  suite: 'sim',
  env: patient,
  timeout: 60)

# Whatever happens: see chaos.c.
chaos_sources = files(
  'calm.c', 'calm_judge.c', 'calm_worker.c', 'chaos.c', 'chaos_deleted.c', 'chaos_faults.c',
  'chaos_foreign.c', 'chaos_jobs.c', 'chaos_lists.c', 'chaos_marks.c', 'chaos_memory.c',
  'chaos_minority.c', 'chaos_play.c', 'chaos_recovery.c', 'chaos_rival.c', 'chaos_setup.c',
  'chaos_shrink.c', 'chaos_users.c', 'chaos_workers.c',
  'chaos_failovers.c', 'chaos_groups.c', 'chaos_permits.c', 'calm_burst.c', 'calm_turns.c',
  'chaos_operator.c',
  'calm_crowd.c', 'storm.c',
)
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
test('groups', test_sim_chaos,
  args: '--groups',
  suite: 'sim',
  timeout: 180)

# Each assumption is needed: without it, the judge finds that a lease is not exclusive.
check_lifted = find_program('check_lifted.sh')
foreach assumption, args : {
  'clocks': ['with its key on', '--seeds', '50'],
  'data': ['promised .* to another', '--seeds', '100'],
  'addresses': ['a server that was replaced', '--seeds', '1000'],
  'agreement': ['both hold', '--seeds', '400'],
  'witnesses': ['both hold|continues a term', '--seeds', '1000', '--groups'],
}
  test('lifted ' + assumption, check_lifted, args: [test_sim_chaos, args, '--lift', assumption],
    suite: 'sim',
    timeout: 180)
endforeach

# This is not a scene, because mutants run the scenes without invariants: see mutant_builder.py.
test('broken invariants', executable('test_sim_invariants', 'test_invariants.c',
    dependencies: sim_dep, override_options: unoptimized),
  suite: 'sim',
  env: patient)
check_invariants = find_program('check_invariants.sh')
test('invariants in the simulator', check_invariants, suite: 'sim',
  args: ['on', test_sim_scenes, test_sim_chaos])
if get_option('b_ndebug') == 'false'
  test('invariants in the library', check_invariants, suite: 'sim',
    args: [get_option('b_sanitize') == 'none' ? 'off' : 'on', redlock_lib.get_shared_lib(),
      redlock_lib.get_static_lib()])
endif

# What the shrinker makes of the failures of a broken core. It compiles mutants, which is too slow for
# the suite sim.
test('shrinking', python, args: [files('check_shrink.py'), meson.project_build_root()],
  depends: [test_sim_chaos, test_sim_scenes],
  suite: 'soak')
