# The manual, and all that it links to, each at the place that it has in the sources.
home = get_option('datadir') / 'doc' / 'redlock'

foreach name : ['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'LICENSE', 'SECURITY.md',
  'bench/README.md', 'docker-compose.yml', 'go/examples/once/main.go', 'lib/README.md',
  'nodejs/index.d.ts', 'python/tests/frameworks/tasks.py', 'test/README.md',
  'test/cluster/test_quorum.c', 'test/conformance/README.md', 'test/docs/conversations.md',
  'test/known_bugs.txt', 'test/rules.txt', 'examples/python/transfer.py']
  install_data('..' / name, rename: name, install_dir: home)
endforeach

foreach name : ['async.c', 'billing.service', 'epoll.c', 'handover.sh', 'kubernetes/job.yaml',
  'kubernetes/nodes.yaml', 'many.c', 'nightly.cpp', 'oversell.c', 'redlock.conf', 'service.c',
  'shards.c', 'threads.c']
  install_data('../examples' / name, rename: name, install_dir: home / 'examples')
endforeach

install_subdir('../docs', install_dir: home, exclude_directories: 'man',
  exclude_files: 'meson.build')
install_subdir('../include', install_dir: home)
