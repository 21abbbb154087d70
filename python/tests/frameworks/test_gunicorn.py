"""gunicorn with each kind of worker. web.py is imported before the workers are forked."""

import concurrent.futures
import signal
import threading

from framework import FrameworkTest
from support import needs


@needs("gunicorn")
class Gunicorn:
    """The tests for each kind of worker."""

    options = ()

    def serve(self, *options):
        address = f"127.0.0.1:{self.port}"
        kind = type(self).__name__.lower()
        command = ["gunicorn", "--preload", "--bind", address, "--worker-class", kind]
        program = self.start(*command, *self.options, *options, "web:application")
        self.await_answer("/")
        return program

    def end(self, program):
        program.send_signal(signal.SIGTERM)
        self.assertEqual(program.wait(), 0)
        self.check_free("invoices")

    def test_workers_exclude_each_other_also_while_they_are_replaced(self):
        program = self.serve("--workers=2", "--max-requests=15")
        reload = threading.Timer(0.2, program.send_signal, [signal.SIGHUP])
        reload.start()
        self.check_invoices("/invoice", 100)
        reload.join()
        self.end(program)

    def test_the_end_does_not_wait_for_a_lock(self):
        program = self.serve("--graceful-timeout=1")
        with self.nodes.lock("invoices", ttl=60), self.expect_no_answer("/invoice"):
            self.await_waiting("invoices")
            program.send_signal(signal.SIGTERM)
            program.wait()
        self.check_free("invoices")


class OtherRequests:
    def test_other_requests_are_answered_while_some_wait(self):
        program = self.serve()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            with self.nodes.lock("invoices", ttl=60):
                invoices = pool.submit(self.check_invoices, "/invoice", 10)
                self.await_waiting("invoices")
                self.assertEqual(self.get("/"), "hello")
            invoices.result()
        self.end(program)


class Sync(Gunicorn, FrameworkTest):
    def test_a_worker_whose_time_is_up_stops_waiting(self):
        program = self.serve("--timeout=1")
        with self.nodes.lock("invoices", ttl=60), self.expect_no_answer("/invoice"):
            self.await_waiting("invoices")
        self.check_invoices("/invoice", 10)
        self.end(program)


class Gthread(Gunicorn, OtherRequests, FrameworkTest):
    options = ("--threads=20",)


@needs("gevent")
class Gevent(Gunicorn, OtherRequests, FrameworkTest):
    pass


@needs("eventlet", "gunicorn.workers.geventlet")  # gunicorn 26 has no such worker.
class Eventlet(Gunicorn, OtherRequests, FrameworkTest):
    options = ("--graceful-timeout=4",)  # Its workers let this pass even if they have no request.

    def get_one(self, path):
        """Its workers also drop connections when they end, before the application sees them."""
        while True:
            try:
                return self.get(path)
            except ConnectionError:
                pass
