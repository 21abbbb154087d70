"""A command that is stopped while it logs in does not blame the servers when it resumes."""

import signal
import time

from processes import start, stat, until
from server_faults import freeze

CONNECT_TIMEOUT_S = 2


def stop_during_login(server, line):
    """Start the command, and stop it once it has reached @server."""
    command = start(line)
    until(lambda: f"/pid={command.pid}/" in server.ask("CLIENT", "LIST"))
    command.process.send_signal(signal.SIGSTOP)
    until(lambda: stat(command.pid)[0] == "T")
    return command


def test_run_and_status_succeed_after_a_stop_that_outlasts_the_connect_timeout(nodes):
    freeze(nodes[1:])  # This holds the logins until the commands are stopped.
    run = stop_during_login(nodes[0], "run -n --node-timeout 2s job echo done")
    status = stop_during_login(nodes[0], "status --node-timeout 2s other")
    for server in nodes:
        server.thaw()
    time.sleep(CONNECT_TIMEOUT_S + 0.1)
    for command in run, status:
        command.process.send_signal(signal.SIGCONT)
    assert (run.wait().code, run.out, run.err) == (0, "done\n", "")
    assert status.wait().code == 0 and "other: free\n" in status.out
    assert "no answer" not in status.out + status.err
