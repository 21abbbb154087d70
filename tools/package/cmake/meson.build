# The package for find_package(redlock). Meson's cmake module is not used because it needs CMake.
if meson.is_subproject() and get_option('default_library') == 'static'
  subdir_done()
endif

cmake_dir = get_option('prefix') / get_option('libdir') / 'cmake/redlock'
foreach name : ['redlock-config.cmake', 'redlock-config-version.cmake']
  configure_file(input: name + '.in', output: name,
    configuration: {
      'VERSION': meson.project_version(),
      'POINTER_SIZE': cc.sizeof('void *'),
      'PACKAGE_DIR': cmake_dir,
      'INCLUDE_DIR': get_option('prefix') / get_option('includedir'),
    },
    install_dir: cmake_dir)
endforeach
