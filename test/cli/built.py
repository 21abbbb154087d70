"""The paths of the helpers that meson.build builds for these tests."""

from project import BUILD

CLIENT = f"{BUILD}/test/cli/tool_client"
ELUSIVE_JOB = f"{BUILD}/test/cli/elusive_job"
SLOW_SCAN = f"{BUILD}/test/cli/slow_scan.so"
WALL_CLOCK = f"{BUILD}/test/cli/tool_wall_clock.so"
