# shellcheck shell=bash
# tools/dev/load.sh - load all the scripts behind ./dev and .ci/run. Sourced at the project's root.

# The bash 3.2 of macOS has to get through these two files, to report that it is too old.
. tools/dev/common.sh
. tools/dev/apt.sh
need_recent_bash
. tools/dev/unpack.sh
. tools/test/compose.sh
. tools/test/tests.sh
. tools/test/other_hiredis.sh
. tools/test/other_debian.sh
. tools/test/fuzz.sh
. tools/test/model.sh
. tools/test/coverage.sh
. tools/test/soak.sh
. tools/test/other_servers.sh
. tools/test/compose_v2.sh
. tools/package/debian.sh
. tools/package/wheel.sh
. tools/package/wasm.sh
. tools/package/npm.sh
. tools/package/go.sh
. tools/test/bench.sh
. tools/test/other_cpus.sh
. tools/dev/lint.sh
. tools/dev/ci.sh
. tools/dev/help.sh
