# rediss:// against servers of the tests' own, with certificates made anew for each run.
openssl = find_program('openssl', required: false)
if not openssl.found()
  warning('there is no openssl command to make certificates with: no tests of TLS')
  subdir_done()
endif

tls_rig_dep = declare_dependency(
  link_with: static_library('tls_rig', 'tls_rig.c',
    include_directories: include_directories('..'),
    link_with: live_rig,
    dependencies: live_support_dep,
    c_args: '-DMAKE_CERTS="@0@"'.format(meson.current_source_dir() / 'make_certs.sh'),
    override_options: unoptimized),
  include_directories: include_directories('..'),
  dependencies: live_support_dep)

tls_needs = {
  'subscribe': {'dependencies': [ear_dep, tls_rig_dep, openssl_dep]},
  'cleartext': {'dependencies': [ear_dep, tls_rig_dep, openssl_dep], 'sources': files('mock.c')},
  'fork': {'dependencies': [tls_rig_dep, redlock_deps, openssl_dep],
    'include_directories': redlock_lib_inc,
    'link_whole': redlock_lib.get_static_lib(),
    'link_args': ['-Wl,--wrap=rlk_fork_gate_enter', '-Wl,--wrap=rlk_fork_gate_leave']},
}

foreach theme : run_command(list_tests, 'test_', '.c', check: true).stdout().split()
  test('tls ' + theme,
    executable('test_tls_' + theme, 'test_' + theme + '.c',
      c_args: '-DRLK_HAVE_TLS',
      override_options: unoptimized,
      kwargs: tls_needs.get(theme, {'dependencies': [tls_rig_dep, redlock_core_dep, openssl_dep]})),
    suite: ['live', 'tls'],
    env: ['LD_BIND_NOW=1'], # As in ..
    timeout: ['subscribe', 'cleartext'].contains(theme) ? 30 : 300)
endforeach
