# The texts for --help and redlock(1), in the order of that manual page.
help_files = []
foreach name : ['redlock', 'run', 'lock', 'extend', 'unlock', 'status', 'list', 'revoke', 'admit',
  'cluster', 'options', 'exit-statuses']
  help_files += files(name + '.txt')
endforeach
