# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sessions of the requests library, for the controller. Node code uses client.py instead."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import functools
import os
import socket
import threading
import traceback
import warnings

from ansible.module_utils.basic import missing_required_lib

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from . import connection, routing
from .connection import USER_AGENT

IMPORT_ERROR = None
TLS_ERRORS = NETWORK_ERRORS = ()  # type: t.Any
try:
    import requests
    import urllib3

    TLS_ERRORS = requests.exceptions.SSLError
    # urllib3's own exception is raised while a body is streamed.
    NETWORK_ERRORS = (requests.exceptions.RequestException, urllib3.exceptions.HTTPError)
except ImportError:
    IMPORT_ERROR = traceback.format_exc()


_WARNING_FILTERS_LOCK = threading.Lock()


def new_session(is_probe=False):
    # type: (bool) -> t.Any
    """Return a session that follows the task's routes. Raises FleetError if requests is not installed.

    is_probe: the session sends no login and reads no data, so it takes the route of clients even without TLS.
    """
    if IMPORT_ERROR:
        raise FleetError(missing_required_lib("requests"), exception=IMPORT_ERROR, reason="library")
    session = requests.Session()
    session.headers["User-Agent"] = USER_AGENT
    # The environment is ignored: its proxies would see the data, and .netrc would add credentials.
    session.trust_env = False
    _adjust_adapters(session, is_routed=bool(routing.current()), is_probe=is_probe)
    return session


def download_session():
    # type: () -> t.Any
    """Return a session that takes its proxies and its CA bundle from the environment, and follows no routes."""
    session = requests.Session()
    _adjust_adapters(session, is_routed=False)
    return session


def _adjust_adapters(session, is_routed, is_probe=False):
    # type: (t.Any, bool, bool) -> None
    """Set how a session opens connections, also in the adapter that the influxdb library mounts later."""
    adapters = session.adapters

    def mount(prefix, adapter):
        # type: (str, t.Any) -> None
        if is_routed:
            adapter.poolmanager.pool_classes_by_scheme = {
                "http": _routed_pool(urllib3.HTTPConnectionPool, needs_privacy=False) if is_probe else _private_pool,
                "https": _routed_pool(urllib3.HTTPSConnectionPool, needs_privacy=False),
            }
        if hasattr(adapter, "cert_verify"):
            adapter.cert_verify = functools.partial(_prepare_pool, adapter.cert_verify)
        adapters[prefix] = adapter

    session.mount = mount
    for prefix, adapter in list(adapters.items()):
        mount(prefix, adapter)


def _prepare_pool(cert_verify, pool, url, verify, cert):
    # type: (t.Any, t.Any, str, t.Any, t.Any) -> None
    """Extend an adapter's cert_verify(), which gets the pool of each request, with or without a proxy."""
    cert_verify(pool, url, verify, cert)
    if pool.scheme != "https":
        return
    if verify:
        pool.ConnectionCls = functools.partial(_tls_connection, type(pool).ConnectionCls)
    else:
        _silence_unverified_requests()


def _silence_unverified_requests():
    # type: () -> None
    """Keep urllib3 from warning of what the operator asked for. Ansible reports a worker's stderr as a fault."""
    category = urllib3.exceptions.InsecureRequestWarning
    # Adding a filter again removes it for a moment, in which another thread would warn.
    with _WARNING_FILTERS_LOCK:
        if ("ignore", None, category, None, 0) not in warnings.filters:
            warnings.simplefilter("ignore", category)


def _tls_connection(connection_class, **options):
    # type: (t.Any, t.Any) -> t.Any
    """Return a connection of urllib3 that accepts a plain CA."""
    # urllib3 changes a context when it connects, so threads must not share one.
    if not options.get("ssl_context"):
        verify_mode = urllib3.util.ssl_.resolve_cert_reqs(options.get("cert_reqs"))
        options["ssl_context"] = urllib3.util.ssl_.create_urllib3_context(cert_reqs=verify_mode)
    connection.allow_plain_ca(options["ssl_context"])
    return connection_class(**options)


def _routed_pool(pool, needs_privacy):
    # type: (t.Any, bool) -> t.Any
    """Return a subclass of a connection pool whose connections get their sockets from _new_socket()."""
    # _new_conn is private, but urllib3's own SOCKS support overrides it too.
    attributes = {"_new_conn": _new_socket, "needs_privacy": needs_privacy}
    routed_connection = type(pool.ConnectionCls.__name__, (pool.ConnectionCls,), attributes)
    return type(pool.__name__, (pool,), {"ConnectionCls": routed_connection})


def _private_pool(host, port, **options):
    # type: (str, int, t.Any) -> t.Any
    """Return the task's pool for a server without TLS. Logins and cookies belong to requests, not to connections."""
    routed_pool = _routed_pool(urllib3.HTTPConnectionPool, needs_privacy=True)
    methods = {"close": lambda _pool: None, "close_shared": routed_pool.close}  # a session closes its pools
    pool_class = type(routed_pool.__name__, (routed_pool,), methods)
    return routing.shared_pool((host, port), lambda: pool_class(host, port, **options))


def _new_socket(http):
    # type: (t.Any) -> t.Any
    """Return the socket for a connection of urllib3, or raise that library's exceptions."""
    try:
        return routing.connect(http._dns_host, http.port, http.timeout, http.needs_privacy)
    except socket.timeout as error:
        raise urllib3.exceptions.ConnectTimeoutError(http, str(error))
    except EnvironmentError as error:
        raise urllib3.exceptions.NewConnectionError(http, str(error))


def verification(params):
    # type: (dict[str, t.Any]) -> t.Any
    """Return the verify argument of requests: a boolean or a CA file."""
    path = params["ca_path"]
    if not params["ssl"] or not params["validate_certs"]:
        return False
    if path and not os.path.isfile(path):
        raise FleetError("The CA file {0} does not exist".format(path), "a PEM file", "correct ca_path", reason="tls")
    return path or True


@contextlib.contextmanager
def request_errors(url, server):
    # type: (str, str) -> t.Iterator[None]
    """Convert exceptions of requests to FleetError. They hold no credentials, which are never in the URL."""
    try:
        yield
    except TLS_ERRORS as error:
        raise connection.untrusted(url, _tls_cause(error))
    except NETWORK_ERRORS as error:
        raise connection.Unreachable(url, connection.root_cause(error), server, _is_timeout(error))


def _is_timeout(error):
    # type: (BaseException) -> bool
    """Return whether an exception is a timeout, or wraps one, as requests does while it sends or reads a body."""
    # Not urllib3's TimeoutError, which a refused connection is too.
    if isinstance(error, (requests.exceptions.Timeout, urllib3.exceptions.ReadTimeoutError, socket.timeout)):
        return True
    return any(_is_timeout(cause) for cause in error.args if isinstance(cause, BaseException))


def _tls_cause(error):
    # type: (Exception) -> str
    """Return the TLS library's message. The exceptions around it quote the request, whose query can hold a secret."""
    wrapped = error.args[0] if error.args else error
    if isinstance(wrapped, urllib3.exceptions.MaxRetryError):
        return str(wrapped.reason)
    return str(wrapped)


def is_retryable(error):
    # type: (Exception) -> bool
    """Return whether the connection was refused or reset. Timeouts and TLS failures are not worth a retry."""
    if isinstance(error, TLS_ERRORS) or _is_timeout(error):  # after a timeout, the server may still be at work
        return False
    return isinstance(error, requests.exceptions.ConnectionError)
