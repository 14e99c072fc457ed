# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sets the administrative state of a server in HAProxy: ready, drain or maint.

The state is set through the socket or the statistics page, and read back. Then the call waits until a ready server is
up, or until a server in another state has no sessions. A ready server that stays down is an error, unless the wait
is 0. Sessions that stay open are no error. A state that a reload undoes meanwhile is set again.

The statistics do not show whether a server that is DOWN or NOLB is ready or drained. Only the socket does, from HAProxy
1.6. Otherwise the state is then always set.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .statistics import (
    Row,  # noqa: F401
    describe,
    is_up,
    match,
    query_socket,
    read,
    request_page,
    require_another_server,
    server_summary,
    servers,
)

STATES = ("ready", "drain", "maint")
STATE_BY_STATUS = (("MAINT", "maint"), ("DRAIN", "drain"), ("UP", "ready"), ("no check", "ready"))
"""How a status begins, and the state that it shows."""
DRAIN_FLAGS = 0x08 | 0x10
"""In srv_admin_state: set by hand, or inherited from a tracked server (management.txt, "show servers state")."""
PAUSE = 1.0

Backend = collections.namedtuple("Backend", ["server", "others"])
"""The row of the server whose state is set, and the rows of the other servers of its backend."""


def state_of(row):
    # type: (Row) -> t.Optional[str]
    """Return a server's state, or None if it is DOWN or NOLB, which HAProxy shows whether it is drained or not."""
    for prefix, state in STATE_BY_STATUS:
        if row["status"].startswith(prefix):
            return state
    return None


def ensure(params, check_mode, clock, sleep):
    # type: (dict[str, t.Any], bool, t.Callable[[], float], t.Callable[[float], t.Any]) -> dict[str, t.Any]
    """Return the result of haproxy_server."""
    backend = _read_backend(params)
    former = state_of(backend.server)
    if former is None and params["socket"]:
        former = _hidden_state(params, backend.server["svname"])
    changed = former != params["state"]
    if params["state"] != "ready" and not params["force"]:
        require_another_server(backend.server, backend.others)
    if changed:
        _set(params, backend.server["svname"], check_mode)
    if not check_mode:
        backend = _verify_and_wait(params, clock, sleep)
    return {
        "changed": changed,
        "former": former,
        "server": server_summary(backend.server),
        "others_up": [row["svname"] for row in backend.others if is_up(row)],
    }


def _read_backend(params):
    # type: (dict[str, t.Any]) -> Backend
    rows = servers(read(params), params["backend"])
    host = params["server"][0]
    other_names = params["server"][1:]
    server = match(rows, host, names=other_names)
    return Backend(server, [row for row in rows if row is not server])


def _hidden_state(params, name):
    # type: (dict[str, t.Any], str) -> t.Optional[str]
    """Return the state of a server that is DOWN or NOLB, or None if the socket does not show it."""
    columns = []  # type: list[str]
    for line in query_socket(params, "show servers state " + params["backend"]).splitlines():
        if line.startswith("# "):
            columns = line.split()[1:]
            continue
        fields = dict(zip(columns, line.split()))
        if fields.get("srv_name") == name:
            return "drain" if int(fields["srv_admin_state"]) & DRAIN_FLAGS else "ready"
    return None


def _set(params, name, check_mode):
    # type: (dict[str, t.Any], str, bool) -> None
    if params["socket"]:
        _set_through_socket(params, name, check_mode)
    else:
        _set_through_page(params, name, check_mode)


def _set_through_socket(params, name, check_mode):
    # type: (dict[str, t.Any], str, bool) -> None
    """Set a server's state, or in check mode only check the permission."""
    # A command without a state changes nothing, but still checks the permission.
    state = "" if check_mode else params["state"]
    reply = query_socket(params, "set server {0}/{1} state {2}".format(params["backend"], name, state)).strip()
    if "ermission denied" in reply:
        raise _denied(params["socket"], "a 'stats socket' with 'level admin'")
    if reply and not check_mode:
        raise _refused(params["socket"], reply)


def _set_through_page(params, name, check_mode):
    # type: (dict[str, t.Any], str, bool) -> None
    """Set a server's state, or in check mode only check the permission."""
    if check_mode:
        # Only administrators see the form.
        has_form = "<select name=action>" in request_page(params).text
        reply = "DONE" if has_form else "DENY"
    else:
        response = request_page(params, fields={"s": name, "b": params["backend"], "action": params["state"]})
        # The redirect's location holds the result.
        results = re.findall(r";st=(\w+)", response.headers.get("Location", ""))
        reply = "".join(results)
    if reply == "DENY":
        raise _denied(params["url"], "'stats admin' in haproxy.cfg, with a condition that this host and user meet")
    if reply != "DONE":
        raise _refused(params["url"], reply)


def _denied(where, expected):
    # type: (str, str) -> FleetError
    return FleetError(
        "{0} does not allow changes".format(where),
        expected,
        "add it to haproxy.cfg, and reload HAProxy",
        reason="denied",
    )


def _refused(where, reply):
    # type: (str, str) -> FleetError
    return FleetError(
        "{0} did not set the state: {1}".format(where, reply or "it gave no reason"),
        "unique server and backend names",
        "remove duplicate names from haproxy.cfg",
        reason="refused",
    )


def _verify_and_wait(params, clock, sleep):
    # type: (dict[str, t.Any], t.Callable[[], float], t.Callable[[float], t.Any]) -> Backend
    """Verify the state, wait until it has taken effect, and return the last reading."""
    wanted = params["state"]
    deadline = clock() + params["wait"]
    while True:
        backend = _read_backend(params)
        if wanted != "ready" and _contradicts(backend.server, wanted):  # a reload makes HAProxy forget the state
            if not params["force"]:
                require_another_server(backend.server, backend.others)
            _set(params, backend.server["svname"], check_mode=False)
            backend = _read_backend(params)
        if _contradicts(backend.server, wanted):
            remedy = "check haproxy.cfg for overriding settings, such as 'track'"
            raise _unexpected_status(backend.server, wanted, remedy, reason="state")
        if _has_taken_effect(backend.server, wanted):
            return backend
        if clock() >= deadline:
            break
        sleep(PAUSE)
    if wanted == "ready" and params["wait"]:
        expected = "UP after {0} seconds".format(params["wait"])
        raise _unexpected_status(backend.server, expected, "fix its health check; its state is ready", reason="down")
    return backend


def _contradicts(row, wanted):
    # type: (Row, str) -> bool
    """Return whether a server's status shows that it is not in a state."""
    state = state_of(row)
    if state is None:  # DOWN or NOLB can hide ready and drain
        return wanted == "maint"
    return state != wanted


def _has_taken_effect(row, wanted):
    # type: (Row, str) -> bool
    """Return whether a ready server is up, or one in another state has no sessions."""
    if wanted == "ready":
        return is_up(row)
    return not row["scur"]


def _unexpected_status(row, expected, remedy, reason):
    # type: (Row, str, str, str) -> FleetError
    return FleetError("HAProxy shows {0}".format(describe(row)), expected, remedy, reason=reason)
