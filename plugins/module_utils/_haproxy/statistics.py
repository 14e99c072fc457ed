# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads HAProxy's statistics from its page or socket, and interprets the state of its servers.

A row is a line of the CSV, by HAProxy's column names. These are the less obvious ones:

    pxname   the name of the frontend or backend
    svname   the name of the server
    scur     the current sessions, and stot all sessions so far
    act      for a server, 1 if it is active, and bck 1 if it is a backup
    lastchg  seconds since the status last changed
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import csv
import re
import socket

from ansible.module_utils.common.text.converters import to_bytes, to_native

from .. import _annotations as t
from .._errors import FleetError
from .._http import session as http_session
from .._http.addresses import resolve
from .._http.connection import LOGIN

Row = t.Dict[str, t.Any]

FIRST_COLUMNS = "# pxname,svname,"
# The values of the column type.
FRONTEND = 0
BACKEND = 1
SERVER = 2
# A server may be called 1; these columns are never numbers.
TEXT_COLUMNS = (
    "pxname",
    "svname",
    "status",
    "check_status",
    "last_chk",
    "check_desc",
    "agent_status",
    "last_agt",
    "agent_desc",
    "addr",
    "cookie",
    "mode",
    "algo",
)
# "MAINT (via backend/server)" and "DOWN 1/2" (checks pass again, not often enough yet) begin like MAINT and DOWN.
OUT = ("NOLB", "MAINT", "DRAIN", "DOWN")
RECEIVE_BYTES = 65536
COMMANDS = re.compile(r"(show stat|show servers state [^\s;]+|set server [^\s;]+ state \w*)$")
"""All that we ask of HAProxy. The page and its form do the same, and offer nothing unbounded.

The statistics have a row for each server, and end when we hang up. A state is set at once, and stays if we are killed.
"""


def spec(**options):
    # type: (**t.Any) -> dict[str, t.Any]
    """Return the AnsibleModule arguments, with the module's own options."""
    arguments = {
        "url": {"type": "str"},
        "socket": {"type": "path"},
        "username": LOGIN["username"],
        "password": LOGIN["password"],
        "validate_certs": {"type": "bool", "default": True},
        "ca_path": {"type": "path"},
        "timeout": {"type": "int", "default": 10},
    }
    return {
        "argument_spec": dict(arguments, **options),
        "mutually_exclusive": [["url", "socket"]],
        "required_one_of": [["url", "socket"]],
    }


def read(params):
    # type: (dict[str, t.Any]) -> list[Row]
    """Return the rows of the page at url or behind the socket."""
    if params["socket"]:
        return parse(query_socket(params, "show stat"), params["socket"])
    response = request_page(params, ";csv")
    return parse(to_native(response.content, errors="surrogate_or_replace"), params["url"])


def parse(text, source="HAProxy"):
    # type: (str, str) -> list[Row]
    """Parse the CSV into rows by column name. Empty fields are None, and the columns depend on the version."""
    text = to_native(text)
    if not text.startswith(FIRST_COLUMNS):
        raise FleetError(
            "{0} returned {1!r}".format(source, text[:40]),
            "the statistics of HAProxy as CSV, which begin with {0!r}".format(FIRST_COLUMNS),
            "check that the URL is the one of 'stats uri' in haproxy.cfg, or the path the one of 'stats socket'",
            reason="server",
        )
    lines = [line for line in csv.reader(text.lstrip("# ").splitlines()) if line]
    columns = lines[0]
    if any(len(line) != len(columns) for line in lines):
        raise FleetError(
            "The statistics of {0} are truncated".format(source),
            "{0} columns in each line".format(len(columns)),
            "read them again",
            reason="server",
        )
    rows = []
    for line in lines[1:]:
        # The comma that ends each line gives a column without a name.
        rows.append({column: _value(column, cell) for column, cell in zip(columns, line) if column})
    return rows


def _value(column, cell):
    # type: (str, str) -> t.Any
    """Return a cell as a number or as text, or None if it is empty."""
    if not cell:
        return None
    if column not in TEXT_COLUMNS and re.match(r"-?\d+$", cell):
        return int(cell)
    return cell


def frontends(rows):
    # type: (list[Row]) -> list[Row]
    return [row for row in rows if row["type"] == FRONTEND]


def backends(rows):
    # type: (list[Row]) -> list[Row]
    return [row for row in rows if row["type"] == BACKEND]


