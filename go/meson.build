# The tests of the package are built by ninja: the first time, that takes longer than they do.

go = find_program('go', required: false)
go_build = [bash, files('../tools/package/go_build.sh')]
go_missing = 'Go 1.19'
if go.found() and bash.found()
  # A version manager's shim fails while no version is selected.
  go_env = run_command(go, 'env', 'GOVERSION', check: false)
  go_version = go_env.stdout().strip().split('go')[-1]
  if go_env.returncode() != 0
    go_missing += ', but "go env" fails'
  elif go_version.version_compare('>=1.19')
    go_missing = ''
  else
    go_missing += ', not ' + go_version
  endif
endif

have_go = go_missing == ''

if not have_go
  test('go', find_program('sh'), suite: 'go',
    args: ['-c', 'echo "skipped: this needs $1"; exit 77', 'sh', go_missing])
elif have_cli and have_server
  go_tests = custom_target(
    'go tests',
    output: 'package.test',
    depfile: 'package.test.d',
    command: [go_build, 'tests', meson.current_source_dir(), '@OUTPUT@', '@DEPFILE@'],
  )
  # Many at once by themselves.
  test('go package', files('run_tests.sh'), suite: 'go', timeout: 300, is_parallel: false,
    args: [meson.project_build_root(), '27500', go_tests], depends: redlock_tool)
  test('go programs', files('../test/examples/test_go_programs.sh'), suite: 'go', timeout: 300,
    args: [meson.project_build_root(), '27900'], depends: redlock_tool)
endif
