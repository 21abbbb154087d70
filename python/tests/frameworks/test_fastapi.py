"""FastAPI runs the two halves of a dependency, and the endpoint, on any threads of its pool."""

import asyncio
import json
import threading

import pytest

from framework import FrameworkTest

fastapi = pytest.importorskip("fastapi")


async def get(application, path):
    """Call the application as an ASGI server does. Returns the JSON of its answer."""
    sent = []

    async def send(message):
        sent.append(message.get("body", b""))

    scope = {"type": "http", "method": "GET", "path": path, "query_string": b"", "headers": []}
    await application(scope, asyncio.Event().wait, send)
    return json.loads(b"".join(sent))


class Dependency(FrameworkTest):
    def test_requests_share_a_lock_object(self):
        lock = self.nodes.lock("invoices", wait=60, renew=True, fence=True)

        def locked():
            with lock:
                yield

        application = fastapi.FastAPI(dependencies=[fastapi.Depends(locked)])

        @application.get("/thread")
        def in_thread():
            return lock.held and lock.fence

        @application.get("/task")
        async def in_task():
            return lock.held and lock.fence

        async def main():
            async def user(path):
                return [await get(application, path) for _ in range(10)]

            return sum(await asyncio.gather(*map(user, ["/thread", "/task"] * 4)), [])

        fences = asyncio.run(main())
        self.assertTrue(all(fences))
        self.assertEqual(len(set(fences)), 80)
        self.check_free("invoices")

    def test_requests_share_the_permits_of_a_lock_object(self):
        shared = self.nodes.lock("encoders", wait=60, permits=3)
        together = threading.Barrier(3)

        def permit():
            with shared as lock:
                yield lock

        application = fastapi.FastAPI()

        @application.get("/")
        def encode(lock=fastapi.Depends(permit)):
            together.wait(30)
            return lock.permit

        async def main():
            return await asyncio.gather(*(get(application, "/") for _ in range(12)))

        self.assertEqual(sorted(asyncio.run(main())), sorted([0, 1, 2] * 4))
        self.assertIsNone(self.nodes.peek("encoders"))
