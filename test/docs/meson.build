# The documents: what they name exists, and the commands and programs that they show work.
tool_if_built = have_cli ? [redlock_tool] : []

test('references', python, suite: 'docs', args: [files('check_references.py'), root], env: python_env)
test('recipes', python, suite: 'docs', args: [files('check_recipes.py'), root])
test('messages', python, suite: 'docs', args: [files('check_messages.py'), root])
test('manual pages', python, suite: 'docs',
  args: [files('check_man.py'), root, have_man ? scdoc.full_path() : ''] + tool_if_built)
test('api reference', python, suite: 'docs',
  args: [root / 'tools/generate/api_reference.py', '--check', root / 'include/redlock',
    root / 'docs/api.md'])
test('documents', python, suite: 'docs', priority: 2,
  args: [files('check_docs.py')] + (have_bindings ? [] : ['--no-bindings']) + [root] + tool_if_built +
    ['--'] + cc.cmd_array() + cxx_args)
if have_cli
  test('shell examples', python, suite: 'docs', env: python_env,
    args: [files('check_shell_examples.py'), root, redlock_tool])
  test('first servers', python, suite: 'docs', env: python_env, timeout: 120,
    args: [files('check_first_servers.py'), root, redlock_tool])
  test('sql', python, suite: 'docs', env: python_env,
    args: [files('check_sql.py'), root, redlock_tool])
  test('server setup', python, suite: 'docs', env: python_env,
    args: [files('check_server_setup.py'), root, redlock_tool] + (have_tls ? ['tls'] : []))
  test('deployments', python, suite: 'docs', env: python_env,
    args: [files('check_deployments.py'), root, redlock_tool, meson.project_build_root() / 'nodejs'])
  test('protocol', python, suite: 'docs', args: [files('check_protocol.py'), root, redlock_tool])
endif
