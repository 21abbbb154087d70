"""Which servers a client asks: those that its program names, or those of this machine."""

from __future__ import annotations

import contextlib
import ctypes
import os
import stat
from typing import Iterable, Iterator, List, Sequence, Union

from . import _errors
from . import _library as lib
from ._callbacks import Callbacks
from ._errors import Error
from ._mutex import OpenClient
from ._options import to_bytes

Nodes = Union[str, Sequence[str], None]

_DEFAULTS = lib.Options()
lib.options_init(lib.by(_DEFAULTS), ctypes.sizeof(_DEFAULTS))


def urls_of(what: str, nodes: Nodes) -> List[bytes]:
    """None: those of this machine."""
    if nodes is None:
        return []
    if isinstance(nodes, bytes) or not isinstance(nodes, Iterable):  # Such as a client of redis-py.
        kind = type(nodes).__name__
        raise Error(_errors.EINVAL, f"{what}: expected a text or a list of texts, got a {kind}")
    if not isinstance(nodes, str):
        given = [to_bytes(what, url) for url in nodes]
        if not given:  # The program did not mean the servers of this machine.
            raise Error(_errors.EINVAL, f"{what}: the list is empty")
        return given
    read, why = ctypes.POINTER(lib.Nodes)(), lib.Why()
    lib.check(lib.nodes_parse(lib.by(read), nodes.encode(), lib.by(why)), why)
    urls = list(read.contents.urls[: read.contents.count])
    lib.free(ctypes.cast(read, ctypes.c_void_p))
    return urls


@contextlib.contextmanager
def _settings() -> Iterator[lib.Settings]:
    read, why = ctypes.POINTER(lib.Settings)(), lib.Why()
    lib.check(lib.settings_read(lib.by(read), ctypes.sizeof(lib.Options), lib.by(why)), why)
    try:
        yield read.contents
    finally:
        lib.settings_free(read)


def may_need_tls(urls: Sequence[bytes]) -> bool:
    """Whether a client for these servers may have a rediss:// node. No URLs: those of this
    machine."""
    if not urls:
        with contextlib.suppress(KeyError, OSError):
            if stat.S_ISFIFO(os.stat(os.environ["REDLOCK_CONFIG"]).st_mode):
                return True  # A pipe can be read only once, so leave that to the library.
        with contextlib.suppress(Error), _settings() as settings:  # The client reports errors.
            urls = settings.urls[: settings.url_count]
    return any(url.lower().startswith((b"rediss://", b"valkeys://")) for url in urls)


def open_again(urls: Sequence[bytes], options: lib.Options, callbacks: Callbacks) -> OpenClient:
    """In a forked child: open a client whose servers have changed since it was made. Either its
    servers or its options come from the settings of this machine, but not both."""
    with _settings() as settings:
        if not urls:
            return OpenClient(settings.urls[: settings.url_count], options, callbacks)
        there = settings.options.contents
        for name, *_ in lib.Options._fields_:
            given = getattr(options, name)
            if given != getattr(_DEFAULTS, name):
                setattr(there, name, given)
        return OpenClient(urls, there, callbacks)
