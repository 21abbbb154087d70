# Each folder is the suite of its name. README.md describes them.

root = meson.project_source_root()
# check ends a test after four seconds, which a busy machine can take.
patient = ['CK_DEFAULT_TIMEOUT=120']
# For test code that mostly waits for servers: optimizing it takes longer than running it. The library
# under test keeps the options of the build.
unoptimized = ['c_std=gnu11', 'optimization=0']

if not have_server
  warning('most tests need redis-server or valkey-server (on Debian, the package redis-tools)')
endif

# For support/project.py.
configure_file(input: 'support/project.json.in', output: 'project.json', configuration: {
  'c': ' '.join(cc.cmd_array()),
  'cpp': have_cpp ? ' '.join(meson.get_compiler('cpp').cmd_array()) : '',
  'tls': have_tls.to_int(),
  'cli': have_cli.to_int(),
  'man': have_man.to_int(),
  'bindings': have_bindings.to_int(),
  'nodejs': have_nodejs.to_int(),
  'go': have_go.to_int(),
  'sqlite': sqlite_dep.found().to_int(),
  'sanitizers': (get_option('b_sanitize') != 'none').to_int(),
})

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
if have_bindings
  subdir('conformance')
endif
if have_cli and have_server
  subdir('groups')
endif
if have_examples
  subdir('examples')
endif

# The settings of this machine are not for tests.
test_env = environment({'REDLOCK_CONFIG': '/dev/null'})
test_env.append('PATH', server_dir)
# GCC's default would miss a pointer into the stack of a function that has returned.
test_env.prepend('ASAN_OPTIONS', 'detect_stack_use_after_return=1')
valgrind_env = test_env
valgrind_env.set('CK_TIMEOUT_MULTIPLIER', '30')
valgrind_env.set('SIM_SCHEDULES', '200')

# A limit is for a test that hangs, so it is ten times what meson and these files say: five minutes where
# they say nothing. A busy machine needs no more. The excluded suites need other languages or minutes of
# an idle machine, so they run only when --suite names them.
add_test_setup('default', is_default: true, timeout_multiplier: 10, env: test_env,
  exclude_suites: ['bench', 'examples', 'groups', 'interop', 'released', 'soak'])

# meson test --setup valgrind --suite unit --suite sim
valgrind = find_program('valgrind', required: false)
if valgrind.found()
  add_test_setup('valgrind',
    exe_wrapper: [valgrind, '--quiet', '--error-exitcode=99', '--leak-check=full',
      '--errors-for-leak-kinds=definite,indirect'],
    env: valgrind_env,
    timeout_multiplier: 30,
    exclude_suites: ['tree', 'docs', 'install', 'cli', 'soak', 'cluster', 'bench', 'examples',
      'conformance', 'groups'])
endif
