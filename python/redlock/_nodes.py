"""Determines a client's servers, from the program's arguments or from this machine's settings."""

from __future__ import annotations

import contextlib
import ctypes
import os
import stat
from typing import Iterable, List, Mapping, NamedTuple, Optional, Sequence, Tuple, Union

from . import _errors
from . import _library as lib
from ._callbacks import Callbacks
from ._errors import Error, invalid
from ._mutex import OpenClient
from ._options import kind_of, to_c_text

Nodes = Union[str, Sequence[str], None]

URL_FORM = 'pass the servers as URLs, as in ["redis://:PASSWORD@HOST:6379", "redis://..."]'
SENTINEL_FORM = 'for Sentinel, pass one URL, as in "redis+sentinel://HOST,HOST,HOST/NAME"'
CLUSTER_FORM = 'for a Cluster, pass one URL, as in "redis+cluster://HOST:6379"'

_TLS_SCHEMES = (b"rediss://", b"valkeys://", b"rediss+", b"valkeys+")

_INITIAL = lib.Options()
lib.options_init(lib.by(_INITIAL), ctypes.sizeof(_INITIAL))


def is_url(value: object) -> bool:
    return isinstance(value, str) and "://" in value


def _is_list(nodes: object) -> bool:
    if isinstance(nodes, Mapping):  # Its keys may be URLs, but "host" and "port" are not.
        return all(map(is_url, nodes))
    is_parsed = hasattr(type(nodes), "geturl")  # urlparse() returns a tuple of texts.
    return isinstance(nodes, Iterable) and not isinstance(nodes, bytes) and not is_parsed


def _form_for(value: object) -> str:
    """In redis-py, Sentinel.master_for() returns an ordinary client with a special pool."""
    pool = getattr(value, "__dict__", {}).get("connection_pool")
    names = type(value).__name__ + type(pool).__name__
    if "Sentinel" in names:
        return SENTINEL_FORM
    return CLUSTER_FORM if "Cluster" in names else URL_FORM


def urls_of(what: str, nodes: Nodes) -> List[bytes]:
    """Return the URLs as a list. None gives an empty list, which selects the settings."""

    def wrong(got: str, value: object) -> Error:
        message = f"{what}: expected a string or a list of strings, got {got}: {_form_for(value)}"
        return Error(_errors.EINVAL, message)

    if nodes is None:
        return []
    if isinstance(nodes, str):
        return _parse(to_c_text(what, nodes))
    if not _is_list(nodes):  # Such as a client of redis-py.
        raise wrong(kind_of(nodes), nodes)
    urls = []
    for url in nodes:
        if not isinstance(url, (str, bytes, bytearray, memoryview)):
            raise wrong(f"{kind_of(url)} in {kind_of(nodes)}", url)
        urls.append(to_c_text(what, url))
    if not urls:  # An empty list must not fall back to this machine's settings.
        raise invalid(what, "the list is empty")
    return urls


def _parse(text: bytes) -> List[bytes]:
    read, why = ctypes.POINTER(lib.Nodes)(), lib.Why()
    lib.check(lib.nodes_parse(lib.by(read), text, lib.by(why)), why)
    urls = list(read.contents.urls[: read.contents.count])
    lib.free(ctypes.cast(read, ctypes.c_void_p))
    return urls


def _merged(options: lib.Options, others: lib.Options = _INITIAL) -> lib.Options:
    """Return a copy that owns its strings. Options that are not set come from `others`."""
    merged = lib.Options()
    for name, *_ in lib.Options._fields_:
        is_set = getattr(options, name) != getattr(_INITIAL, name)
        setattr(merged, name, getattr(options if is_set else others, name))
    return merged


def _regular_file(path: bytes) -> bytes:
    """The absolute path of a file that can be read more than once, or else b""."""
    with contextlib.suppress(OSError):
        return os.path.abspath(path) if os.path.isfile(path) else b""
    return b""


