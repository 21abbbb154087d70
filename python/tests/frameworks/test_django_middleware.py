"""Django runs the two halves of a middleware, and the view, as separate jobs on one thread."""

import asyncio
import io
import queue
import threading
import types
from concurrent.futures import Future

import pytest

import redlock
from framework import FrameworkTest

pytest.importorskip("django")

from asgiref.sync import ThreadSensitiveContext  # noqa: E402
from django.conf import settings  # noqa: E402
from django.core.asgi import get_asgi_application  # noqa: E402
from django.core.wsgi import get_wsgi_application  # noqa: E402
from django.http import HttpResponse  # noqa: E402
from django.urls import path  # noqa: E402
from django.utils.decorators import async_only_middleware  # noqa: E402
from django.utils.deprecation import MiddlewareMixin  # noqa: E402

site = types.SimpleNamespace(lock=None, in_view=queue.Queue())


class Locking(MiddlewareMixin):
    def process_request(self, request):
        site.lock.acquire()

    def process_response(self, request, response):
        try:
            site.lock.release()
        except redlock.Lost:
            response.write(", lost")
        return response


@async_only_middleware
def asynchronous(get_response):
    """Makes Django run the middleware around it as jobs under WSGI, too."""
    return get_response


def view(request):
    proceed = threading.Event()
    site.in_view.put(proceed)
    proceed.wait(60)
    return HttpResponse("held" if site.lock.held or site.lock.fence else "not held")


urlpatterns = [path("", view)]
settings.configure(
    ROOT_URLCONF=__name__,
    MIDDLEWARE=[f"{__name__}.Locking", f"{__name__}.asynchronous"],
    SECRET_KEY="for tests",
)


class Asgi(FrameworkTest):
    def serve(self):
        """Call the application as a server does. Returns the body of its response."""
        sent = []

        async def send(message):
            sent.append(message.get("body", b""))

        async def main():
            received = asyncio.Queue()
            received.put_nowait({"type": "http.request"})
            scope = {"type": "http", "method": "GET", "path": "/", "headers": []}
            async with ThreadSensitiveContext():  # Django does this itself since version 4.0.
                await get_asgi_application()(scope, received.get, send)

        asyncio.run(main())
        return b"".join(sent)

    def begin_request(self):
        """Run a request up to its view. Returns a function that finishes it."""
        body = Future()
        threading.Thread(target=lambda: body.set_result(self.serve()), daemon=True).start()
        proceed = site.in_view.get(timeout=60)
        self.addCleanup(proceed.set)
        return lambda: proceed.set() or body.result(60)

    def test_a_late_request_does_not_release_the_next_lease(self):
        lock = site.lock = self.nodes.lock(self.id(), ttl=60, fence=True)
        finish_late = self.begin_request()
        self.nodes.lock(lock.name, token=lock.token).release()
        self.assertRaises(redlock.Lost, lock.extend)
        finish_next = self.begin_request()
        self.assertEqual([finish_late(), finish_next()], [b"not held, lost", b"held"])

    def test_overlapping_requests_release_their_permits(self):
        site.lock = self.nodes.lock(self.id(), ttl=60, permits=2, renew=True)
        for _ in range(2):
            requests = [self.begin_request(), self.begin_request()]
            self.assertEqual([finish() for finish in requests], [b"held"] * 2)


class Wsgi(Asgi):
    def serve(self):
        request = {"REQUEST_METHOD": "GET", "PATH_INFO": "/", "wsgi.input": io.BytesIO()}
        return b"".join(get_wsgi_application()(request, lambda *_: None))