def servers(rows, backend):
    # type: (list[Row], str) -> list[Row]
    """Return the rows of the servers of a backend, which has to exist."""
    known = sorted(row["pxname"] for row in backends(rows))
    if backend not in known:
        expected = "one of: {0}".format(", ".join(known)) if known else "at least one backend"
        raise FleetError(
            "HAProxy shows no backend {0}".format(backend),
            expected,
            "correct the name of the backend, or the 'stats scope' of the page",
            reason="backend",
        )
    return [row for row in rows if row["type"] == SERVER and row["pxname"] == backend]


def is_out(row):
    # type: (Row) -> bool
    """Return whether the server gets no new requests. That includes a weight of 0, although the status stays UP."""
    return row["status"].startswith(OUT) or row["weight"] == 0


def is_up(row):
    # type: (Row) -> bool
    """Return whether the server gets requests and passes all checks."""
    # "UP 1/3" is going down, and is neither out nor up.
    return row["status"] in ("UP", "no check") and not is_out(row)


def require_another_server(server, rows):
    # type: (Row, list[Row]) -> None
    """Fail if a server is the last of several that gets requests. rows: all servers of its backend."""
    others = [row for row in rows if row is not server]
    if is_out(server) or not others or not all(is_out(row) for row in others):
        return
    raise FleetError(
        "{0} is the last server of backend {1} that gets requests".format(server["svname"], server["pxname"]),
        remedy="return another server to service; or set force to accept the outage",
        reason="outage",
    )


def has_http_check(row):
    # type: (Row) -> bool
    """Return whether the server has an HTTP health check."""
    if row["status"] == "no check":
        return False
    # L4 and L6 checks only see an open port.
    check_status = row.get("check_status") or ""
    return not check_status.startswith(("L4OK", "L6OK"))


def describe(row):
    # type: (Row) -> str
    """Describe a server: "couchdb1 (10.0.0.1:5984) DOWN L7STS/404"."""
    name = row["svname"]
    if row.get("addr"):
        name += " ({0})".format(row["addr"])
    words = [name]
    if row["status"]:
        words.append(row["status"])
    check = [str(row[column]) for column in ("check_status", "check_code") if row.get(column) is not None]
    if check:
        words.append("/".join(check))
    if row["weight"] == 0:
        words.append("weight 0")
    return " ".join(words)


def match(rows, host, port=None, names=(), resolve=resolve):
    # type: (list[Row], str, t.Optional[int], t.Iterable[str], t.Callable[[str], list[str]]) -> Row
    """Return a node's server, found by its address or else by its name. Fail unless there is exactly one.

    The name can be host, its first label, or one of names. It also decides among several servers at the address.
    """
    at_address = []  # type: list[Row]
    # HAProxy shows addresses since 1.7, on a page with "stats show-legends" and by a socket of level operator or admin.
    if any(row.get("addr") for row in rows):
        at_address = _at_address(rows, set([host.lower()] + resolve(host)), port)
    if len(at_address) == 1:
        return at_address[0]

    node_names = set(names) | {host}
    is_ip_address = re.match(r"\d+\.", host)
    if not is_ip_address:
        node_names.add(host.split(".")[0])
    candidates = at_address or rows
    with_name = [row for row in candidates if row["svname"] in node_names]
    if len(with_name) == 1:
        return with_name[0]

    how_many = "More than one" if at_address or with_name else "None"
    node = host if port is None else "{0}:{1}".format(host, port)
    expected = "at least one server"
    if rows:
        expected = "one of: {0}".format(", ".join(describe(row) for row in rows))
    remedy = (
        "name the server in haproxy.cfg like the node,"
        " or let HAProxy show addresses, with 'stats show-legends' for the page"
    )
    raise FleetError("{0} of the servers of HAProxy is {1}".format(how_many, node), expected, remedy, reason="match")


def _at_address(rows, hosts, port):
    # type: (list[Row], set[str], t.Optional[int]) -> list[Row]
    """Return the servers at one of the hosts, and at the port if there is one."""
    matching = []
    for row in rows:
        address = row.get("addr") or ""
        server_host, _colon, server_port = address.rpartition(":")
        is_at_host = server_host.strip("[]").lower() in hosts
        is_at_port = port is None or server_port == str(port)
        if is_at_host and is_at_port:
            matching.append(row)
    return matching


def overview(rows, backend=None):
    # type: (list[Row], t.Optional[str]) -> dict[str, t.Any]
    """Return the result of haproxy_info, for one backend or for all."""
    if backend:
        names = [backend]
    else:
        names = [row["pxname"] for row in backends(rows)]
    return {
        "backends": [_backend_summary(rows, name) for name in names],
        "frontends": [_totals(row) for row in frontends(rows)],
    }


