# Other libraries, real ones, want the same lock as we do. The modules of the Go program are built into
# the machine's cache the first time, which takes a minute of two cores.
foreach neighbour : is_variable('chaos_client') ? ['redsync', 'redis-py'] : []
  test('interop ' + neighbour, python, suite: 'interop', is_parallel: false, timeout: 70,
    args: [files('check_libraries.py'), meson.project_build_root(), '--with', neighbour + ',' + neighbour,
      '--grants', '400', '--each', '20'],
    depends: chaos_client)
endforeach

# With the package for Node.js, too.
if is_variable('chaos_client') and have_nodejs
  test('interop node-redis', python, suite: 'interop', is_parallel: false, timeout: 70,
    args: [files('check_libraries.py'), meson.project_build_root(), '--with', 'node-redis,node-redis',
      '--we', 'node,node,line', '--grants', '400', '--each', '10'],
    depends: [chaos_client, nodejs_package])
endif

# And the words of those that are not there.
if have_cli
  test('interop wire', python, suite: 'interop', is_parallel: false,
    args: [files('check_wire_commands.py'), redlock_tool], env: python_env)
endif
