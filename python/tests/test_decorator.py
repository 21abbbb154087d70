"""A lock as a decorator."""

import asyncio
import contextlib
import functools
import inspect
import unittest

import redlock
import redlock.asyncio
from support import URLS


def generator():
    yield


async def async_generator():
    yield


def disguised(function):
    return functools.wraps(function)(lambda *arguments: function(*arguments))


class Plain(unittest.TestCase):
    def setUp(self):
        self.client = redlock.Client(URLS, ttl=60, node_timeout=5)
        self.addCleanup(self.client.close)

    def test_a_call_holds_the_lock_until_it_returns_or_raises(self):
        def divide(number: int, *, by: int = 1) -> int:
            """Documented."""
            self.assertIsNotNone(self.client.peek("divide"))
            return number // by

        locked = self.client.lock("divide", wait=30)(divide)
        self.assertEqual(locked(6, by=2), 3)
        self.assertRaises(ZeroDivisionError, locked, 6, by=0)
        self.assertEqual(locked(6), 6)
        self.assertEqual(inspect.signature(locked), inspect.signature(divide))
        self.assertEqual((locked.__name__, locked.__doc__), ("divide", "Documented."))

    def test_the_function_does_not_run_without_the_lock(self):
        with self.client.lock("taken"):
            self.assertRaises(redlock.Held, self.client.lock("taken", wait=0)(self.fail))

    def test_each_call_of_a_method_has_its_own_lock(self):
        class Tree:
            @self.client.lock("recursion", permits=3, wait=30)
            def depth(self, levels):
                return levels and 1 + self.depth(levels - 1)

        self.assertEqual(Tree().depth(2), 2)

    def test_a_subclass_keeps_its_methods_and_attributes(self):
        class Logged(redlock.Lock):
            __slots__ = ("log",)

            def __init__(self, client):
                super().__init__(client, "subclass")
                self.log = []

            def __enter__(self):
                super().__enter__().log.append(self.held)

        lock = Logged(self.client)
        self.assertEqual((lock(abs)(-1), lock.log), (1, [True]))

    def test_a_subclass_keeps_its_own_decorator(self):
        class Decorating(redlock.Lock, contextlib.ContextDecorator):
            pass

        lock = Decorating(self.client, "mixin")
        self.assertTrue(lock(lock.locked)())

    def test_code_that_calls_whatever_is_callable_still_gets_the_lock(self):
        lock = self.client.lock("template")
        self.assertIs(lock(), lock)

    def test_misuse_is_refused(self):
        lock = self.client.lock("misuse")
        for function, words in (
            (generator, "generator"),
            (async_generator, "generator"),
            (asyncio.sleep, "redlock.asyncio"),
            (functools.partial(asyncio.sleep, 0), "redlock.asyncio"),
            (staticmethod(abs), "expected a function"),
            (dict, "expected a function"),
        ):
            self.assertRaisesRegex(TypeError, words, lock, function)
        self.assertRaisesRegex(redlock.Error, "token", self.client.lock("misuse", token="t"), abs)

    def test_disguised_misuse_is_refused_at_the_call(self):
        lock = self.client.lock("disguised")
        self.assertRaisesRegex(TypeError, "redlock.asyncio", lock(disguised(asyncio.sleep)), 0)
        for disguise in (disguised, contextlib.contextmanager):
            self.assertRaisesRegex(TypeError, "generator", lock(disguise(generator)))
        self.assertEqual(lock(functools.wraps(generator)(lambda: list(generator())))(), [None])

    def test_a_returned_generator_is_refused(self):
        call = self.client.lock("returned")(lambda function: function())
        for function in generator, async_generator:
            self.assertRaisesRegex(TypeError, "generator", call, function)
        self.assertEqual(list(call([1, 2].__iter__)), [1, 2])


class Async(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.client = redlock.asyncio.Client(URLS, ttl=60, node_timeout=5)
        self.addAsyncCleanup(self.client.close)

    async def test_calls_take_turns(self):
        @self.client.lock("turns")
        async def work(number):
            inside.append(number)
            await asyncio.sleep(0.01)
            self.assertEqual(inside, [number])
            return inside.pop()

        inside = []
        self.assertTrue(inspect.iscoroutinefunction(work))
        self.assertEqual(await asyncio.gather(*map(work, range(4))), [0, 1, 2, 3])

    async def test_only_async_functions_are_accepted(self):
        lock = self.client.lock("only async")
        self.assertRaisesRegex(TypeError, "redlock.Client", lock, abs)
        self.assertRaisesRegex(TypeError, "generator", lock, async_generator)
        self.assertEqual(await lock(disguised(asyncio.sleep))(0, "result"), "result")

    async def test_a_returned_generator_or_coroutine_is_refused(self):
        @self.client.lock("returned later", renew=True)
        async def call(function):
            return function()

        for function in generator, async_generator, lambda: asyncio.sleep(0):
            with self.assertRaisesRegex(TypeError, "a generator|a returned coroutine"):
                await call(function)
