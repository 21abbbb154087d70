# Suites: guard (the house's own rules), unit and sim (no I/O), fuzz (the fuzzers' corpora), live
# (redis-server processes), node (hostile servers), tool (the command line), neighbours (other
# libraries on the same locks), chaos (all of it on real servers that are hurt), cluster (containers;
# skipped while they are not up).

python = find_program('python3')
nm = find_program('nm')
root = meson.project_source_root()
# check ends a test after four seconds, which a busy machine can take.
patient = ['CK_DEFAULT_TIMEOUT=120']
# For scripts that import from support/. Those that people or ./dev also run find it by themselves.
python_env = {'PYTHONPATH': root / 'test/support'}
cxx_args = have_cpp ? ['--'] + meson.get_compiler('cpp').cmd_array() : []

test('includes', python, args: [files('tree/check_includes.py'), root], suite: 'guard')
test('text', python, env: python_env, args: [files('tree/check_text.py'), root], suite: 'guard')
test('names', python, args: [files('docs/check_names.py'), root], suite: 'guard')
test('next steps', python, args: [files('tree/check_next_steps.py'), root], suite: 'guard')
test('patches', find_program('tree/check_patches.sh'), args: [root], suite: 'guard')
test('recipes', python, args: [files('docs/check_recipes.py'), root], suite: 'guard')
test('release', python, args: [files('tree/check_release.py'), root], suite: 'guard')
test('compose file', python, args: [files('docs/check_compose.py'), root], suite: 'guard')
test('tally', python, args: [files('tree/check_tally.py'), root / 'tools/test/tally.py'], suite: 'guard')
test('public header', find_program('tree/check_header.sh'), suite: 'guard',
  args: [root / 'include'] + cc.cmd_array() + cxx_args)
test('without assertions', find_program('tree/check_ndebug.sh'), suite: 'guard',
  args: [root] + cc.cmd_array())
test('other systems', find_program('tree/check_systems.sh'), suite: 'guard',
  args: [root] + cc.cmd_array())
test('dev on other systems', find_program('tree/check_dev.sh'), suite: 'guard', args: root)
test('exported symbols', python, suite: 'guard',
  args: [files('tree/check_symbols.py'), nm.full_path(), redlock_lib.get_shared_lib(),
    redlock_lib.get_static_lib(), redlock_map, root / 'include/redlock/redlock.h',
    root / 'include/redlock/blocking.h', root / 'include/redlock/completions.h',
    root / 'include/redlock/semaphore.h'])
test('abi', python, suite: 'guard',
  args: [files('tree/check_abi.py'), root, redlock_lib.get_shared_lib()])
test('manners', python, suite: 'guard',
  args: [files('tree/check_manners.py'), nm.full_path(), redlock_lib.get_static_lib()])
test('calls', python, suite: 'guard',
  args: [files('tree/check_calls.py'), nm.full_path(), redlock_lib.get_static_lib()])
test('manual pages', python, suite: 'guard',
  args: [files('docs/check_man.py'), root, have_man ? scdoc.full_path() : '']
    + (have_cli ? [redlock_tool] : []))
test('api reference', python, suite: 'guard',
  args: [root / 'docs/man/api_reference.py', '--check', root / 'include/redlock', root / 'docs/api.md'])
test('documents', python, suite: 'guard',
  args: [files('docs/check_docs.py'), root] + (have_cli ? [redlock_tool] : [])
    + ['--'] + cc.cmd_array() + cxx_args)
if have_cli
  test('completion', python, suite: 'guard',
    args: [files('tree/check_completion.py'), root / 'cli/completion', redlock_tool])
  test('shown', python, env: python_env, suite: 'guard',
    args: [files('docs/check_shown.py'), root, redlock_tool])
  test('sql', python, env: python_env, suite: 'guard',
    args: [files('docs/check_sql.py'), root, redlock_tool])
  test('setup', python, env: python_env, suite: 'guard',
    args: [files('docs/check_setup.py'), root, redlock_tool] + (have_tls ? ['tls'] : []))
  test('protocol', python, suite: 'guard',
    args: [files('docs/check_protocol.py'), root, redlock_tool])
endif
test('installed tree', find_program('install/check_install.sh'), suite: 'guard',
  args: [root] + cc.cmd_array() + cxx_args)
test('subproject', find_program('install/check_subproject.sh'), suite: 'guard',
  args: root)

subdir('support')
subdir('unit')
subdir('sim')
subdir('live')
subdir('hostile')
if have_tls
  subdir('live/tls')
endif
subdir('cli')
# What is loaded in front of a server is not linked with a sanitizer's library.
if get_option('b_sanitize') == 'none'
  subdir('soak')
endif
subdir('interop')
subdir('cluster')
subdir('fuzz')

# The settings of this machine are not for tests.
no_settings = 'REDLOCK_CONFIG=/dev/null'

# A limit is for a test that hangs, so it is ten times what meson and these files say: five minutes where
# they say nothing. A busy machine needs no more.
add_test_setup('default', is_default: true, timeout_multiplier: 10, env: no_settings)

# meson test --setup valgrind --suite unit --suite sim
valgrind = find_program('valgrind', required: false)
if valgrind.found()
  add_test_setup('valgrind',
    exe_wrapper: [valgrind, '--quiet', '--error-exitcode=99', '--leak-check=full',
      '--errors-for-leak-kinds=definite,indirect'],
    env: [no_settings, 'CK_TIMEOUT_MULTIPLIER=30', 'SIM_SCHEDULES=200'],
    timeout_multiplier: 30,
    exclude_suites: ['guard', 'tool', 'chaos', 'cluster', 'bench', 'examples'])
endif
