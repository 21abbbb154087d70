redlock_inc = include_directories('../include')
redlock_lib_inc = include_directories('.')

redlock_sources = files(
  'client/client.c', 'client/close.c', 'client/credentials_files.c', 'client/drain.c', 'inspect/find_clients.c', 'lock/front.c', 'client/identity.c', 'client/idle.c', 'inspect/inspect.c', 'lock/lock.c',
  'client/memory.c', 'client/nodes.c', 'config/nodes_read.c', 'config/options.c', 'inspect/parties.c', 'inspect/peek.c', 'lock/permits.c', 'client/health.c', 'client/refusal.c', 'client/report.c', 'client/explain.c', 'lock/semaphore.c', 'client/set_nodes.c',
  'lock/semaphore_state.c', 'config/settings.c',
  'client/stats.c', 'client/stats_text.c', 'client/loop.c', 'client/tls_options.c', 'client/ports.c',
)
# A client with a thread of its own, for programs without an event loop.
redlock_thread_sources = files(
  'blocking/abandon.c', 'blocking/client.c', 'blocking/call.c', 'blocking/blocking_inspect.c', 'blocking/blocking_stats.c',
  'blocking/completions.c', 'blocking/drain.c', 'blocking/loop.c', 'blocking/mutex.c', 'blocking/mutex_data.c', 'blocking/mutex_end.c', 'blocking/mutex_new.c',
  'blocking/mutex_order.c',
  'blocking/mutex_run.c', 'blocking/mutex_start.c', 'blocking/peek_start.c', 'blocking/requests.c', 'blocking/threads.c',
)
# Sockets, names and processes of this system; wasm/ has the same for a WebAssembly module.
redlock_system_sources = files(
  'system/hiredis_version.c', 'system/fork.c', 'system/resolve.c', 'system/socket.c', 'system/thread.c',
)
redlock_error_sources = files('text/status.c', 'client/next_step.c')
# Compiled into the tool, too.
redlock_text_sources = files('text/bytes.c', 'text/duration.c', 'text/hide.c', 'text/node_file.c', 'text/node_list.c', 'text/percent.c', 'text/node_scan.c', 'text/file.c')
redlock_settings_sources = files('config/line.c', 'config/names.c', 'config/override.c', 'config/settings_parse.c')
redlock_core_sources = files(
  'core/acquire.c', 'core/admission.c', 'core/attempt.c', 'core/change.c', 'core/cluster.c',
  'core/early.c', 'core/events.c', 'core/fence.c', 'core/copies.c', 'core/guard.c', 'core/lease.c', 'core/leave.c',
  'core/local_queue.c', 'core/lock.c', 'core/loss.c', 'core/names.c', 'core/node.c',
  'core/node_queue.c', 'core/parts.c', 'core/backoff.c', 'core/pool.c', 'core/steps.c',
  'core/history.c', 'core/holder.c', 'core/survey.c', 'core/taken.c', 'core/timers.c', 'core/told_ttl.c', 'core/trace.c', 'core/votes.c',
)
redlock_redis_sources = files(
  'redis/admit.c', 'text/idna.c',
  'redis/bounds.c', 'redis/choose.c', 'redis/connect.c', 'redis/credentials.c', 'redis/credentials_file.c', 'redis/dial.c', 'redis/enrol.c', 'redis/restart_guard.c', 'redis/enrol_script.c', 'redis/server_info.c',
  'redis/greet.c', 'redis/inbox.c', 'redis/io.c',
  'redis/link.c', 'redis/subscribe.c', 'redis/login.c', 'redis/mismatch_rules.c', 'redis/native.c', 'redis/others.c', 'redis/mismatch.c',
  'redis/quote.c', 'redis/decode.c', 'redis/rights.c', 'redis/room.c', 'redis/script.c',
  'redis/slots.c',
  'redis/server_error.c', 'redis/liveness.c',
  'redis/url.c', 'redis/used.c',
  'redis/encode.c',
)

# dladdr() is in libc since glibc 2.34.
redlock_deps = [hiredis_dep, uv_dep, threads_dep, atomic_dep, cc.find_library('dl', required: false)]
redlock_c_args = []
if have_tls
  redlock_system_sources += files('system/tls.c', 'system/tls_error.c', 'system/tls_files.c',
    'system/tls_pem.c')
  if get_option('load_openssl')
    redlock_system_sources += files('system/openssl.c')
    redlock_deps += openssl_dep.partial_dependency(compile_args: true, includes: true)
    redlock_c_args += '-DRLK_LOAD_OPENSSL'
  else
    redlock_deps += openssl_dep
  endif
  redlock_c_args += '-DRLK_HAVE_TLS'
endif

redlock_map = meson.current_source_dir() / 'redlock.map'
# A function that is bound when it is first called has the registers written to the stack then, and
# a password may be in them. A look-up may still be under way when the program unloads the library
# (system/resolve.c): it stays in memory. The linker of macOS has none of the three.
redlock_link_args = []
if host_machine.system() != 'darwin'
  redlock_link_args = ['-Wl,--version-script,' + redlock_map, '-Wl,-z,now', '-Wl,-z,nodelete']
endif
redlock_parts = [redlock_sources, redlock_thread_sources, redlock_system_sources, redlock_error_sources, redlock_core_sources, redlock_redis_sources, redlock_settings_sources,
  redlock_text_sources]
redlock_how = {
  'include_directories': redlock_inc,
  'dependencies': redlock_deps,
  'c_args': redlock_c_args,
  'gnu_symbol_visibility': 'hidden',
  'link_args': redlock_link_args,
  'link_depends': 'redlock.map',
  'version': meson.project_version(),
  'soversion': '0',
  'install': true,
}
if meson.is_subproject() and not have_tests
  # As default_library says.
  redlock_lib = library('redlock', redlock_parts, kwargs: redlock_how)
  redlock_dep = declare_dependency(link_with: redlock_lib, include_directories: redlock_inc)
else
  redlock_lib = both_libraries('redlock', redlock_parts, kwargs: redlock_how)
  redlock_dep = declare_dependency(link_with: redlock_lib.get_shared_lib(),
    include_directories: redlock_inc)
  # Tests of internals link the static half, and include from lib/.
  redlock_core_dep = declare_dependency(link_with: redlock_lib.get_static_lib(),
    include_directories: [redlock_inc, redlock_lib_inc],
    dependencies: redlock_deps)
endif
meson.override_dependency('redlock', redlock_dep)

install_headers('../include/redlock/blocking.h', '../include/redlock/client.hpp',
  '../include/redlock/completions.h', '../include/redlock/guards.hpp',
  '../include/redlock/listener.hpp', '../include/redlock/lock.hpp',
  '../include/redlock/options.hpp', '../include/redlock/redlock.h',
  '../include/redlock/redlock.hpp', '../include/redlock/semaphore.h', subdir: 'redlock')
import('pkgconfig').generate(redlock_lib,
  name: 'redlock',
  description: 'Distributed lock over independent Redis or Valkey masters')
# Debian 12 has libuv_a.a in place of libuv.a, and libuv-static.pc to name it. meson cannot be told to
# write that name. The script needs GNU sed.
if (host_machine.system() == 'linux' and not cc.find_library('uv', static: true, required: false).found()
    and dependency('libuv-static', required: false).found())
  meson.add_install_script('sh', '-c',
    'sed -i "s/\\blibuv >=/libuv-static >=/" "$MESON_INSTALL_DESTDIR_PREFIX/$1/pkgconfig/redlock.pc"',
    'sh', get_option('libdir'))
endif
