# Tests of the Python package. tests/conftest.py gives each file its own servers.

if not have_cli or not have_server
  subdir_done()
endif

# The tests start hundreds of programs, each of which would otherwise compile the package.
package_env = pytest_env + {'PYTHONPYCACHEPREFIX': meson.current_build_dir() / 'pycache'}
# The same as python -X dev -W error. The frameworks cause warnings of their own.
strict_env = package_env + {'PYTHONDEVMODE': '1', 'PYTHONWARNINGS': 'error'}

foreach folder, env : {'frameworks/': package_env, '': strict_env}
  stem = 'tests/' + folder + 'test_'
  foreach name : run_command(list_tests, stem, '.py', check: true).stdout().split()
    if name != 'wheel' # It needs an installed wheel, so ./dev package wheel runs it.
      test('python ' + folder + name, pytest, suite: 'python', args: files(stem + name + '.py'),
        env: env, depends: redlock_tool, timeout: 90)
    endif
  endforeach
endforeach

# The samples in the manual of the latest release that the docs suite does not run.
foreach name : ['test_leader', 'test_testing_page', 'frameworks/test_starlette']
  test('released manual python ' + name, pytest, suite: 'released',
    args: files('tests' / name + '.py'), env: package_env + released_manual, depends: redlock_tool,
    timeout: 90)
endforeach
