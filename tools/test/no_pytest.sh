#!/bin/sh
# Meson runs this in place of a missing pytest, so that the tests are reported as skipped.
echo "pytest is missing: install python3-pytest"
exit 77
