"""Celery with each kind of pool. tasks.py is imported before the pool forks its processes."""

import signal

import pytest

import redlock
from framework import FrameworkTest
from support import needs, until

pytest.importorskip("celery")
pytest.importorskip("redis")

from celery.exceptions import SoftTimeLimitExceeded, TimeLimitExceeded  # noqa: E402

import tasks  # noqa: E402


class Celery:
    """The tests for each kind of pool."""

    def setUp(self):
        super().setUp()
        with tasks.app.connection() as broker:
            broker.default_channel.client.flushall()  # It may have tasks of the last test.
        pool = type(self).__name__.lower()
        command = ["celery", "--app=tasks", "worker", "--without-mingle", "--pool", pool]
        self.worker = self.start(*command, "--concurrency=4")

    def test_no_two_tasks_have_a_lock_at_once(self):
        invoices = [tasks.make_invoice.delay() for _ in range(40)]
        self.assertEqual(sorted(invoice.get() for invoice in invoices), list(range(1, 41)))
        with self.nodes.lock("report"):
            self.assertEqual(tasks.make_report.delay().get(), "is being made")
        self.assertEqual(tasks.make_report.delay().get(), "made")
        # A worker that is told to end lets its tasks come to their end, and so to their locks.
        with self.nodes.lock("invoices", ttl=60):
            invoice = tasks.make_invoice.delay()
            self.await_waiting("invoices")
            self.worker.send_signal(signal.SIGTERM)
        self.assertEqual(invoice.get(), 41)
        self.assertEqual(self.worker.wait(), 0)
        self.check_free("invoices")

    def test_tasks_that_cannot_have_their_lock_do_not_hold_up_others(self):
        with self.nodes.lock("invoices", ttl=60):
            invoices = [tasks.make_invoice_later.delay() for _ in range(5)]
            self.assertEqual(tasks.make_report.delay().get(), "made")
            with self.assertRaisesRegex(redlock.Held, "lock 'invoices': held"):
                tasks.make_invoice_later.apply_async(retries=600).get()  # The last try.
        self.assertEqual(sorted(invoice.get() for invoice in invoices), list(range(1, 6)))
        with self.nodes.lock("invoices", ttl=60):
            self.check_time_limits()
            invoice = tasks.make_invoice.delay()
            # Celery 5.6 cancels only the tasks that it knows have started, and waits for others.
            until(lambda: invoice.id in str(tasks.app.control.inspect(limit=1).active()))
            self.await_waiting("invoices")
            self.worker.send_signal(signal.SIGQUIT)  # Now it does not wait for its tasks.
            self.worker.wait()
        self.check_free("invoices")

    def check_time_limits(self):
        """While another client has the lock."""
        for name, error in self.time_limits.items():
            invoice = tasks.make_invoice.apply_async(**{name: 1})
            with self.assertRaises(error):
                invoice.get()


class Prefork(Celery, FrameworkTest):
    time_limits = {"soft_time_limit": SoftTimeLimitExceeded, "time_limit": TimeLimitExceeded}


@needs("gevent")
class Gevent(Celery, FrameworkTest):
    time_limits = {"time_limit": TimeLimitExceeded}


@needs("eventlet")
class Eventlet(Celery, FrameworkTest):
    time_limits = {}  # Celery has none there.
