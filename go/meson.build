# Ninja builds the package's tests, because compiling them can take longer than running them.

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
  # This program runs many tests in parallel. Before Meson 1.4, test() cannot run a custom target.
  test('go package', find_program('env'), suite: 'go', timeout: 300, is_parallel: false,
    args: [go_tests.full_path(), '-test.timeout=10m'], workdir: meson.current_source_dir(),
    depends: go_tests)
  foreach name : run_command(list_tests, '../test/go/test_', '.py', check: true).stdout().split()
    test('go ' + name, pytest, suite: 'go', args: files('../test/go/test_' + name + '.py'),
      env: pytest_env, depends: redlock_tool, timeout: 300)
  endforeach
endif
