# shellcheck shell=bash
# tools/dev/load.sh - load all the scripts behind ./dev and .ci/run. Sourced at the project's root.

# The bash 3.2 of macOS has to get through these two files, to report that it is too old.
. tools/lib/common.sh
. tools/lib/apt.sh
need_recent_bash
. tools/lib/unpack.sh
. tools/lib/compose.sh
. tools/verbs/test
. tools/test/other_hiredis.sh
. tools/test/other_debian.sh
. tools/verbs/fuzz
. tools/verbs/model
. tools/verbs/coverage
. tools/verbs/soak
. tools/test/other_servers.sh
. tools/test/compose_v2.sh
. tools/package/debian.sh
. tools/package/wheel.sh
. tools/lib/wasm.sh
. tools/package/npm.sh
. tools/package/go.sh
. tools/verbs/bench
. tools/test/other_cpus.sh
. tools/verbs/lint
. tools/dev/ci.sh
. tools/dev/help.sh
