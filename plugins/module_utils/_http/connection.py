# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Connection options and error messages that all HTTP clients share."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import json
import re
import ssl

from ansible.module_utils.common.text.converters import to_native

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .addresses import parse_server

USER_AGENT = "dbfleet"
"""Tells the collection's requests from those of clients, in a server's log and counters."""

MAX_QUOTED_BODY = 200

TlsFailure = collections.namedtuple("TlsFailure", ["pattern", "problem", "remedy"])

# The first match counts. Python 2.7 and 3.6 do not distinguish expired from untrusted certificates.
TLS_FAILURES = (
    TlsFailure(
        pattern=r"alert (certificate required|bad certificate)",
        problem="it requires a client certificate, which this collection cannot present",
        remedy="make client certificates optional for the run",
    ),
    TlsFailure(
        pattern=r"alert handshake failure",
        problem="it requires a client certificate, which this collection cannot present, or other ciphers",
        remedy="make client certificates optional for the run, or check the server's ciphers",
    ),
    TlsFailure(
        pattern=r"doesn't match|mismatch",
        problem="its certificate is for another host name",
        remedy="give the server a certificate for this name, or set host (in a role, such as influxdb_api_host) to one of its names",
    ),
    TlsFailure(
        pattern=r"has expired",
        problem="its certificate has expired",
        remedy="renew the certificate of the server",
    ),
    TlsFailure(
        pattern=r"WRONG_VERSION_NUMBER|wrong version number|unknown protocol|record layer",
        problem="it does not use HTTPS",
        remedy="set ssl to false, or use the port of HTTPS",
    ),
    # With TLS 1.3, a server refuses a client only after the handshake, and its alert can get lost.
    TlsFailure(
        pattern=r"EOF|unexpected eof",
        problem="it does not use HTTPS, or requires a client certificate, which this collection cannot present",
        remedy="set ssl to false, or use the port of HTTPS; or make client certificates optional for the run",
    ),
    TlsFailure(
        pattern=r"",  # any other error
        problem="its certificate is not trusted, or has expired",
        remedy="set ca_path to the certificate of its CA, or renew it",
    ),
)


_contexts = {}  # type: dict[tuple[bool, t.Optional[str]], t.Any]

ADDRESS = {"host": {"type": "str", "required": True}, "port": {"type": "int"}}
"""The options of one of several servers, see target()."""
SERVERS = {"type": "list", "elements": "raw", "options": ADDRESS}  # type: dict[str, t.Any]
"""A list of servers, whose entries are read with addresses.parse_server()."""

HOST_ALIASES = ["hostname", "login_host"]
LOGIN = {
    "username": {"type": "str", "aliases": ["login_user", "login_username"]},
    "password": {"type": "str", "no_log": True, "aliases": ["login_password"]},
}  # type: dict[str, dict[str, t.Any]]
"""The aliases are the names in the modules of community.general and community.postgresql."""


def arguments(port):
    # type: (int) -> dict[str, dict[str, t.Any]]
    """Return the options of a module that queries one server."""
    return {
        "host": {"type": "str", "default": "localhost", "aliases": HOST_ALIASES},
        "port": {"type": "int", "default": port},
        "ssl": {"type": "bool", "default": False},
        "validate_certs": {"type": "bool", "default": True},
        "ca_path": {"type": "path"},
        "username": LOGIN["username"],
        "password": LOGIN["password"],
        "timeout": {"type": "int", "default": 30},
    }


def targets(params, option, further_keys=()):
    # type: (dict[str, t.Any], str, t.Sequence[str]) -> list[dict[str, t.Any]]
    """Return target() for each server in a list option, which must not be empty. See parse_server() for its entries."""
    if not params[option]:
        raise FleetError(
            "{0} is empty".format(option), "the address of every node", "list at least one server", reason="server"
        )
    return [target(params, parse_server(entry, option, further_keys)) for entry in params[option]]


def target(params, server):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> dict[str, t.Any]
    """Return the module's parameters for one server, with the common port as default."""
    merged = dict(params, **server)
    merged["port"] = server["port"] or params["port"]
    return merged


