"""Threads and tasks that share one lock object, as they share a threading.Lock."""

import asyncio
import concurrent.futures
import contextlib
import contextvars
import gc
import inspect
import pydoc
import sys
import threading
import time
import unittest
from unittest import mock

import redlock
import redlock.asyncio
from support import URLS, until


def run(call, *arguments):
    """In another thread. Returns what it returns or raises."""
    ends = []

    def work():
        try:
            ends.append(call(*arguments))
        except redlock.Error as trouble:
            ends.append(trouble)

    thread = threading.Thread(target=work)
    thread.start()
    thread.join()
    return ends[0]


def plain_block(lock):
    with lock:
        yield


def stacked_block(lock):
    with contextlib.ExitStack() as stack:
        stack.enter_context(lock)
        yield


def wrapped_block(lock):
    with contextlib.contextmanager(plain_block)(lock):
        yield


class Threads(unittest.TestCase):
    def setUp(self):
        self.client = redlock.Client(URLS)
        self.addCleanup(self.client.close)

    def is_free(self, name):
        other = self.client.lock(name)
        free = other.acquire(blocking=False)
        if free:
            other.release()
        return free

    def test_an_exit_method_belongs_to_the_block_that_is_entered_next(self):
        def enter(lock):
            exits.append(lock.__exit__)
            lock.__enter__()

        lock, exits = self.client.lock("same name", permits=2, ttl=30), []
        thread = threading.Thread(target=enter, args=(lock,))
        thread.start()
        thread.join()
        with lock:
            exits[0](None, None, None)  # This ends the lease of the other thread.
            self.assertTrue(lock.held)

    def test_one_at_a_time_has_it(self):
        lock, inside, most, turns = self.client.lock("one object", renew=True), [], [], []

        def work():
            for _ in range(10):
                with lock:
                    inside.append(1)
                    most.append(len(inside))
                    time.sleep(0.0005)
                    turns.append(lock.held)
                    inside.pop()

        threads = [threading.Thread(target=work) for _ in range(8)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual((max(most), turns), (1, [True] * 80))
        self.assertFalse(lock.held)
        self.assertTrue(self.is_free("one object"))

    def test_another_thread_may_ask_extend_and_release(self):
        lock = self.client.lock("handed", fence=True, ttl=30)
        lock.acquire()
        self.assertTrue(run(lambda: lock.held and lock.fence and lock.token and lock.validity))
        self.assertIsNone(run(lock.extend))
        self.assertIsNone(run(lock.release))
        self.assertFalse(lock.held)
        self.assertTrue(self.is_free("handed"))

    def test_a_thread_that_has_not_got_it_releases_nothing(self):
        lock = self.client.lock("tried", ttl=30)
        lock.acquire()

        def careless():
            lock.acquire(blocking=False)
            lock.release()

        trouble = run(careless)
        self.assertIsInstance(trouble, redlock.NotHeld)
        self.assertIn("not held by this thread or task", str(trouble))
        self.assertTrue(lock.held)
        self.assertFalse(self.is_free("tried"))

    def test_a_with_block_keeps_its_lease_whatever_other_threads_do(self):
        """Such as a view that failed before it had the lock, and releases it in "finally"."""
        for options in ({}, {"token": "mine"}):
            with self.client.lock("block", ttl=30, **options) as lock:
                self.assertTrue(run(lambda: lock.held))
                self.assertIsInstance(run(lock.release), redlock.NotHeld)
                self.assertTrue(lock.held)
                self.assertFalse(self.is_free("block"))

    def let_it_end(self, lock):
        """Another thread gets the lock as soon as this thread's lease is over, and keeps the
        lock."""
        lock.acquire()
        self.assertIs(run(lock.acquire, True, 20), True)

    def test_a_thread_that_has_not_got_it_releases_no_later_lease(self):
        """acquire() with its result ignored, and release() in "finally"."""
        lock, refused, late = self.client.lock("careless", ttl=30), threading.Event(), []

        def careless():
            lock.acquire(blocking=False)
            refused.set()
            until(lambda: late)
            with self.assertRaisesRegex(redlock.NotHeld, "not held by this thread"):
                lock.release()

        lock.acquire()
        thread = threading.Thread(target=careless)
        thread.start()
        refused.wait()
        lock.release()
        run(lock.acquire)
        late.append(True)
        thread.join()
        self.assertIsNotNone(self.client.peek("careless"))

    def test_a_late_release_does_not_release_the_next_holder(self):
        lock = self.client.lock("late", ttl=1)
        self.let_it_end(lock)
        with self.assertRaises(redlock.Lost):
            lock.release()
        self.assertFalse(self.is_free("late"))

    def test_a_with_block_does_not_release_the_next_holder(self):
        lock = self.client.lock("late with", ttl=1, renew=False)
        with self.assertRaises(redlock.Lost):
            with lock:
                while lock.held:
                    time.sleep(0.01)
                self.assertIs(run(lock.acquire, True, 20), True)
                lock.release()  # And once more, at the end of the block.
        self.assertFalse(self.is_free("late with"))

    def test_a_with_block_that_has_released_does_not_release_the_next_holder(self):
        lock = self.client.lock("early", ttl=30)
        with self.assertRaises(redlock.NotHeld):
            with lock:
                lock.release()
                self.assertIs(run(lock.acquire, True, 20), True)
        self.assertFalse(self.is_free("early"))

    def test_extend_without_a_lock(self):
        lock = self.client.lock("extended", ttl=30)
        for _ in range(2):
            with self.assertRaisesRegex(redlock.NotHeld, "released before, or never acquired"):
                lock.extend()
            lock.acquire()
            lock.extend()
            lock.release()

    def test_twice_by_one_thread(self):
        lock = self.client.lock("twice", ttl=30)
        lock.acquire()
        self.assertIs(lock.acquire(blocking=False), False)
        with self.assertRaisesRegex(redlock.Error, "lock 'twice': .*wait for itself"):
            lock.acquire()
        self.assertTrue(lock.held)
        lock.release()
        self.assertTrue(self.is_free("twice"))

    def test_waiting_for_a_second_permit_or_read_lock_is_an_error(self):
        for options in ({"permits": 3}, {"shared": True}):
            with self.client.lock(f"second {options}", wait=30, ttl=60, **options) as lock:
                for call in (lambda: lock.acquire(timeout=30), lock.acquire, lock.__enter__):
                    with self.assertRaisesRegex(redlock.Error, "separate lock object") as caught:
                        call()
                    self.assertNotIsInstance(caught.exception, redlock.Held)
                self.assertIs(lock.acquire(blocking=False), False)
                self.assertIs(lock.acquire(timeout=0), False)
        for options in ({}, {"permits": 1}):
            with self.client.lock(f"second {options}", ttl=60, **options) as lock:
                self.assertIs(lock.acquire(timeout=30), False)

    def test_a_lock_with_a_token_is_for_one_thread_at_a_time(self):
        """They would have the same token, and release each other's lease."""
        lock = self.client.lock("token", token="one for all")
        lock.acquire()
        for arguments in ((), (False,), (True, 5)):
            trouble = run(lock.acquire, *arguments)
            self.assertRegex(str(trouble), "only one thread or task at a time")
        self.assertTrue(lock.held)
        run(lock.release)
        self.assertIs(run(lock.acquire), True)
        lock.release()

    def test_threads_that_have_ended_are_forgotten(self):
        lock = self.client.lock("many threads", ttl=0.1)
        for _ in range(20):
            self.assertIs(run(lock.acquire, True, 20), True)  # And its lease ends by itself.
        gc.collect()
        kept = [each for each in gc.get_objects() if isinstance(each, redlock._mutex.Mutex)]
        self.assertLess(len(kept), 10)

    def test_threads_may_do_all_at_the_same_time(self):
        lock, ends = self.client.lock("race", ttl=30), []

        def work():
            for turn in range(50):
                if lock.acquire(timeout=turn % 2 * 30):
                    lock.release()
            ends.append("well")

        self.addCleanup(sys.setswitchinterval, sys.getswitchinterval())
        sys.setswitchinterval(1e-6)
        threads = [threading.Thread(target=work) for _ in range(20)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(ends, ["well"] * 20)

    def pool(self, threads):
        pool = concurrent.futures.ThreadPoolExecutor(threads)
        self.addCleanup(pool.shutdown, wait=False)
        return pool

    def test_a_late_block_ends_its_own_lease_on_the_thread_of_the_next(self):
        for block in (plain_block, stacked_block, wrapped_block):
            with self.subTest(block.__name__):
                lock = self.client.lock(block.__name__, ttl=30)
                late, following = block(lock), block(lock)
                run(next, late)
                self.client.lock(lock.name, token=lock.token).release()
                self.assertIsInstance(run(lock.extend), redlock.Lost)
                next(following)
                self.assertRaises(redlock.Lost, next, late)
                self.assertTrue(lock.held)
                self.assertFalse(self.is_free(lock.name))
                self.assertIsNone(run(next, following, None))
                self.assertTrue(self.is_free(lock.name))

    def test_one_thread_of_a_pool_begins_two_blocks(self):
        """Each job has its own context, as in FastAPI."""
        lock, pool = self.client.lock("two jobs", ttl=30, fence=True), self.pool(1)
        first, second = plain_block(lock), plain_block(lock)
        pool.submit(contextvars.copy_context().run, next, first).result()
        waits = pool.submit(contextvars.copy_context().run, next, second)
        until(lambda: lock._leases.busy or waits.done())
        self.assertTrue(lock.held and lock.fence)
        next(first, None)
        waits.result()
        self.assertTrue(pool.submit(lambda: lock.held).result())
        pool.submit(next, second, None).result()
        self.assertTrue(self.is_free("two jobs"))

    def test_a_late_job_on_a_pool_of_one_thread_does_not_see_the_next_lease(self):
        lock = self.client.lock("late job", ttl=60, fence=True)
        late, following = self.pool(1), self.pool(1)
        late.submit(lock.acquire).result()
        self.client.lock(lock.name, token=lock.token).release()
        self.assertIsInstance(late.submit(lock.extend).exception(), redlock.Lost)
        following.submit(lock.acquire).result()
        self.assertEqual(late.submit(lambda: (lock.held, lock.fence)).result(), (False, 0))
        self.assertIsInstance(late.submit(lock.release).exception(), redlock.Lost)
        following.submit(lock.release).result()

    def test_a_leader_on_a_pool_of_one_thread_remains_the_leader(self):
        def tick(timeout):
            return lock.acquire(timeout > 0, timeout) or lock.held

        client = redlock.Client(URLS, ttl=60, node_timeout=5)
        self.addCleanup(client.close)
        lock, leader, other = client.lock("leader"), self.pool(1), self.pool(1)
        self.assertEqual(list(leader.map(tick, [30, 0, 0])), [True] * 3)
        self.assertFalse(other.submit(tick, 0).result())
        self.assertEqual(list(leader.map(tick, [1, 0])), [True] * 2)
        leader.submit(lock.release).result()

    def test_the_jobs_on_one_thread_are_one_caller(self):
        for options in ({}, {"permits": 3}):
            lock, pool = self.client.lock(f"jobs {options}", ttl=60, **options), self.pool(1)
            pool.submit(lock.acquire).result()
            for call in (lock.acquire, lock.__enter__):
                self.assertIn("already held", str(pool.submit(call).exception()))
            self.assertIs(pool.submit(lock.acquire, False).result(), False)
            pool.submit(lock.release).result()
            self.assertIsNone(self.client.peek(lock.name))

    def test_a_copied_context_is_another_caller(self):
        def release():
            until(lambda: lock._leases.busy)
            lock.release()

        def work():
            contextvars.copy_context().run(lock.acquire)
            threading.Thread(target=release).start()
            return contextvars.copy_context().run(lock.acquire)

        lock = self.client.lock("contexts", ttl=30)
        self.assertIs(run(work), True)

    def test_threads_pass_a_lease_on_until_they_compete(self):
        lock, one, other = self.client.lock("jobs", renew=True), self.pool(1), self.pool(1)
        for acquirer, releaser in (one, other), (other, one), (one, other):
            acquirer.submit(lock.acquire).result()
            releaser.submit(lock.release).result()
        one.submit(lock.acquire).result()
        self.assertIs(other.submit(lock.acquire, False).result(), False)
        self.assertIsInstance(other.submit(lock.release).exception(), redlock.NotHeld)
        self.assertFalse(other.submit(lock.locked).result())
        lock.release()  # This thread has not competed.
        self.assertTrue(self.is_free("jobs"))

    def lose(self, lock):
        """Sooner than by its TTL."""
        self.client.lock(lock.name, token=lock.token).release()
        self.assertRaises(redlock.Lost, lock.extend)

    def expect_ambiguous(self, lock, call=run):
        for name in ("held", "validity", "fence", "token", "permit"):
            self.assertIn("several leases", str(call(getattr, lock, name)), name)
        for method in (lock.locked, lock.release, lock.extend, lock.leave):
            self.assertIsInstance(call(method), redlock.NotHeld)
        self.assertIn("several leases", str(call(lambda: lock.__exit__(KeyError, None, None))))

    def test_several_leases_are_ambiguous_for_others(self):
        lock = self.client.lock("readers", shared=True, ttl=30)
        other = plain_block(lock)
        with lock:
            self.assertIs(run(lambda: lock.held), True)
            run(next, other)
            self.expect_ambiguous(lock)
            next(other, None)
            self.assertTrue(lock.held)
        self.assertTrue(self.is_free("readers"))

    def test_a_lost_lease_is_ambiguous_for_others_even_if_its_thread_has_ended(self):
        lock = self.client.lock("lost orphans", ttl=60)
        for _ in range(12):
            run(lambda: lock.acquire() and self.lose(lock))
            lock.acquire()
            self.expect_ambiguous(lock)
            lock.release()

    def test_two_blocks_of_one_thread_are_ambiguous_except_for_their_exits(self):
        lock, pool = self.client.lock("one thread", ttl=60), self.pool(1)
        late, following = plain_block(lock), plain_block(lock)
        pool.submit(next, late).result()
        self.lose(lock)
        pool.submit(next, following).result()
        self.expect_ambiguous(lock, lambda *call: pool.submit(*call).exception())
        self.assertIn("several leases", str(pool.submit(lock.acquire).exception()))
        self.assertIsInstance(pool.submit(next, late).exception(), redlock.Lost)
        self.assertFalse(self.is_free("one thread"))
        next(following, None)
        self.assertTrue(self.is_free("one thread"))

    def test_a_permit_stays_with_its_block_when_another_block_exits_on_its_thread(self):
        for block in (plain_block, stacked_block, wrapped_block):
            shared = self.client.lock(f"permits {block.__name__}", ttl=60, permits=2)
            other = block(shared)
            run(next, other)
            with shared as lock:
                next(other, None)
                lock.extend()
            self.assertIsNone(self.client.peek(shared.name))

    def test_a_thread_cannot_enter_directly_until_it_has_exited(self):
        lock = self.client.lock("direct", ttl=60)
        with self.assertRaises(redlock.Lost), contextlib.ExitStack() as stack:
            lock.__enter__()
            stack.push(lock)
            self.lose(lock)
            self.assertRaisesRegex(redlock.Error, "already held", lock.__enter__)
        self.assertTrue(self.is_free("direct"))

    def test_a_stored_exit_method_is_ambiguous_for_a_thread_with_its_own_block(self):
        lock, pool = self.client.lock("stored for two", ttl=60, permits=2), self.pool(1)
        begin, end = lock.__enter__, lock.__exit__
        mine, theirs = begin(), pool.submit(begin).result()
        self.assertIn("several leases", str(pool.submit(end, None, None, None).exception()))
        end(None, None, None)
        self.assertRaises(redlock.NotHeld, end, None, None, None)
        self.assertIsInstance(run(end, None, None, None), redlock.NotHeld)
        self.assertEqual((mine.held, theirs.held), (False, True))

    def test_an_exit_method_does_not_end_the_block_of_another_lock(self):
        with contextlib.ExitStack() as stack:
            first, second = self.client.lock("pushed"), self.client.lock("not pushed")
            first.__enter__()
            stack.push(first)
            second.__enter__()
        self.assertEqual((first.held, second.held), (False, True))

    def test_a_callback_sees_only_the_lease_that_it_is_about(self):
        def on_lost(_):
            until(lambda: is_taken)
            seen.append((lock.held, lock.fence))

        lock = self.client.lock("callback", ttl=60, fence=True, on_lost=on_lost)
        is_taken, seen = [], []
        lock.acquire()
        self.lose(lock)
        self.assertRaises(redlock.Lost, lock.release)
        is_taken.append(run(lock.acquire))
        until(lambda: seen)
        self.assertEqual(seen, [(False, 0)])

    def test_a_block_that_acquires_again_ends_the_new_lease(self):
        with self.client.lock("again", ttl=30) as lock:
            lock.release()
            lock.acquire()
        self.assertTrue(self.is_free("again"))

    def test_the_exit_method_may_be_stored(self):
        lock = self.client.lock("stored exit", ttl=30)
        begin, end = lock.__enter__, lock.__exit__
        for _ in range(2):
            begin()
            end(None, None, None)
        self.assertTrue(self.is_free("stored exit"))

    def test_a_late_release_by_token_does_not_release_the_next_holder(self):
        lock = self.client.lock("late token", ttl=2, token="one for all")
        lock.acquire()
        until(lambda: not lock.held)
        self.assertIs(run(lock.acquire), True)
        self.assertRaises(redlock.Lost, lock.release)
        self.assertFalse(self.is_free("late token"))

    def test_the_exception_of_a_late_block_shows_the_loss(self):
        lock = self.client.lock("both", ttl=0.5, renew=False)
        with self.assertRaises(KeyError) as caught, lock:
            until(lambda: not lock.held)
            raise KeyError
        self.assertIsInstance(caught.exception.__context__, redlock.Lost)

    def test_a_thread_that_waits_for_itself_is_warned_once(self):
        def on_waiting(inner, _):
            if logs.output:
                turns.append(1)
            if len(turns) == 2:
                inner.cancel()

        turns = []
        with self.client.lock(["a", "nested"], renew=True), self.assertLogs("redlock") as logs:
            inner = self.client.lock("nested", on_waiting=on_waiting)
            self.assertRaises(redlock.Cancelled, inner.acquire)
        self.assertEqual(len(logs.output), 1)
        self.assertIn("waits for itself", logs.output[0])


class Tasks(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.client = redlock.asyncio.Client(URLS)
        self.addAsyncCleanup(self.client.close)

    async def test_one_at_a_time_has_it(self):
        lock, inside, most, turns = self.client.lock("one for tasks", renew=True), [], [], []

        async def work():
            async with lock:
                inside.append(1)
                most.append(len(inside))
                await asyncio.sleep(0)
                turns.append(lock.held)
                inside.pop()

        await asyncio.gather(*(work() for _ in range(100)))
        self.assertEqual((max(most), turns), (1, [True] * 100))
        self.assertFalse(lock.held)

    async def test_another_task_may_extend_and_release(self):
        lock = self.client.lock("handed task", ttl=30)
        await asyncio.create_task(lock.acquire())
        self.assertTrue(lock.held)
        await lock.extend()
        await asyncio.create_task(lock.release())
        self.assertIs(await self.client.lock("handed task").acquire(blocking=False), True)

    async def test_a_late_release_does_not_release_the_next_holder(self):
        async def following():
            return await lock.acquire(timeout=20)

        lock = self.client.lock("late task", ttl=1)
        await lock.acquire()
        self.assertIs(await asyncio.create_task(following()), True)
        with self.assertRaisesRegex(redlock.Error, "release the expired lease"):
            await asyncio.create_task(lock.acquire(timeout=20))
        with self.assertRaises(redlock.Lost):
            await lock.release()
        self.assertIs(await self.client.lock("late task").acquire(blocking=False), False)

    async def test_calls_under_wait_for_and_shield_belong_to_their_caller(self):
        async def work(lock):
            await asyncio.wait_for(lock.acquire(), 60)
            self.assertTrue(lock.held)
            await asyncio.wait_for(lock.while_held(asyncio.sleep(0.01)), 60)
            await asyncio.shield(lock.release())
            self.assertFalse(lock.held)

        for options in ({}, {"shared": True}, {"permits": 2}):
            lock = self.client.lock(f"wait_for {options}", ttl=30, **options)
            await asyncio.gather(*(work(lock) for _ in range(5)))

    async def test_a_task_gets_one_permit_even_if_it_asks_twice_at_once(self):
        lock = self.client.lock("gathered", ttl=30, permits=2)
        results = await asyncio.gather(lock.acquire(), lock.acquire(), return_exceptions=True)
        results.remove(True)
        self.assertIn("separate lock object", str(results[0]))
        await lock.release()
        self.assertTrue(await self.client.drain(timeout=20))

    async def test_while_held_stops_its_work_if_the_lease_is_ambiguous(self):
        async def reader():
            await lock.acquire()

        lock = self.client.lock("task readers", ttl=30, shared=True)
        await asyncio.gather(reader(), reader())
        work = asyncio.create_task(asyncio.sleep(30))
        for call in (lock.while_held(work), lock.lost()):
            with self.assertRaisesRegex(redlock.NotHeld, "several leases"):
                await call
        self.assertTrue(work.cancelled())

    async def test_a_subclass_that_waits_before_it_enters_ends_its_own_lease(self):
        class Slow(redlock.asyncio.Lock):
            async def __aenter__(self):
                await asyncio.sleep(0)
                return await super().__aenter__()

        async def work(seconds):
            async with shared as lock:
                await asyncio.sleep(seconds)
                await lock.extend()

        shared = Slow(self.client, "slow", ttl=30, permits=2)
        await asyncio.gather(work(0.2), work(0.1))
        self.assertIsNone(await self.client.peek("slow"))

    async def test_a_late_release_under_shield_does_not_release_the_next_holder(self):
        lock = self.client.lock("late shield", ttl=2)
        await asyncio.wait_for(lock.acquire(), 60)
        await lock.lost()

        async def following():
            await asyncio.wait_for(lock.acquire(), 60)

        await asyncio.create_task(following())
        with self.assertRaises(redlock.Lost):
            await asyncio.shield(lock.release())
        self.assertIsNotNone(await self.client.peek("late shield"))

    async def test_a_task_acquires_again_after_an_expiry(self):
        lock = self.client.lock("expires", ttl=2)
        await asyncio.create_task(lock.acquire())
        await lock.lost()
        await asyncio.create_task(lock.acquire())
        await lock.release()

    async def test_a_child_task_sees_the_lease_of_a_block_while_others_wait(self):
        async def child():
            return lock.held and await lock.while_held(asyncio.sleep(0, lock.fence))

        async def work():
            async with contextlib.AsyncExitStack() as stack:
                await stack.enter_async_context(lock)
                self.assertEqual(await asyncio.create_task(child()), lock.fence)
                self.assertTrue(await loop.run_in_executor(None, lock.locked))

        lock, loop = self.client.lock("children", ttl=30, fence=True), asyncio.get_running_loop()
        await asyncio.gather(*(work() for _ in range(5)))

    async def test_an_exit_stack_ends_its_own_lease_in_another_task(self):
        lock = self.client.lock("stacks", permits=2, ttl=30)
        theirs = contextlib.AsyncExitStack()
        await asyncio.create_task(theirs.enter_async_context(lock))
        async with lock:
            await theirs.aclose()
            self.assertTrue(lock.held)

    async def lose(self, lock):
        """Sooner than by its TTL."""
        await self.client.lock(lock.name, token=lock.token).release()
        with self.assertRaises(redlock.Lost):
            await lock.extend()

    async def test_a_stored_method_belongs_to_the_task_that_calls_it(self):
        async def following():
            await acquire()

        async def late():
            await acquire()
            await self.lose(lock)
            await asyncio.get_running_loop().create_task(following())
            with self.assertRaises(redlock.Lost):
                await release()

        lock = self.client.lock("stored", ttl=30)
        acquire, release = lock.acquire, lock.release
        await asyncio.create_task(late())
        self.assertIsNotNone(await self.client.peek("stored"))

    async def test_work_under_while_held_is_its_own_caller_for_other_locks(self):
        async def careless():
            with self.assertRaises(redlock.NotHeld):
                await inner.release()

        inner = self.client.lock("inner", ttl=30)
        async with self.client.lock("outer", ttl=30) as outer, inner:
            await asyncio.create_task(outer.while_held(careless()))
            self.assertTrue(inner.held)

    async def test_a_block_that_acquires_again_under_wait_for_ends_the_new_lease(self):
        async with self.client.lock("again task", ttl=30) as lock:
            await lock.release()
            await asyncio.wait_for(lock.acquire(), 60)
            self.assertTrue(lock.held)
        self.assertIsNone(await self.client.peek("again task"))

    async def test_the_methods_look_like_methods(self):
        kind, lock = redlock.asyncio.Lock, self.client.lock("looks")
        for method in (kind.acquire, lock.acquire, lock.__aexit__):
            self.assertTrue(inspect.iscoroutinefunction(method))
        self.assertEqual(lock.release, lock.release)
        self.assertEqual(list(inspect.signature(lock.acquire).parameters), ["blocking", "timeout"])
        for each in (kind, redlock.Lock):
            self.assertNotIn("partial", pydoc.render_doc(each))
        for double in (mock.create_autospec(kind, instance=True), mock.create_autospec(lock)):
            await double.acquire(timeout=1)
            double.acquire.assert_awaited_once_with(timeout=1)
        with mock.patch.object(kind, "release", autospec=True) as release:
            await lock.release()
        release.assert_awaited_once_with(lock)

    async def test_twice_by_one_task(self):
        lock = self.client.lock("twice by a task", ttl=30)
        async with lock:
            self.assertIs(await lock.acquire(blocking=False), False)
            with self.assertRaisesRegex(redlock.Error, "wait for itself"):
                await lock.acquire()
            self.assertTrue(lock.held)

    async def test_tasks_and_threads_have_a_client_each(self):
        """What one of them has, the other one waits for."""
        with redlock.Client(URLS) as threads:
            lock = threads.lock("both")
            async with self.client.lock("both"):
                waiting = asyncio.get_running_loop().run_in_executor(None, lock.acquire)
                await asyncio.sleep(0.1)
                self.assertFalse(waiting.done())
            self.assertTrue(await waiting)
            until(lambda: lock.held)
            lock.release()
