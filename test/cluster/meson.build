# The quorum on the five containers of docker-compose.yml. Skipped while they are not up.
if is_variable('chaos_client')
  test('cluster quorum', python, suite: 'cluster', timeout: 60, priority: 1,
    args: [files('check_outages.py'), meson.project_build_root()],
    env: {'PYTHONPATH': root / 'test/support' + ':' + root / 'test/soak'},
    depends: chaos_client)
endif
