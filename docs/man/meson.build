# Manual pages, all by scdoc. Those of the library are made from the comments in its headers; the
# functions that stand on a page lead to it. That of the tool is made from its help.
# test/docs/test_man.py holds them against the headers and the tool.

from_headers = [python, files('../../tools/generate/from_headers.py')]

sources = [
  custom_target('redlock.1.scd',
    input: ['redlock.1.scd', help_files],
    output: 'redlock.1.scd',
    command: [python, files('../../tools/generate/from_help.py'), '@INPUT@'],
    capture: true),
  files('redlock.conf.5.scd', 'redlock.7.scd'),
]
pages = ['redlock.1', 'redlock.conf.5', 'redlock.7']
made = run_command(from_headers, 'names', headers, check: true).stdout().strip().split('\n')
foreach line : made
  names = line.split()
  page = names[0]
  pages += page + '.3'
  foreach other : names
    if other != page
      configure_file(input: 'link.in', output: other + '.3',
        configuration: {'page': page},
        install: true,
        install_dir: get_option('mandir') / 'man3')
    endif
  endforeach
endforeach

page_dirs = []
foreach page : pages
  page_dirs += get_option('mandir') / 'man' + page.substring(-1)
endforeach

man_pages = [custom_target('manual pages',
  input: [sources, headers],
  output: pages,
  command: [from_headers, 'write', scdoc, meson.project_version(), '@OUTDIR@', '@INPUT@'],
  install: true,
  install_dir: page_dirs)]