def query_server(params, response):
    # type: (dict[str, t.Any], t.Callable[[], dict[str, t.Any]]) -> dict[str, t.Any]
    """Return one server's address with the result of response(), or with the FleetError that prevented it."""
    server = {"host": params["host"], "port": params["port"], "reached": False, "error": None, "reason": None}
    try:
        return dict(server, reached=True, **response())
    except FleetError as error:
        return dict(server, error=str(error), reason=error.facts["reason"])


def base_url(params):
    # type: (dict[str, t.Any]) -> str
    scheme = "https" if params["ssl"] else "http"
    return "{0}://{1}:{2}".format(scheme, address(params["host"]), params["port"])


def address(host):
    # type: (str) -> str
    """Format a host for a URL, with brackets around an IPv6 address."""
    return "[{0}]".format(host) if ":" in host and not host.startswith("[") else host


def tls_context(validate_certs=True, ca_path=None):
    # type: (bool, t.Optional[str]) -> t.Any
    """Return a TLS context. Python before 2.7.9 has none: return None there, or raise SSLError if it must verify."""
    if not hasattr(ssl, "create_default_context"):
        if validate_certs:
            raise ssl.SSLError("this Python (older than 2.7.9) cannot verify a server's name")
        return None
    # Contexts are cached, because loading the CA bundle takes 60 ms.
    if (validate_certs, ca_path) not in _contexts:
        context = ssl.create_default_context(cafile=ca_path)
        context.check_hostname = validate_certs
        context.verify_mode = ssl.CERT_REQUIRED if validate_certs else ssl.CERT_NONE
        allow_plain_ca(context)
        _contexts[validate_certs, ca_path] = context
    return _contexts[validate_certs, ca_path]


def allow_plain_ca(context):
    # type: (t.Any) -> None
    """Let a context accept the certificates that curl and Go accept. It still verifies chain, dates and name."""
    # From 3.13, Python requires extensions such as keyUsage, which a CA from "openssl req -x509" lacks.
    if hasattr(context, "verify_flags"):  # old versions of requests use pyOpenSSL, which is not strict
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT


def untrusted(url, text):
    # type: (str, str) -> FleetError
    """Return the error for a failed TLS connection. text: the TLS library's message, which is quoted."""
    failure = next(known for known in TLS_FAILURES if re.search(known.pattern, text))
    cause = re.sub(r"^\[.*?\] |\.? \(_ssl\.c:\d+\)", "", text)  # without the error's code and source line
    message = "TLS with {0} failed: {1} ({2})".format(url, failure.problem, cause)
    return FleetError(message, "a valid certificate", failure.remedy, reason="tls")


class Unreachable(FleetError):
    """A request got no response. url has no path; words: the cause; server: the expected product."""

    def __init__(self, url, words, server, has_timed_out=False):
        # type: (str, str, str, bool) -> None
        super(Unreachable, self).__init__(
            "{0} does not respond: {1}".format(url, words),
            server,
            "start it, or check host, port, ssl and firewall; timeout is in seconds",
            reason="unreachable",
        )
        self.url = url
        self.has_timed_out = has_timed_out


def root_cause(error):
    # type: (Exception) -> str
    """Return the root cause in an exception of requests, such as "[Errno 111] Connection refused"."""
    text = str(error)
    match = re.search(r"(\[Errno [^'\"]*|[Rr]ead timed out|timed out|[Nn]ame[^'\"]* not known)", text)
    if not match:
        return type(error).__name__
    cause = match.group(1).rstrip(")( ,.")
    timeout = re.search(r"read timeout=([0-9.]+)", text)
    if timeout:
        return "{0} after {1} s".format(cause, timeout.group(1))
    return cause


def error_text(content):
    # type: (t.Any) -> str
    """Return the error of InfluxDB's {"error": "..."}, or the start of any other body."""
    text = to_native(content, errors="surrogate_or_replace")
    try:
        return to_native(json.loads(text)["error"])
    except (ValueError, KeyError, TypeError):
        return text.strip()[:MAX_QUOTED_BODY]


@contextlib.contextmanager
def parsing(url, request, expected, remedy):
    # type: (str, str, str, str) -> t.Iterator[None]
    """Convert errors from parsing an unexpected response to FleetError."""
    try:
        yield
    except (ValueError, KeyError, AttributeError, TypeError) as error:
        problem = "The response of {0} to {1} cannot be understood: {2!r}".format(url, request, error)
        raise FleetError(problem, expected, remedy, reason="server")
