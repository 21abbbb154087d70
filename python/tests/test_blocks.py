"""What `with ... as lock` binds, and what is left of a block when it is over."""

import asyncio
import concurrent.futures
import contextlib
import gc
import sys
import unittest
import weakref
from unittest import mock

import redlock
import redlock.asyncio
from support import URLS

NO_LEASE = (False, 0, None, -1)


def lease(lock):
    return lock.held, lock.fence, lock.token, lock.permit


def in_thread(call, *arguments):
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        return pool.submit(call, *arguments).result()


@contextlib.contextmanager
def time_limit_at(function):
    """Raise on entry to the function, as a signal handler can. Keeps the exception's traceback."""

    def trace(frame, *_):
        if frame.f_code.co_name == function:
            raise error

    error, before = TimeoutError(), sys.gettrace()
    sys.settrace(trace)
    try:
        with contextlib.suppress(TimeoutError):
            yield error
    finally:
        sys.settrace(before)
    assert error.__traceback__ is not None


class Threads(unittest.TestCase):
    def setUp(self):
        self.client = redlock.Client(URLS, ttl=60, node_timeout=5)
        self.addCleanup(self.client.close)

    def test_a_finished_block_does_not_see_or_touch_the_next_lease(self):
        for options in ({"fence": True}, {"permits": 2}, {"token": "one for all"}):
            shared = self.client.lock(f"finished {options}", **options)
            with shared as late:
                pass
            with shared as lock:
                self.assertEqual([lease(late), in_thread(lease, late)], [NO_LEASE] * 2)
                for method in (late.extend, late.release, late.leave):
                    self.assertRaises(redlock.Lost, method)
                    self.assertRaises(redlock.Lost, in_thread, method)
                lock.extend()

    def test_a_helper_that_is_paused_within_a_call_does_not_see_the_next_lease(self):
        def paused(handle, fence=redlock._library.mutex_fence):
            shared.__exit__(None, None, None)
            shared.acquire()
            return fence(handle)

        shared = self.client.lock("paused", fence=True)
        lock = shared.__enter__()
        with mock.patch("redlock._library.mutex_fence", paused):
            self.assertEqual(lock.fence, 0)

    def test_a_helper_that_is_paused_within_held_does_not_see_the_next_lease(self):
        def paused(handle, held=redlock._library.mutex_held):
            patch.stop()
            shared.__exit__(None, None, None)
            shared.__enter__()
            return held(handle)

        shared = self.client.lock("paused in held")
        lock = shared.__enter__()
        patch = mock.patch("redlock._library.mutex_held", paused)
        self.addCleanup(mock.patch.stopall)
        with mock.patch.object(redlock._expiry.Expiry, "check"):  # Its thread would call paused().
            patch.start()
            self.assertFalse(lock.held)

    def test_any_thread_sees_the_lease_of_each_block(self):
        shared = self.client.lock("two blocks", permits=2)
        theirs = in_thread(shared.__enter__)
        with shared as mine:
            self.assertEqual({mine.permit, theirs.permit}, {0, 1})
            self.assertEqual(in_thread(lease, mine), lease(shared))
            in_thread(mine.extend)
            theirs.__exit__(None, None, None)
            self.assertEqual((mine.held, theirs.held), (True, False))

    def test_it_can_be_acquired_again(self):
        shared = self.client.lock("again")
        with shared as lock:
            for each in (lock, shared):
                each.release()
                each.acquire()
                self.assertTrue(in_thread(lock.locked))
        in_thread(lock.acquire)
        self.assertTrue(lock.held and shared.held)
        in_thread(lock.release)
        with lock as inner:
            self.assertTrue(lock.held and inner.held and in_thread(lock.locked))
        with shared:
            self.assertFalse(lock.held or inner.held)

    def test_threads_can_share_it_as_a_lock_object(self):
        def work():
            lock.acquire()
            permit = lock.permit
            lock.release()
            return permit

        with self.client.lock("shared again", permits=2) as lock:
            self.assertEqual({in_thread(work), lock.permit}, {0, 1})

    def test_it_passes_for_its_lock(self):
        class Plain(redlock.Lock):
            def count(self):
                self.calls.append(1)
                return super().locked()

        class Slots:
            __slots__ = ("calls",)

        class Slotted(Slots, Plain):
            __slots__ = ("note",)

        for kind in (Plain, Slotted):
            shared = kind(self.client, "subclass")
            shared.calls = []
            with shared as lock:
                self.assertIs(type(lock), kind)
                self.assertTrue(in_thread(lock.count))
                self.assertFalse(hasattr(lock, "note"))
            shared.note = "written"
            with shared as other:
                self.assertFalse(lock.count())
            self.assertEqual((len(shared.calls), other.note), (2, "written"))
            self.assertEqual(len({shared, lock, other}), 1)
            self.assertFalse(lock != shared or lock == kind(self.client, "subclass"))

    def test_the_finalizer_of_a_subclass_runs_only_for_the_lock_itself(self):
        class Hooked(redlock.Lock):
            def __del__(self):
                calls.append("del")

        calls = []
        with Hooked(self.client, "hooks"):
            self.assertEqual(calls, [])
        self.assertEqual(calls, ["del"])

    def test_it_keeps_its_lock_alive(self):
        with self.client.lock("collected") as lock:
            pass
        gc.collect()
        self.assertTrue(lock.acquire())

    def test_it_is_freed_without_the_garbage_collector(self):
        gc.disable()
        self.addCleanup(gc.enable)
        lock, earlier = self.client.lock("freed"), []
        for _ in range(3):
            earlier.append(weakref.ref(lock))
            with lock as lock:
                pass
        del lock
        self.assertEqual([each() for each in earlier], [None] * 3)

    def test_a_time_limit_at_the_end_of_a_block_ends_its_lease(self):
        for keep in (False, True):
            lock = self.client.lock(f"time limit {keep}", renew=True, keep=keep)
            with time_limit_at("_to_end"), lock:
                pass
            self.assertFalse(lock.held)
        self.assertTrue(self.client.lock("time limit False").acquire(timeout=30))
        self.assertIsNotNone(self.client.peek("time limit True"))

    def test_a_time_limit_before_the_exit_method_leaves_the_lease_to_its_thread(self):
        lock = self.client.lock("before exit", renew=True)
        with time_limit_at("__exit__"), lock:
            pass
        self.assertRaisesRegex(redlock.Error, "already held", lock.__enter__)
        lock.release()
        gc.collect()
        with lock:
            self.assertTrue(lock.held)

    def test_a_dropped_exit_stack_keeps_its_lease(self):
        with contextlib.ExitStack() as stack:
            lock = stack.enter_context(self.client.lock("popped"))
            stack.pop_all()
        gc.collect()
        lock.release()


class Tasks(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.client = redlock.asyncio.Client(URLS, ttl=60, node_timeout=5)
        self.addAsyncCleanup(self.client.close)

    async def test_canceled_work_does_not_see_the_next_lease(self):
        async def request():
            async with shared as lock:
                await bound.put(lock)
                await asyncio.Event().wait()

        shared, bound = self.client.lock("canceled", fence=True), asyncio.Queue()
        first = asyncio.create_task(request())
        late = await bound.get()
        first.cancel()
        async with shared as lock:
            self.assertEqual(in_thread(lease, late), NO_LEASE)
            self.assertEqual(in_thread(lease, lock), lease(shared))
            await late.lost()
            for call in (late.extend(), late.release(), late.while_held(asyncio.sleep(0))):
                with self.assertRaises(redlock.Lost):
                    await call

    async def test_a_time_limit_at_either_end_of_a_block_ends_its_lease(self):
        for function in ("_to_end", "_exit", "_release", "_copy"):
            lock = self.client.lock(function, renew=True)
            with time_limit_at(function):
                async with lock:
                    pass
            self.assertFalse(lock.held, function)
            self.assertTrue(await lock.acquire(timeout=30))
