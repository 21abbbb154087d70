# build/nodejs is the package for Node.js as npm unpacks it, for tests and for those who develop it. What is
# to be published is made by tools/package/npm.sh, with the same compiler on each machine.

node = find_program('node', 'nodejs', version: '>= 18', required: false)
npm_package = [bash, files('../tools/package/npm_package.sh')]
nodejs_missing = 'Node.js 18 or bash'
if node.found() and bash.found()
  nodejs_missing = run_command(npm_package, 'missing', check: true).stdout().strip()
endif
have_nodejs = nodejs_missing == ''

if have_nodejs
  # Which files they depend on, they say themselves: so new ones are seen, too.
  nodejs_wasm = custom_target(
    'redlock.wasm',
    output: 'redlock.wasm',
    depfile: 'redlock.wasm.d',
    command: [npm_package, 'wasm', '@OUTPUT@', '@DEPFILE@'],
  )
  nodejs_package = [
    custom_target(
      'nodejs package',
      input: nodejs_wasm,
      output: 'package.json',
      depfile: 'package.json.d',
      command: [npm_package, 'files', meson.project_version(), '@INPUT@', '@OUTDIR@', '@DEPFILE@'],
      build_by_default: true,
    ),
  ]
endif

# Each file has 100 ports of its own, since its tests start servers again and again. Those of the other suites
# are below these, and the system's own begin at 32768.
nodejs_port = 29000
if not have_nodejs
  test('nodejs', find_program('sh'), suite: 'nodejs',
    args: ['-c', 'echo "skipped: this needs $1"; exit 77', 'sh', nodejs_missing])
elif have_server
  foreach file : run_command('sh', '-c', 'ls test/*.test.js', check: false).stdout().split()
    test(
      'nodejs ' + file.split('/')[1].split('.')[0],
      find_program('timeout'),
      args: ['--kill-after=5', '80', node.full_path(), '--test', files(file)], # meson would wait for what its children leave.
      env: {
        'REDLOCK_PACKAGE': meson.current_build_dir(),
        'TEST_PORT': nodejs_port.to_string(),
      },
      depends: nodejs_package,
      suite: 'nodejs',
      timeout: 90,
    )
    nodejs_port += 100
  endforeach
endif

summary('Node.js package', have_nodejs, section: 'Features', bool_yn: true)
