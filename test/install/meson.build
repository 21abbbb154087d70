# The library as other projects get it. check_three_servers.py needs the Debian packages, so
# `./dev package` runs that one.
test('installed tree', find_program('check_install.sh'), suite: 'install', priority: 2,
  args: [root] + cc.cmd_array() + cxx_args)
test('subproject', find_program('check_subproject.sh'), suite: 'install', priority: 2, args: root)
test('default build', find_program('check_default_build.sh'), suite: 'install', args: root)