def _backend_summary(rows, name):
    # type: (list[Row], str) -> dict[str, t.Any]
    """Return a backend as haproxy_info reports it. Fail if it does not exist."""
    members = [server_summary(row) for row in servers(rows, name)]
    backend = next(row for row in backends(rows) if row["pxname"] == name)
    return dict(_totals(backend), servers=members)


def _totals(row):
    # type: (Row) -> dict[str, t.Any]
    return {"name": row["pxname"], "status": row["status"], "sessions": row["scur"], "requests": _request_count(row)}


def _request_count(row):
    # type: (Row) -> t.Any
    if row.get("req_tot") is not None:
        return row["req_tot"]
    # Before 2.0 only frontends count requests; a session of a server or backend in HTTP mode is one request.
    return row["stot"]


def server_summary(row):
    # type: (Row) -> dict[str, t.Any]
    """Return a server as haproxy_info and haproxy_server report it."""
    check_texts = [row[column] for column in ("check_desc", "last_chk") if row.get(column)]
    return {
        "name": row["svname"],
        "address": row.get("addr"),
        "status": row["status"],
        "out": is_out(row),
        "up": is_up(row),
        "check_status": row.get("check_status"),
        "check_code": row.get("check_code"),
        "check_description": ": ".join(check_texts) or None,
        "weight": row["weight"],
        "active": row["act"] == 1,
        "backup": row["bck"] == 1,
        "sessions": row["scur"],
        "requests": _request_count(row),
        "downtime": row["downtime"],
        "last_change": row["lastchg"],
    }


def query_socket(params, command):
    # type: (dict[str, t.Any], str) -> str
    """Send a command and return the response."""
    if not COMMANDS.match(command):
        raise ValueError("{0} is not among the COMMANDS with a known bound".format(command))
    path = params["socket"]
    connection = socket.socket(socket.AF_UNIX)
    connection.settimeout(params["timeout"])
    try:
        connection.connect(path)
        connection.sendall(to_bytes(command + "\n"))
        return to_native(_receive_until_closed(connection), errors="surrogate_or_replace")
    except EnvironmentError as error:
        raise FleetError(
            "The socket {0} does not respond: {1}".format(path, error),
            "a 'stats socket' of HAProxy",
            "check the path, that HAProxy runs, and that the user of the task may use the socket",
            reason="unreachable",
        )
    finally:
        connection.close()


def _receive_until_closed(connection):
    # type: (socket.socket) -> bytes
    chunks = []  # type: list[bytes]
    while True:
        chunk = connection.recv(RECEIVE_BYTES)
        if not chunk:
            return b"".join(chunks)
        chunks.append(chunk)


def request_page(params, ending="", fields=None):
    # type: (dict[str, t.Any], str, t.Optional[dict[str, str]]) -> t.Any
    """Request the page (as CSV with the ending ";csv"), or submit fields to its form and return the redirect."""
    url = params["url"]
    # Messages name the URL as it was given, so it must not hold a user or password.
    if not re.match(r"https?://[^/@]+(/|$)", url):
        raise FleetError(
            "The url is not an HTTP URL, or contains credentials",
            "http://HOST:PORT/PATH or https://HOST:PORT/PATH",
            "correct url; use the options username and password",
            reason="server",
        )
    with contextlib.closing(http_session.new_session()) as session:
        with http_session.request_errors(url, "the statistics page of HAProxy"):
            if params["username"]:  # as bytes, for requests would send text as Latin-1
                session.auth = (to_bytes(params["username"]), to_bytes(params["password"] or ""))
            response = session.request(
                "POST" if fields else "GET",
                re.sub(";csv$", "", url) + ending,
                data=fields,
                timeout=params["timeout"],
                verify=http_session.verification(dict(params, ssl=url.startswith("https:"))),
                allow_redirects=False,
            )
    expected_status = 303 if fields else 200
    if response.status_code != expected_status:
        raise _status_error(url, response.status_code, has_user=bool(params["username"]))
    return response


def _status_error(url, status, has_user):
    # type: (str, int, bool) -> FleetError
    if status in (401, 403):
        problem = "refuses the user or password" if has_user else "requires a user and password"
        return FleetError(
            "{0} {1}".format(url, problem),
            "those of 'stats auth' in haproxy.cfg",
            "set username and password",
            reason="credentials",
        )
    return FleetError(
        "{0} returned status {1}".format(url, status),
        "the statistics page of HAProxy",
        "check that the URL is the one of 'stats uri' in haproxy.cfg",
        reason="server",
    )
