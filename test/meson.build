# Each folder is the suite of its name. README.md describes them.

python = find_program('python3')
root = meson.project_source_root()
# check ends a test after four seconds, which a busy machine can take.
patient = ['CK_DEFAULT_TIMEOUT=120']
# For scripts that import from support/. Those that people or ./dev also run find it by themselves.
python_env = {'PYTHONPATH': root / 'test/support'}
cxx_args = have_cpp ? ['--'] + meson.get_compiler('cpp').cmd_array() : []

subdir('tree')
subdir('docs')
subdir('install')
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
if have_examples
  subdir('conformance')
  subdir('examples')
endif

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
    exclude_suites: ['tree', 'docs', 'install', 'cli', 'soak', 'cluster', 'bench', 'examples',
      'conformance'])
endif
