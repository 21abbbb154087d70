# Any bytes at all. Each target is built twice: as a test over its corpus, with any compiler, and, with
# clang, on libFuzzer, along with a library that tells the fuzzer where it has been.
fuzz_targets = {}
foreach name : run_command(list_tests, 'fuzz_', '.c', check: true).stdout().split()
  fuzz_targets += {name: ['fuzz_' + name + '.c', name == 'session' ? 'session_server.c' : []]}
endforeach

foreach name, sources : fuzz_targets
  test('fuzz corpus ' + name,
    executable('replay_' + name, sources, 'replay.c', dependencies: redlock_core_dep),
    args: meson.current_source_dir() / 'corpus' / name,
    suite: 'fuzz')
endforeach

fuzz_c_args = ['-fsanitize=fuzzer-no-link,address,undefined', '-fno-sanitize-recover=all',
  '-fno-omit-frame-pointer', '-UNDEBUG', '-DRLK_CHECK_INVARIANTS']
fuzz_link_args = ['-fsanitize=fuzzer,address,undefined']
have_fuzz = get_option('fuzz').require(
  cc.links('#include <stddef.h>\n#include <stdint.h>\n'
    + 'int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)\n'
    + '{ return bytes != NULL && size == 0; }',
    args: fuzz_link_args, name: 'libFuzzer'),
  error_message: 'needs clang with libFuzzer').allowed()

if have_fuzz
  fuzz_lib = static_library('redlock-fuzz',
    redlock_common_sources, redlock_sources, redlock_system_sources,
    include_directories: redlock_inc,
    dependencies: redlock_deps,
    c_args: redlock_c_args + fuzz_c_args)
  foreach name, sources : fuzz_targets
    executable('fuzz_' + name, sources,
      include_directories: [redlock_inc, redlock_lib_inc],
      dependencies: redlock_deps,
      link_with: fuzz_lib,
      c_args: fuzz_c_args,
      link_args: fuzz_link_args)
  endforeach
endif