class _Settings:
    """A copy of the settings of this machine."""

    def __init__(self) -> None:
        read, why = ctypes.POINTER(lib.Settings)(), lib.Why()
        lib.check(lib.settings_read(lib.by(read), ctypes.sizeof(lib.Options), lib.by(why)), why)
        try:
            settings = read.contents
            self.urls: List[bytes] = settings.urls[: settings.url_count]
            self.options = _merged(settings.options.contents)
            self.file = settings.file
            is_from_file = settings.nodes_from == self.file
        finally:
            lib.settings_free(read)
        self.source = _regular_file(self.file) if is_from_file else b""

    def is_pipe(self) -> bool:
        """A pipe can be read only once."""
        with contextlib.suppress(OSError):
            return self.file is not None and stat.S_ISFIFO(os.stat(self.file).st_mode)
        return False


class Setup(NamedTuple):
    """All that is needed to open a client. A forked child opens its own from the Setup of its
    parent, since the settings may be unreadable there. Only the servers are brought up to date."""

    urls: List[bytes]
    options: lib.Options
    source: bytes = b""  # The settings file, if the URLs came from one that can be read again.

    def open(self, callbacks: Callbacks) -> OpenClient:
        if any(url.lower().startswith(_TLS_SCHEMES) for url in self.urls):
            lib.load_pythons_openssl()
        return OpenClient(self.urls, self.options, callbacks)

    def with_nodes(self, urls: List[bytes]) -> Setup:
        """Return the Setup after set_nodes(). Without URLs, this machine's settings are read."""
        return Setup(urls, self.options) if urls else self._with_nodes_of(_Settings())

    def _with_nodes_of(self, settings: _Settings) -> Setup:
        options = _merged(self.options)
        # Like the library, adopt per-server credentials files from the settings, unless the current
        # files were chosen by the program.
        old = set((options.credentials_file or b"").splitlines())
        new = (settings.options.credentials_file or b"").splitlines()
        one_each = len(new) > 1 or b"\n" in (options.credentials_file or b"")
        if new and one_each and (not old or old.intersection(new)):
            options.credentials_file = settings.options.credentials_file
        return Setup(settings.urls, options, settings.source)

    def pack_nodes(self) -> bytes:
        """Everything that with_nodes() can change, for updated() in another process."""
        return b"\0".join([self.source, self.options.credentials_file or b"", *self.urls])

    def updated(self, packed: Optional[bytes]) -> Setup:
        """Return the Setup for a child that is about to connect. The servers may have changed since
        the fork, in the settings file or through an ancestor's set_nodes(), whose result is
        `packed`."""
        if packed is None:
            return self._reread()
        source, credentials_file, *urls = packed.split(b"\0")
        options = _merged(self.options)
        options.credentials_file = credentials_file or None
        return Setup(urls, options, source)._reread()

    def _reread(self) -> Setup:
        # With another environment or working directory, the library would read a different file.
        named = os.environb.get(b"REDLOCK_CONFIG", self.source)
        if self.source and _regular_file(named) == self.source:
            with contextlib.suppress(Error):
                settings = _Settings()
                if settings.source == self.source and settings.urls != self.urls:
                    return self._with_nodes_of(settings)
        return self


def open_first(given: Setup, callbacks: Callbacks) -> Tuple[Setup, OpenClient]:
    """Open a new client. Without URLs, it uses this machine's settings."""
    if given.urls:
        return given, given.open(callbacks)
    settings = _Settings()
    setup = Setup(settings.urls, _merged(given.options, settings.options), settings.source)
    # Like the library, limit the default or the file's TTL to max_ttl.
    if given.options.ttl_ms == _INITIAL.ttl_ms:
        setup.options.ttl_ms = min(setup.options.ttl_ms, setup.options.max_ttl_ms) or 1
        setup.options.settings_ttl_ms = setup.options.ttl_ms
    else:
        setup.options.settings_ttl_ms = 0  # The program has chosen it, even if it is the file's.
    if settings.is_pipe():
        return setup, setup.open(callbacks)
    with contextlib.suppress(Error):
        opened = setup.open(callbacks)
        if not opened.warning:
            return setup, opened
        opened.close()
    # There is something to report. The library names the file and the line only if it reads the
    # settings itself.
    return setup, given.open(callbacks)
