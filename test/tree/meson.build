# Rules about the sources, and about the libraries that are built from them.
built = [redlock_lib.get_shared_lib(), redlock_lib.get_static_lib(), redlock_common]
built += have_man ? man_pages : []
if have_cli
  # test_layers.py reads archives, so the objects that are not in cli_parts get one too.
  built += [redlock_tool, cli_parts,
    static_library('cli_main', objects: redlock_tool.extract_all_objects(recursive: false))]
endif

foreach name : run_command(list_tests, 'test_', '.py', check: true).stdout().split()
  test('tree ' + name, pytest, suite: 'tree', args: files('test_' + name + '.py'), env: pytest_env,
    depends: built, priority: name == 'compilation' ? 1 : 0)
endforeach
