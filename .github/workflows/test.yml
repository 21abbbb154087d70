# This workflow is linted, but has not been run on GitHub.
name: test

on:
  push:
  pull_request:
  schedule:
    - cron: '17 2 * * *'

permissions:
  contents: read

jobs:
  # This job runs on the host, because the container of the other checks has no Docker.
  compose:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      # Without the first command, the suite could fall back to local servers.
      - run: ./dev cluster up && ./dev test cluster && ./dev cluster down
      - if: github.event_name == 'schedule'
        run: ./dev nightly compose compose-v2 redis6 redis8 soak

  # A push runs two rows of tools/checks.txt. The nightly run has one job for each row.
  plan:
    runs-on: ubuntu-24.04
    outputs:
      tasks: ${{ steps.nightly.outputs.tasks || '["test", "nightly project"]' }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - id: nightly
        if: github.event_name == 'schedule'
        run: |
          tasks=$(tools/test/run_checks.sh list | jq -Rnc '["nightly " + inputs]')
          echo "tasks=$tasks" >>"$GITHUB_OUTPUT"

  dev:
    needs: plan
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        task: ${{ fromJSON(needs.plan.outputs.tasks) }}
    # The tests run as root on Debian 12, the tested platform, where ./dev installs what they need.
    # They leave orphans to be reaped, create a network namespace and connect to ::1.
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
          fetch-depth: 0  # The linters and the earlier releases need the history.
          persist-credentials: false
      - if: github.event_name == 'schedule'
        uses: actions/setup-go@v5
        with:
          go-version: '1.26'
          cache: false
      # Status 77 means that the whole check was skipped, for example because it needs Docker.
      - run: ./dev ${{ matrix.task }} || [ $? = 77 ]
