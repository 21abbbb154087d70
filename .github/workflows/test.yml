name: test

on: [push, pull_request]

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    # The tests run as root on Debian 12, the tested platform, where ./dev installs what they need.
    # They leave orphans to be reaped, create a network namespace and connect to ::1. The container
    # has no docker command, so the cluster suite is reported as skipped.
    container:
      image: debian:12
      options: --init --privileged --sysctl net.ipv6.conf.all.disable_ipv6=0
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: ./dev test
