help_pages = custom_target('help_pages.c',
  input: help_files,
  output: 'help_pages.c',
  command: [python, files('embed_help.py'), '@INPUT@'],
  capture: true)

cli_c_args = ['-D_GNU_SOURCE'] + c_args_warn
# Everything but main.c, so that tests can link it.
cli_parts = static_library('cli_parts',
  'admit.c', 'list.c', 'lock.c', 'revoke.c',
  'args/args.c', 'args/nodes.c', 'args/options.c', 'args/settings.c',
  'cluster/cluster.c', 'cluster/servers.c',
  'common/clients.c', 'common/explain.c', 'common/inspection.c', 'common/locks.c',
  'common/majority.c', 'common/outcome.c', 'common/progress.c', 'common/session.c',
  'common/signals.c',
  'guardian/child.c', 'guardian/control.c', 'guardian/guardian.c', 'guardian/job.c',
  'guardian/lifeline.c', 'guardian/members.c', 'guardian/orphans.c', 'guardian/process.c',
  'guardian/terminal.c',
  'output/json.c', 'output/output.c',
  'run/deadlines.c', 'run/metrics.c', 'run/min_hold.c', 'run/once.c',
  'run/reload.c', 'run/run.c',
  'status/groups.c', 'status/holder.c', 'status/status.c', 'status/warnings.c',
  link_with: redlock_common,
  c_args: cli_c_args,
  override_options: gnu11,
  dependencies: [redlock_dep, uv_dep])

redlock_tool = executable('redlock', 'main.c', help_pages,
  c_args: cli_c_args,
  override_options: gnu11,
  link_with: cli_parts,
  dependencies: [redlock_dep, uv_dep],
  install_rpath: tool_rpath,
  install: true)

install_data('completion/redlock.bash', rename: 'redlock',
  install_dir: get_option('datadir') / 'bash-completion' / 'completions')
install_data('completion/_redlock',
  install_dir: get_option('datadir') / 'zsh' / 'site-functions')
install_data('completion/redlock.fish',
  install_dir: get_option('datadir') / 'fish' / 'vendor_completions.d')
