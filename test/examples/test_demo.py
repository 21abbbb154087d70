#!/bin/sh
# test_demo.sh BUILD_ROOT FIRST_PORT - the demo ends with the lines that the README shows, but for
# their numbers.
set -eu
root=$(dirname "$0")/../..

said=$("$root/examples/demo.sh" --quick --build "$1" --port "$2") || { echo "$said" && exit 1; }
echo "$said"
shown=$(awk '/^```$/ { shown = 0 } shown; /^```demo$/ { shown = 1 }' "$root/README.md")
[ "$(echo "$said" | tail -n 4 | tr -d 0-9)" = "$(echo "$shown" | tr -d 0-9)" ]
