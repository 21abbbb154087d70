"""What clients and locks leave in a program that goes on: nothing."""

import os
import unittest

import redlock
from support import URLS, count, start_server, until


class Leaks(unittest.TestCase):
    def test_clients_leave_no_file_and_no_thread(self):
        def use(number):
            client = redlock.Client(URLS)
            if number % 2:
                client.lock(f"dropped {number}", ttl=0.2).acquire()  # Its lease ends by itself.
            else:
                with client.lock("left", on_lost=print):
                    client.peek("left")
            if number % 3 == 0:
                client.close()

        use(0)
        use(2)
        until(lambda: count("task") <= 2)
        files, threads = count("fd"), count("task")
        for number in range(12):
            use(number)

        def is_as_before():
            redlock.Client(URLS).close()  # It closes what was dropped with a lease.
            return count("fd") <= files + 1 and count("task") <= threads

        until(is_as_before)

    def test_locks_leave_no_memory(self):
        def used():
            with open("/proc/self/statm", encoding="ascii") as file:
                return int(file.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")

        server = start_server("memory")  # One server is faster than three.
        self.addCleanup(server.end)
        with redlock.Client([server.url], restart_guard=False) as client:

            def use(count):
                for number in range(count):
                    options = {} if number % 10 else {"on_lost": print}
                    with client.lock(f"memory {number}", **options):
                        pass

            use(1000)
            before = used()
            use(5000)
            self.assertLess(used() - before, 5000 * 300)
