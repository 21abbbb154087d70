"""Runs the same program under gevent and under eventlet."""

import unittest

from support import needs, result_of, start_python

GEVENT = """
from gevent import monkey
monkey.patch_all()
import gevent, time
spawn, sleep = gevent.spawn, gevent.sleep
join = lambda tasks: gevent.joinall(tasks, raise_error=True)
"""
EVENTLET = """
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


@needs("gevent", "eventlet")
class GreenTest(unittest.TestCase):
    def check(self, text, wanted, kinds=("gevent", "eventlet"), before=""):
        programs = [start_python(before + KINDS[kind] + PRELUDE + text, kind) for kind in kinds]
        for kind, program in zip(kinds, programs):
            with self.subTest(kind=kind):
                self.assertEqual(result_of(program), (0, wanted, ""))
