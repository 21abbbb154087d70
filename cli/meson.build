help_pages = custom_target('help_pages.c',
  input: help_files,
  output: 'help_pages.c',
  command: [find_program('python3'), files('embed_help.py'), '@INPUT@'],
  capture: true)

redlock_tool = executable('redlock',
  'admit.c', 'args.c', 'child.c', 'clients.c', 'clocks.c', 'cluster.c', 'credentials.c', 'exporter.c', 'fleet.c', 'follow.c', 'grip.c', 'guardian.c', 'help.c', 'hold.c', 'holder.c',
  'json.c', 'leftover.c', 'lists.c', 'lock.c', 'main.c', 'min_hold.c', 'mismatch.c', 'nodes.c', 'no_command.c', 'once.c', 'once_run.c', 'options.c', 'out.c', 'outcome.c', 'owner.c', 'process.c',
  'plan.c', 'purpose.c',
  'ready.c', 'reason.c', 'run.c',
  'server.c', 'session.c', 'settings.c', 'signals.c', 'status.c', 'step.c', 'survey.c', 'survivor.c', 'table.c', 'terminal.c', 'token.c',
  'values.c', 'waiting.c', 'ward.c', 'watch.c', 'warnings.c',
  help_pages, redlock_text_sources,
  c_args: ['-D_GNU_SOURCE'] + c_args_warn,
  dependencies: [redlock_dep, uv_dep],
  install_rpath: tool_rpath,
  install: true)

install_data('completion/redlock.bash', rename: 'redlock',
  install_dir: get_option('datadir') / 'bash-completion' / 'completions')
install_data('completion/_redlock',
  install_dir: get_option('datadir') / 'zsh' / 'site-functions')
install_data('completion/redlock.fish',
  install_dir: get_option('datadir') / 'fish' / 'vendor_completions.d')
