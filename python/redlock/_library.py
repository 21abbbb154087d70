"""The C library: its structs and functions, under their own names.

None of its threads runs Python, unless the program gives a client a callback: see _callbacks.py.
So leases are renewed whatever Python does.
"""

from __future__ import annotations

import contextlib
import ctypes
import importlib
import os
import sys
from ctypes import byref as by
from typing import Any, Callable, List, Optional

from . import _errors

_bool, _int, _i64 = ctypes.c_bool, ctypes.c_int, ctypes.c_int64
_u32, _u64, _size = ctypes.c_uint32, ctypes.c_uint64, ctypes.c_size_t
_at, _text = ctypes.c_void_p, ctypes.c_char_p

Trace = ctypes.CFUNCTYPE(None, _at, _text, _at)
Credentials = ctypes.CFUNCTYPE(_int, _at, _text, _at, _at)
OnQuorum = ctypes.CFUNCTYPE(None, _at, _int, _at, _at)


class Options(ctypes.Structure):
    c_name = "redlock_options"
    _fields_ = [
        *[("size", _size), ("ttl_ms", _u32), ("max_ttl_ms", _u32), ("drift_ppm", _u32)],
        *[("node_timeout_ms", _u32), ("connect_timeout_ms", _u32), ("min_validity_percent", _u32)],
        *[("retry_min_ms", _u32), ("retry_max_ms", _u32), ("reconnect_min_ms", _u32)],
        *[("reconnect_max_ms", _u32), ("max_in_flight", _u32), ("guard", _int)],
        *[("key_format", _text), ("client_name", _text), ("allocator", _at), ("trace", Trace)],
        *[("trace_data", _at), ("tls_ca_file", _text), ("tls_cert_file", _text)],
        *[("tls_key_file", _text), ("node_may_change", _bool), ("wait_in_pauses", _bool)],
        *[("hand_max", _u32), ("credentials", Credentials), ("credentials_data", _at)],
        *[("refuse_unseen_failovers", _bool), ("purpose", _text), ("credentials_file", _text)],
        *[("on_quorum", OnQuorum), ("on_quorum_data", _at), ("mismatch", _int)],
        ("reserved", _u32),
    ]


class LockOptions(ctypes.Structure):
    c_name = "redlock_lock_options"
    _fields_ = [
        *[("size", _size), ("ttl_ms", _u32), ("at_risk_ms", _u32), ("max_hold_ms", _u64)],
        *[("auto_renew", _bool), ("fence", _bool), ("token", _at), ("token_len", _size)],
        *[("on_at_risk", _at), ("on_lost", _at), ("data", _at), ("shared", _bool)],
        *[("on_waiting", _at), ("error", _at), ("per_thread", _bool), ("unless_held", _bool)],
        *[("ttl_in_token", _bool), ("quorum_wait_ms", _u64)],
    ]


class SemaphoreOptions(ctypes.Structure):
    c_name = "redlock_semaphore_options"
    _fields_ = [
        *[("size", _size), ("ttl_ms", _u32), ("at_risk_ms", _u32), ("max_hold_ms", _u64)],
        *[("auto_renew", _bool), ("fence", _bool), ("on_at_risk", _at), ("on_lost", _at)],
        *[("data", _at), ("on_waiting", _at), ("error", _at), ("quorum_wait_ms", _u64)],
    ]


class Resource(ctypes.Structure):
    c_name = "redlock_resource"
    _fields_ = [("bytes", _text), ("len", _size)]


class Nodes(ctypes.Structure):
    c_name = "redlock_nodes"
    _fields_ = [("count", _size), ("urls", ctypes.POINTER(_text))]


class Settings(ctypes.Structure):
    c_name = "redlock_settings"
    _fields_ = [
        *[("url_count", _size), ("urls", ctypes.POINTER(_text))],
        *[("options", ctypes.POINTER(Options)), ("file", _text), ("nodes_from", _text)],
        *[("lines", _at), ("accepts_unseen_failovers", _bool), ("exposed", _bool)],
    ]


class Why(ctypes.Structure):
    c_name = "redlock_error"
    _fields_ = [("status", _int), ("text", ctypes.c_char * 1024)]


class Holder(ctypes.Structure):
    c_name = "redlock_holder"
    _fields_ = [("held", _bool), ("remaining_ms", _i64), ("owner", ctypes.c_char * 65)]
    _fields_ += [("owner_len", _size)]


class Completion(ctypes.Structure):
    c_name = "redlock_completion"
    _fields_ = [("data", _at), ("error", Why), ("holder", Holder)]


_IN_WHEEL = os.path.join(os.path.dirname(os.path.abspath(__file__)), "libredlock.so")
# The prefixes of Homebrew, meson and MacPorts. The loader of a recent macOS searches none of them.
_MACOS_FOLDERS = "/opt/homebrew/lib", "/usr/local/lib", "/opt/local/lib"


def load_pythons_openssl() -> None:
    """The library uses the libssl that the process has already, else the system's. After this call
    that is the one of Python's ssl module, which in conda, for example, is a private copy."""
    with contextlib.suppress(ImportError):
        importlib.import_module("_ssl")


def _installed_name() -> str:
    return "libredlock.0.dylib" if sys.platform == "darwin" else "libredlock.so.0"


