# Rules about the sources, and about the libraries that are built from them.
nm = find_program('nm')

test('includes', python, suite: 'tree', args: [files('check_includes.py'), root])
test('function length', python, suite: 'tree', env: python_env,
  args: [files('check_function_length.py'), root])
test('patches', python, suite: 'tree', args: [root / 'test/support/mutant_patches.py', 'check'])
test('refreshing patches', python, suite: 'tree', env: python_env,
  args: files('check_mutant_refresh.py'))
test('generated version', python, suite: 'tree',
  args: [root / 'tools/generate/generate_version.py', '--check'])
test('versions', python, suite: 'tree',
  args: [files('check_versions.py'), root, meson.project_build_root()],
  depends: [redlock_lib.get_shared_lib()] + (have_cli ? [redlock_tool] : []) +
    (have_man ? man_pages : []))
test('compose file', python, suite: 'tree', args: [files('check_compose_file.py'), root])
test('generated options', python, suite: 'tree', workdir: root,
  args: [root / 'tools/generate/generate_options.py', '--check'])
test('generated scripts', python, suite: 'tree',
  args: [root / 'tools/generate/generate_scripts.py', '--check'])
test('no inline Lua', python, suite: 'tree', args: [files('check_no_inline_lua.py'), root])
test('public headers', find_program('check_public_headers.sh'), suite: 'tree', priority: 1,
  args: [root / 'include'] + cc.cmd_array() + cxx_args)
test('without assertions', find_program('check_ndebug.sh'), suite: 'tree',
  args: [root] + cc.cmd_array())
test('portability', find_program('check_portability.sh'), suite: 'tree',
  args: [root] + cc.cmd_array())
test('exported symbols', python, suite: 'tree',
  args: [files('check_symbols.py'), nm.full_path(), redlock_lib.get_shared_lib(),
    redlock_lib.get_static_lib(), redlock_map, c_headers])
test('abi', python, suite: 'tree',
  args: [files('check_abi.py'), root, redlock_lib.get_shared_lib()])
test('forbidden calls', python, suite: 'tree',
  args: [files('check_forbidden_calls.py'), nm.full_path(), redlock_lib.get_static_lib()])

archives = [redlock_lib.get_static_lib()]
if have_cli
  # A test cannot take objects as arguments, so those that are not in cli_parts get an archive too.
  archives += [cli_parts,
    static_library('cli_main', objects: redlock_tool.extract_all_objects(recursive: false))]
  test('completion', python, suite: 'tree',
    args: [files('check_completion.py'), root / 'cli/completion', redlock_tool])
endif
test('calls', python, suite: 'tree', args: [files('check_calls.py'), nm.full_path()] + archives)
