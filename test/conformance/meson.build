# Each scenario runs in each language: see README.md.

conformance_topics = [
  'acquire', 'addresses', 'arguments', 'at_risk', 'credentials', 'danger', 'errors', 'exit',
  'groups', 'handover', 'hostile_servers', 'leader', 'leases', 'lifetime', 'mistakes',
  'next_waiter', 'node_errors', 'once', 'options', 'outage', 'reasons', 'resets', 'secrets',
  'service', 'set_nodes', 'startup', 'tls', 'waiting', 'work', 'wrong_values',
]

# The driver for C also plays the other program in scenarios of all languages.
conformance_c = executable('driver_c', 'drivers/driver.c',
  '../../lib/text/option_table.c', '../../lib/text/duration.c',
  include_directories: include_directories('../../lib'),
  c_args: ['-D_GNU_SOURCE'],
  dependencies: [redlock_dep, dependency('threads')])

# What each language needs to be built; or what it lacks on this machine.
conformance_languages = {'c': [], 'python': [], 'python-asyncio': []}
conformance_missing = {}
if have_nodejs
  conformance_languages += {'nodejs': nodejs_package, 'nodejs-worker': nodejs_package}
else
  conformance_missing += {'nodejs': nodejs_missing}
endif
if have_go
  conformance_languages += {'go': custom_target(
    'conformance driver in Go',
    output: 'driver_go',
    depfile: 'driver_go.d',
    command: [go_build, 'program', meson.current_source_dir() / 'drivers/go', '@OUTPUT@', '@DEPFILE@'],
  )}
else
  conformance_missing += {'go': go_missing}
endif
if not pytest.found() or not have_server
  conformance_languages = {}
  conformance_missing = {'scenarios': 'python3-pytest and a Redis server'}
endif

foreach language, targets : conformance_languages
  foreach topic : conformance_topics
    test('conformance @0@ @1@'.format(topic, language), pytest,
      args: ['--tb=short', '-rfEs', '-p', 'no:cacheprovider', files('test_' + topic + '.py'),
        '--language', language],
      env: {'REDLOCK_BUILD': meson.project_build_root(), 'PYTHONDONTWRITEBYTECODE': '1',
        'REDLOCK_HAS_TLS': have_tls ? 'yes' : '', 'COLUMNS': '200'},
      depends: [conformance_c, redlock_lib, targets, have_cli ? redlock_tool : []],
      suite: 'conformance',
      timeout: 60)
  endforeach
endforeach
foreach name, missing : conformance_missing
  test('conformance ' + name, find_program('sh'), suite: 'conformance',
    args: ['-c', 'echo "skipped: this needs $1"; exit 77', 'sh', missing])
endforeach