def _candidates() -> List[str]:
    if "REDLOCK_LIBRARY" in os.environ:
        return [os.environ["REDLOCK_LIBRARY"]]
    if os.path.exists(_IN_WHEEL):
        return [_IN_WHEEL]
    name, folders = _installed_name(), _MACOS_FOLDERS if sys.platform == "darwin" else ()
    return [*filter(os.path.exists, (f"{folder}/{name}" for folder in folders)), name]


def _advice() -> str:
    how, where = "as its README says", "in a folder that the loader does not search"
    if sys.platform == "linux":
        how = f"on Debian its package libredlock0, elsewhere {how}, with ldconfig at the end"
    elif sys.platform == "darwin":
        how, where = f"build it with meson, {how}", f"outside {', '.join(_MACOS_FOLDERS)}"
    return (
        f"Install libredlock: {how}. If it is installed {where}, set REDLOCK_LIBRARY to the path "
        f"of {_installed_name()}."
    )


def _load() -> ctypes.CDLL:
    paths, errors = _candidates(), []
    if paths != [_IN_WHEEL]:
        # Other builds link libssl. If they brought in the system's first, Python's ssl module would
        # get that one, too, and it may be too old for the module.
        load_pythons_openssl()
    for path in paths:
        try:
            library = ctypes.CDLL(path)
            break
        except OSError as error:  # For example, a library for another processor.
            errors.append(str(error))
    else:
        raise OSError(f"{errors[0]}. {_advice()}")
    if not hasattr(library, "redlock_set_nodes_start"):
        raise OSError("the installed libredlock is older than this package: install its version")
    return library


_library = _load()


def _slow(name: str, result: Any, *arguments: Any) -> Callable[..., Any]:
    """Other threads go on meanwhile. For functions that wait, or call the program."""
    return ctypes.CFUNCTYPE(result, *arguments)(("redlock_" + name, _library))


def _quick(name: str, result: Any, *arguments: Any) -> Callable[..., Any]:
    """Never waits for a thread that runs Python."""
    return ctypes.PYFUNCTYPE(result, *arguments)(("redlock_" + name, _library))


options_init = _quick("options_init_sized", None, _at, _size)
lock_options_init = _quick("lock_options_init_sized", None, _at, _size)
semaphore_options_init = _quick("semaphore_options_init_sized", None, _at, _size)
nodes_parse = _quick("nodes_parse", _int, _at, _text, _at)
settings_read = _slow("settings_read_sized", _int, _at, _size, _at)
settings_free = _quick("settings_free", None, _at)
credentials_set = _quick("credentials_set", _int, _at, _text, _text)
credentials_fail = _quick("credentials_fail", _int, _at, _text)
blocking_open = _slow("blocking_open", _int, _at, _at, _size, _at, _at)
blocking_close = _slow("blocking_close", _int, _at)
blocking_close_unused = _slow("blocking_close_unused", _int, _at)
blocking_drain = _slow("blocking_drain", _int, _at, _u64)
blocking_stats_text = _slow("blocking_stats_text", _int, _at, _text, _at, _size, _at)
report_text = _quick("report_text", _text, _at, _int, _at)
drain_start = _quick("drain_start", _int, _at, _u64, _at, _at)
set_nodes_start = _slow("set_nodes_start", _int, _at, _at, _size, _u64, _at, _at)
peek_start = _quick("peek_start", _int, _at, _text, _size, _at, _at)
mutex_new = _quick("mutex_new", _int, _at, _at, _text, _size, _at)
mutex_new_all = _quick("mutex_new_all", _int, _at, _at, _at, _size, _at)
mutex_new_permit = _slow("mutex_new_permit", _int, _at, _at, _text, _size, _u32, _at)
mutex_detach = _quick("mutex_detach", _bool, _at)
mutex_start = _quick("mutex_start", _int, _at, _int, _u64, _at, _at)
mutex_leave = _slow("mutex_leave", _int, _at)
mutex_cancel = _slow("mutex_cancel", _int, _at)
mutex_why = _slow("mutex_why", _int, _at, _at)
mutex_held = _quick("mutex_held", _bool, _at)
mutex_validity_ms = _quick("mutex_validity_ms", _u64, _at)
mutex_fence = _quick("mutex_fence", _u64, _at)
mutex_token = _quick("mutex_token", _at, _at, _at)
mutex_slot = _quick("mutex_slot", _int, _at)
completions_new = _quick("completions_new", _int, _at)
completions_fd = _quick("completions_fd", _int, _at)
completions_take = _quick("completions_take_sized", _bool, _at, _at, _size)
completions_free = _quick("completions_free", None, _at)
strerror = _quick("strerror", _text, _int)
free = ctypes.PYFUNCTYPE(None, _at)(("free", ctypes.CDLL(None)))

LOCK, EXTEND, UNLOCK, UNTIL_AT_RISK, UNTIL_LOST = range(5)


def error(status: int, text: bytes = b"", name: Optional[str] = None) -> _errors.Error:
    words = (text or strerror(status)).decode(errors="backslashreplace")
    # The library has named the lock, unless the operation never began.
    made = _errors.KINDS.get(status, _errors.Error)(
        status, words, None if words.startswith("lock '") else name
    )
    made.name = name
    return made


def check(status: int, why: Optional[Why] = None, name: Optional[str] = None) -> None:
    if status != 0:
        raise error(status, why.text if why is not None else b"", name)


__all__ = ["by"]
