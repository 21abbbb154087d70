# build/nodejs is the Node.js package as npm would unpack it, for tests and development. The package to
# publish comes from ./dev package node, which uses the same compiler on every machine.

node = find_program('node', 'nodejs', version: '>= 18', required: false)
npm_package = [bash, files('../tools/package/npm_package.sh')]
nodejs_missing = 'Node.js 18 or bash'
if node.found() and bash.found()
  nodejs_missing = run_command(npm_package, 'missing', check: true).stdout().strip()
endif
have_nodejs = nodejs_missing == ''

if have_nodejs
  # Both targets write dependency files, so new sources need not be listed here.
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

if not have_nodejs
  test('nodejs', find_program('sh'), suite: 'nodejs',
    args: ['-c', 'echo "skipped: this needs $1"; exit 77', 'sh', nodejs_missing])
elif have_server
  foreach name : run_command(list_tests, 'test/', '.test.js', check: true).stdout().split()
    # These start many programs or threads, which keep all processors busy. So they run alone.
    alone = name in ['exit', 'exit_tls', 'keep_alive', 'many_clients', 'memory', 'worker']
    # After its own timeout, Meson would still wait for the processes that a test has left behind.
    test('nodejs ' + name, find_program('timeout'), suite: 'nodejs',
      args: ['--kill-after=5', '300', node.full_path(), '--test', files('test' / name + '.test.js')],
      env: {'REDLOCK_PACKAGE': meson.current_build_dir()}, depends: nodejs_package, timeout: 90,
      is_parallel: not alone, priority: alone ? -1 : 0)
  endforeach
endif

summary('Node.js package', have_nodejs, section: 'Features', bool_yn: true)
