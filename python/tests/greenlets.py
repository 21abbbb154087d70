"""Runs the same program under gevent and under eventlet."""

from support import run_python

GEVENT = """
from gevent import monkey
monkey.patch_all()
import gevent, time
spawn, sleep = gevent.spawn, gevent.sleep
join = lambda tasks: gevent.joinall(tasks, raise_error=True)
"""
EVENTLET = """
import warnings
warnings.filterwarnings("ignore", r"\\s*Eventlet is deprecated")
import eventlet, time
eventlet.monkey_patch()
spawn, sleep = eventlet.spawn, eventlet.sleep
join = lambda tasks: [task.wait() for task in tasks]
"""
KINDS = {"gevent": GEVENT, "eventlet": EVENTLET}
PRELUDE = """
import os
def count(what):
    return len(os.listdir("/proc/self/" + what))
client = redlock.Client()
def new(name, **options):
    return client.lock(f"{sys.argv[1]} {name}", **options)
"""


class GreenTest:
    """The base of tests for both libraries. Each has a TestCase that is named after it."""

    @property
    def kind(self):
        return type(self).__name__.lower()

    def check(self, text, wanted, before=""):
        result = run_python(before + KINDS[self.kind] + PRELUDE + text, self.kind)
        self.assertEqual(result, (0, wanted, ""))
