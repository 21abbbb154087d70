"""What a client does, for threads and event loops alike."""

from __future__ import annotations

import ctypes
import os
from dataclasses import dataclass, field
from typing import Any, Callable, Dict, Generic, Iterable, Optional, Sequence, Tuple, Type, TypeVar
from typing import Union

from . import _errors
from . import _library as lib
from ._callbacks import Callbacks
from ._errors import Cancelled, Error, NoQuorum
from ._lock import BaseLock, Unsent
from ._mutex import OpenClient
from ._nodes import Nodes, may_need_tls, open_again, urls_of
from ._operations import Operation, log
from ._options import Name, Names, option_ms, option_number, refuse_async, to_bytes, wait_ms

Path = Union[str, "os.PathLike[str]"]
Kind = TypeVar("Kind", bound=BaseLock)
MISMATCH = "tell", "refuse", "ignore"  # As REDLOCK_MISMATCH_TELL and the next ones.


@dataclass(frozen=True)
class Holder:
    """The owner of a lock, or its readers."""

    remaining: Optional[float]  # Seconds until the lease ends, unless it is renewed. None: never.
    token: bytes = field(repr=False)  # A secret: with it, any client can release the lock.


class BaseClient(Unsent, Generic[Kind]):
    """Connections to all servers, and a thread that renews the leases. One client is enough for the
    whole program: all threads can use it.

    Options (times are in seconds):

    urls: the servers, as a list or as a text with commas; "|" stands between an old and a new list,
        see set_nodes(). Default: those in REDLOCK_NODES or in the settings file of this machine,
        see redlock.conf(5). Each option that you leave out, or set to its default, then comes from
        that file, too. With urls, the file is not read.
    ttl=10: length of a lease
    max_ttl=60: longest lease that any client of these servers uses; the same in all clients
    restart_guard=True: a server that was just started or emptied does not vote for max_ttl, since
        it may have forgotten a lease: see "The startup delay" in help(redlock). With False, two
        clients could hold one lock. For tests on throw-away servers, prefer a short max_ttl.
    durable=False: the servers lose no data, so they vote at once
    key_format: key of a lock on the servers, such as "lock:%s"; the same in all clients
    credentials_file: file with user and password, or a list with one file for each server; read at
        each log-in
    credentials: function that gets the address of a server, and returns user (or None) and password
    tls_ca_file: for rediss://, PEM file of the authorities to trust; default: those of OpenSSL
    tls_cert_file: for rediss://, PEM file with the certificate of the client
    tls_key_file: PEM file with the key of that certificate
    client_name: name of the connections in CLIENT LIST; default "libredlock"
    purpose: what the program does, as `redlock status` shows it; default: the name of the program
    node_timeout: a server that takes longer to answer cannot vote; default: a twentieth of ttl, but
        0.05 to 0.5
    connect_timeout: time to connect and log in; default 2
    retry_min: shortest pause between two attempts, where the client cannot queue; default 0.005
    retry_max: longest such pause; default 0.25
    reconnect_min: shortest pause before the client connects again; default 0.05
    reconnect_max: longest such pause; default 5
    drift_ppm: greatest difference between the rates of two clocks, in millionths; default 10000
    min_validity_percent: part of the TTL that has to be left when a lock is acquired; default 20
    max_in_flight: most unanswered requests to one server; default 65536
    hand_max: how often locks of this client hand a lease over among themselves before other clients
        get their turn; default 16
    node_may_change=False: the servers are behind a proxy or a failover address. The startup delay
        then applies even to servers that have run for long.
    wait_in_pauses=False: poll for a lock, and do not queue
    refuse_unseen_failovers=False: servers whose failovers would go unnoticed cannot vote
    mismatch='tell': what to do if other clients use other servers, another key_format or another
        max_ttl, so that two clients could hold one lock. "tell": trace gets a line about the
        conflict. "refuse": acquire() raises Mismatch while the conflict lasts. "ignore": neither
        read the settings of other clients, nor record those of this client.
    on_quorum: function for health checks. It gets None when enough servers can vote, also for the
        first time, and an Error with the reason of each server when too few can. In a forked child
        it is called after the first use of the client there.
    trace: function that gets a line for each decision

    Only a rediss:// URL turns TLS on. If no server has one, the tls_ options are ignored, and the
    logger "redlock" gets one warning.

    on_quorum, trace and credentials run on the thread that renews the leases, with asyncio and
    Trio, too. So they must be quick, and cannot wait for the client. To wake a task from there,
    call loop.call_soon_threadsafe(event.set) in asyncio, and trio_token.run_sync_soon(event.set) in
    Trio.

    A client that the program no longer refers to closes itself, but not while it holds a lock. In a
    forked child the client opens new connections; the locks of the parent stay the parent's.
    """

    _lock_type: Type[Kind]

    def __init__(
        self,
        urls: Nodes = None,
        ttl: float = 10,
        max_ttl: float = 60,
        restart_guard: bool = True,
        *,
        durable: bool = False,
        key_format: Optional[str] = None,
        credentials_file: Union[Path, Sequence[Path], None] = None,
        credentials: Optional[Callable[[str], Tuple[Optional[str], str]]] = None,
        tls_ca_file: Optional[Path] = None,
        tls_cert_file: Optional[Path] = None,
        tls_key_file: Optional[Path] = None,
        client_name: Optional[str] = None,
        purpose: Optional[str] = None,
        node_timeout: Optional[float] = None,
        connect_timeout: Optional[float] = None,
        retry_min: Optional[float] = None,
        retry_max: Optional[float] = None,
        reconnect_min: Optional[float] = None,
        reconnect_max: Optional[float] = None,
        drift_ppm: Optional[int] = None,
        min_validity_percent: Optional[int] = None,
        max_in_flight: Optional[int] = None,
        hand_max: Optional[int] = None,
        node_may_change: bool = False,
        wait_in_pauses: bool = False,
        refuse_unseen_failovers: bool = False,
        mismatch: str = "tell",
        on_quorum: Optional[Callable[[Optional[Error]], object]] = None,
        trace: Optional[Callable[[str], object]] = None,
    ) -> None:
        options = lib.Options()
        lib.options_init(lib.by(options), ctypes.sizeof(options))
        times = {
            **{"ttl": ttl, "max_ttl": max_ttl, "node_timeout": node_timeout},
            **{"connect_timeout": connect_timeout, "retry_min": retry_min, "retry_max": retry_max},
            **{"reconnect_min": reconnect_min, "reconnect_max": reconnect_max},
        }
        for name, seconds in times.items():
            if seconds is not None or name in ("ttl", "max_ttl"):
                setattr(options, name + "_ms", option_ms(name, seconds))  # type: ignore[arg-type]
        numbers = {
            **{"drift_ppm": drift_ppm, "min_validity_percent": min_validity_percent},
            **{"max_in_flight": max_in_flight, "hand_max": hand_max},
        }
        for name, number in numbers.items():
            if number is not None:
                setattr(options, name, option_number(name, number))
        if isinstance(credentials_file, Iterable) and not isinstance(credentials_file, str):
            credentials_file = "\n".join(os.fspath(path) for path in credentials_file)
        texts = {"key_format": key_format, "client_name": client_name, "purpose": purpose}
        for name, text in texts.items():
            if text is not None:  # The same on all machines, whatever their locale.
                setattr(options, name, to_bytes(name, text))
        paths: Dict[str, Any] = {
            **{"tls_ca_file": tls_ca_file, "tls_cert_file": tls_cert_file},
            **{"tls_key_file": tls_key_file, "credentials_file": credentials_file},
        }
        for name, path in paths.items():
            if path is not None:
                path = os.fsencode(path) if isinstance(path, (str, os.PathLike)) else path
                setattr(options, name, to_bytes(name, path))
        options.guard = 2 if durable else 0 if restart_guard else 1  # REDLOCK_GUARD_ON, _OFF.
        options.node_may_change, options.wait_in_pauses = node_may_change, wait_in_pauses
        options.refuse_unseen_failovers = refuse_unseen_failovers
        if mismatch not in MISMATCH:
            raise Error(_errors.EINVAL, "mismatch: expected 'tell', 'refuse' or 'ignore'")
        options.mismatch = MISMATCH.index(mismatch)
        refuse_async(credentials, on_quorum, trace)
        self._callbacks = Callbacks(trace, credentials, on_quorum)
        self._urls, self._options = urls_of("urls", urls), options
        self._has_settings = urls is None
        self._opened: Optional[OpenClient] = self._open()
        if self._opened.warning:  # Not in _open(), which runs again in each forked child.
            log.warning("%s", self._opened.warning)

    def _open(self) -> OpenClient:
        if may_need_tls(self._urls):
            lib.load_pythons_openssl()
        changed = self._has_settings == bool(self._urls)  # By set_nodes().
        return (open_again if changed else OpenClient)(self._urls, self._options, self._callbacks)

    def _open_client(self) -> OpenClient:
        """In a child of the process that opened it, the client connects anew."""
        opened = self._opened
        if opened is None:
            raise Cancelled(_errors.ECLOSED, "the client is closed")
        if not opened.forked:
            return opened
        with opened.guard:  # One thread does it for all.
            if self._opened is opened:
                self._opened = self._open()
        return self._open_client()

    def lock(
        self,
        resource: Names,
        wait: Optional[float] = None,
        ttl: float = 0,
        renew: bool = False,
        fence: bool = False,
        token: Optional[Name] = None,
        *,
        shared: bool = False,
        permits: int = 0,
        unless_held: bool = False,
        quorum_wait: Optional[float] = None,
        keep: bool = False,
        max_hold: float = 0,
        at_risk: float = 0,
        on_at_risk: Optional[Callable[[Kind], object]] = None,
        on_lost: Optional[Callable[[Kind], object]] = None,
        on_waiting: Optional[Callable[[Kind, Error], object]] = None,
    ) -> Kind:
        """Make a Lock. This asks no server: acquire the lock by `with` or acquire().

        Options (times are in seconds):

        resource: name of the lock, as text or bytes; or a list, to acquire all of them or none
        wait=None: time to wait at most; None: for as long as it takes
        ttl=0: length of the lease; 0: the ttl of the client
        renew=False: renew the lease until the lock is released
        fence=False: get a fencing token with each lease, lock.fence
        token: an owner token of your own. Another process that has this token can extend and
            release the lock.
        shared=False: hold the lock together with other readers
        permits: how many may hold the lock at once; lock.permit is the number of yours, from 0 on
        unless_held=False: stop waiting as soon as another client is certain to have the lock. A
            wait that times out raises Held, too, but proves nothing: use quorum_wait, not wait.
        quorum_wait=None: time to wait at most while too few servers can vote. Then NoQuorum is
            raised, even if there is time left to wait for another client. None: as `wait` says.
        keep=False: `with` does not release the lock. The lock ends with its lease, so that the work
            is not done again. For a cron job, choose a ttl longer than quorum_wait plus the clock
            skew. Without `with`, call leave().
        max_hold: end the lease after this time, however often it is renewed; default: no limit
        at_risk: on_at_risk is called when this much is left of the lease; default: a third
        on_at_risk: function that gets the lock when its lease is about to end, or right before
            on_lost if a majority of the servers no longer has the lock
        on_lost: function that gets the lock when its lease has ended without a release
        on_waiting: function that gets the lock and an Error that says why it waits, about once a
            second

        These three functions cannot be async, and must be quick. With asyncio and Trio they run in
        the event loop. With threads, on_waiting runs on the thread that waits, and on_at_risk and
        on_lost run on one thread that all locks share.
        """
        return self._lock_type(
            *(self, resource, wait, ttl, renew, fence, token),
            shared=shared, permits=permits, unless_held=unless_held, quorum_wait=quorum_wait,
            keep=keep, max_hold=max_hold, at_risk=at_risk, on_at_risk=on_at_risk, on_lost=on_lost,
            on_waiting=on_waiting,
        )  # fmt: skip

    async def _ask(self, function: Callable[..., int], *arguments: Any) -> Operation:
        client = self._open_client()
        client.refuse_callbacks()

        def begin(*completions: Any) -> int:
            return client.call(lambda of: function(of, *arguments, *completions))

        return await self._lock_type._host.run(None, None, begin)

    async def _drain(self, timeout: Optional[float]) -> bool:
        limit = wait_ms(timeout)
        try:
            if limit == 0:  # In the handler of a signal, greenlets cannot wait for others.
                status = self._open_client().call(lambda of: lib.blocking_drain(of, 0))
            else:
                status = (await self._ask(lib.drain_start, limit)).status
        except Cancelled:
            status = _errors.ECLOSED
        if status not in (0, _errors.ETIMEDOUT, _errors.ECLOSED):
            raise lib.error(status)
        return status != _errors.ETIMEDOUT

    async def _set_nodes(self, nodes: Nodes, timeout: Optional[float]) -> None:
        urls, limit = urls_of("nodes", nodes), wait_ms(timeout)
        texts = (ctypes.c_char_p * len(urls))(*urls)
        # A forked child uses the new servers, too. That is so even if the wait ends first, since
        # the client still changes in the background.
        before, self._urls = self._urls, urls
        try:
            end = await self._ask(lib.set_nodes_start, texts, len(urls), limit)
            if end.status == _errors.ETIMEDOUT:
                raise NoQuorum(_errors.ENOQUORUM, end.text.decode(errors="backslashreplace"))
            if end.status != 0:
                raise lib.error(end.status, end.text)
        except Error as trouble:
            if self._urls is urls and not isinstance(trouble, NoQuorum):
                self._urls = before
            raise

    async def _peek(self, resource: Name) -> Optional[Holder]:
        name, text = to_bytes("resource", resource), resource if isinstance(resource, str) else None
        if not name:
            raise Error(_errors.EINVAL, "resource: expected a name, got an empty one")
        operation = await self._ask(lib.peek_start, name, len(name))
        if operation.status != 0:
            raise lib.error(operation.status, operation.text, text)
        found = operation.holder
        if found is None:
            return None
        owner = ctypes.string_at(ctypes.addressof(found) + lib.Holder.owner.offset, found.owner_len)
        return Holder(None if found.remaining_ms < 0 else found.remaining_ms / 1000, owner)

    def metrics(self, label: Optional[str] = None) -> str:
        """The numbers of the client and its servers, as text for Prometheus. Each line gets the
        label client="LABEL" if a label is given."""
        client, length = self._open_client(), ctypes.c_size_t()
        name = None if label is None else label.encode()
        size = 0
        while True:
            text = ctypes.create_string_buffer(size)
            at = text if size else None
            arguments = (name, at, size, lib.by(length))
            lib.check(client.call(lambda of: lib.blocking_stats_text(of, *arguments)))
            if length.value < size:
                return text.value.decode()
            size = length.value + 256  # Numbers may have grown until the next call.

    def _close(self) -> None:
        opened = self._opened
        if opened is not None and not opened.forked:  # Else the parent process closes it.
            lib.check(opened.close())
        self._opened = None
