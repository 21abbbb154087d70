# The documents: what they name exists, and the commands and programs that they show work.
foreach name : run_command(list_tests, 'test_', '.py', check: true).stdout().split()
  test('docs ' + name, pytest, suite: 'docs', args: files('test_' + name + '.py'), env: pytest_env,
    depends: (have_cli ? [redlock_tool] : []) + nodejs_package,
    priority: name in ['documents', 'tutorial'] ? 2 : 0, timeout: 120)
endforeach

# The samples in the manual of the latest release, on the current code.
foreach name : ['documents', 'tutorial', 'shell_examples']
  test('released manual ' + name, pytest, suite: 'released', args: files('test_' + name + '.py'),
    env: pytest_env + released_manual, depends: (have_cli ? [redlock_tool] : []) + nodejs_package,
    timeout: 120)
endforeach
