# The manual and the examples, each at the place that it has in the sources.
home = get_option('datadir') / 'doc' / 'redlock'

install_data('../README.md', '../CHANGELOG.md', '../LICENSE', '../SECURITY.md',
  '../docker-compose.yml', install_dir: home)

foreach name : ['README.md', 'async.c', 'billing.service', 'epoll.c',
  'kubernetes/job.yaml', 'kubernetes/nodes.yaml', 'many.c', 'nightly.cpp', 'nodejs/report.mjs',
  'oversell.c', 'python/accounts.py', 'python/nightly.py', 'python/transfer.py', 'redlock.conf',
  'server.c', 'service.c', 'shards.c', 'threads.c', 'transfer.c']
  install_data('../examples' / name, rename: name, install_dir: home / 'examples')
endforeach

install_subdir('../docs', install_dir: home, exclude_directories: ['man', 'model'],
  exclude_files: ['fix_installed_links.py', 'meson.build'])
meson.add_install_script('fix_installed_links.py', meson.project_source_root(),
  get_option('prefix') / home)
