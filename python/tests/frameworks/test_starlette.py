"""Starlette abandons the generator of a streaming response when the browser disconnects."""

import asyncio
import gc

import pytest

import manual
import redlock.asyncio
from framework import FrameworkTest

pytest.importorskip("starlette")

from starlette.applications import Starlette  # noqa: E402
from starlette.responses import StreamingResponse  # noqa: E402
from starlette.routing import Route  # noqa: E402


async def disconnect_after_one_row(application):
    """Call the application as an ASGI server does, for a browser that stops reading and leaves."""
    has_row = asyncio.Event()

    async def receive():
        await has_row.wait()
        return {"type": "http.disconnect"}

    async def send(message):
        if message.get("body"):
            has_row.set()
            await asyncio.Event().wait()

    scope = {"type": "http", "method": "GET", "path": "/", "query_string": b"", "headers": []}
    await application(scope, receive, send)


class Streaming(FrameworkTest):
    def setUp(self):
        super().setUp()
        self.guide = {}
        exec(manual.block("docs/python.md", "python export.py"), self.guide)
        gc.disable()
        self.addCleanup(gc.enable)

    async def check(self, endpoint, collect):
        application = Starlette(routes=[Route("/", endpoint)])
        async with self.guide["client"], redlock.asyncio.Client() as rival:
            for _ in range(10):
                await asyncio.create_task(disconnect_after_one_row(application))
                if collect:
                    await asyncio.sleep(0)  # The loop still refers to the task.
                    gc.collect()
                async with rival.lock("export", wait=20):
                    pass

    def test_the_lock_is_released_when_the_generator_is_collected(self):
        async def export(request):
            return StreamingResponse(self.guide["rows"]())

        asyncio.run(self.check(export, collect=True))

    def test_the_response_of_the_guide_needs_no_collection(self):
        asyncio.run(self.check(self.guide["export"], collect=False))
