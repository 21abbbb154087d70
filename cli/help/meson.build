# For the tool and for redlock(1), in the order of that page.
help_files = []
foreach name : ['redlock', 'run', 'lock', 'extend', 'unlock', 'status', 'admit', 'cluster']
  help_files += files(name + '.txt')
endforeach
