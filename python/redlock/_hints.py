"""Hints for calls that are written as for another library. They never show a value."""

from __future__ import annotations

import functools
from typing import Any, Callable, Dict, TypeVar, cast

from . import _errors
from ._errors import Error
from ._nodes import CLUSTER_FORM, SENTINEL_FORM, URL_FORM, is_url

Method = TypeVar("Method", bound=Callable[..., Any])

_PARTS_OF_URLS = (
    "host port db username user password ssl unix_socket_path url nodes servers masters "
    "connection_details connection_pool redis"
)
CLIENT_HINTS = {
    **dict.fromkeys(_PARTS_OF_URLS.split(), URL_FORM),
    **dict.fromkeys(("sentinels", "sentinel_kwargs", "service_name", "master_name"), SENTINEL_FORM),
    "startup_nodes": CLUSTER_FORM,
    "retry_count": "use the wait option of lock(), in seconds",
    "retry_delay": "use retry_min and retry_max, in seconds",
    "socket_timeout": "use node_timeout",
    "socket_connect_timeout": "use connect_timeout",
    "ssl_ca_certs": "use tls_ca_file",
    "ssl_certfile": "use tls_cert_file",
    "ssl_keyfile": "use tls_key_file",
}
LOCK_HINTS = {
    "timeout": "use ttl for the length of the lease, or wait for the time to wait",
    **dict.fromkeys(("expire", "auto_release_time"), "use ttl, in seconds"),
    **dict.fromkeys(("blocking", "blocking_timeout", "retry_count"), "use wait, in seconds"),
    "auto_renewal": "use renew",
}


class WrongCall(Error, TypeError):
    """Also a TypeError, because that is what Python itself raises for such a call."""


def refuse_more_urls(what: str, *following: object) -> None:
    """Raise if there is a URL in `following`, the arguments that come after the servers."""
    if any(map(is_url, following)):
        raise WrongCall(_errors.EINVAL, f"{what}: expected one argument, not several: {URL_FORM}")


def with_hints(hints: Dict[str, str]) -> Callable[[Method], Method]:
    """Make a method reject the keywords in `hints` with advice. It keeps its signature, so help()
    and type checkers see only our options."""

    def decorate(method: Method) -> Method:
        @functools.wraps(method)
        def checked(*arguments: Any, **keywords: Any) -> Any:
            for name in keywords:
                if name in hints:
                    raise WrongCall(_errors.EINVAL, f"{name}: no such option: {hints[name]}")
            if hints is CLIENT_HINTS:
                refuse_more_urls("urls", *arguments[2:])
            return method(*arguments, **keywords)

        return cast(Method, checked)

    return decorate
