# Manual pages, all by scdoc. Those of the library are made from the comments in its headers; the
# functions that stand on a page lead to it. That of the tool is made from its help.
# test/docs/check_man.py holds them against the headers and the tool.

headers = files('../../include/redlock/redlock.h', '../../include/redlock/blocking.h',
  '../../include/redlock/completions.h', '../../include/redlock/semaphore.h',
  '../../include/redlock/redlock.hpp', '../../include/redlock/client.hpp',
  '../../include/redlock/guards.hpp', '../../include/redlock/lock.hpp',
  '../../include/redlock/options.hpp')
from_headers = [find_program('python3'), files('from_headers.py')]

sources = {'redlock.1': custom_target('redlock.1.whole.scd',
  input: ['redlock.1.scd', help_files],
  output: 'redlock.1.whole.scd',
  command: [find_program('python3'), files('from_help.py'), '@INPUT@'],
  capture: true)}
foreach page : ['redlock.conf.5', 'redlock.7']
  sources += {page: files(page + '.scd')}
endforeach
made = run_command(from_headers, 'names', headers, check: true).stdout().strip().split('\n')
foreach line : made
  names = line.split()
  page = names[0]
  sources += {page + '.3': custom_target(page + '.3.scd',
    input: headers,
    output: page + '.3.scd',
    command: [from_headers, 'page', page, '@INPUT@'],
    capture: true)}
  foreach other : names
    if other != page
      configure_file(input: 'link.in', output: other + '.3',
        configuration: {'page': page},
        install: true,
        install_dir: get_option('mandir') / 'man3')
    endif
  endforeach
endforeach

man_pages = []
# The second word of scdoc's first line becomes the left part of the footer.
foreach page, source : sources
  man_pages += custom_target(page,
    input: source,
    output: page,
    command: ['sh', '-c', 'sed "1s/$/ $1/" "$2" | (shift 2 && "$@")', 'sh',
      '"libredlock @0@"'.format(meson.project_version()), '@INPUT@',
      from_headers, 'roff', scdoc, '/dev/stdin'],
    capture: true,
    install: true,
    install_dir: get_option('mandir') / 'man' + page.substring(-1))
endforeach
