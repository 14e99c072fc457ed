# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The administrative state of a server of an HAProxy: ready, drain or maint."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from .._errors import FleetError
from .statistics import describe, is_up, match, query_socket, read, request_page, servers, shown

try:
    from typing import Any, Callable, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)

    from .statistics import Row  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

STATES = ("ready", "drain", "maint")
PAUSE = 1.0


def state_of(row):
    # type: (Row) -> Optional[str]
    """Return the state of a server; None for one that is DOWN or NOLB, which HAProxy shows alike whether it is drained or not."""
    for begin, state in (("MAINT", "maint"), ("DRAIN", "drain"), ("UP", "ready"), ("no check", "ready")):
        if row["status"].startswith(begin):
            return state
    return None


def ensure(params, check_mode, clock, sleep):
    # type: (Dict[str, Any], bool, Callable[[], float], Callable[[float], Any]) -> Dict[str, Any]
    """Return the result of haproxy_server."""
    row, others = _observe(params)
    former = state_of(row)
    changed = former != params["state"]
    if changed:
        (_by_socket if params["socket"] else _by_page)(params, row["svname"], check_mode)
    if not check_mode:
        row, others = _verify(params, clock, sleep)
    return {
        "changed": changed,
        "former": former,
        "server": shown(row),
        "others_up": [one["svname"] for one in others if is_up(one)],
    }


def _observe(params):
    # type: (Dict[str, Any]) -> Tuple[Row, List[Row]]
    """Return the server, and the others of its backend."""
    rows = servers(read(params), params["backend"])
    row = match(rows, params["server"][0], names=params["server"][1:])
    return row, [one for one in rows if one is not row]


def _by_socket(params, name, check_mode):
    # type: (Dict[str, Any], str, bool) -> None
    """A command without a state changes nothing, but still checks the permission."""
    state = "" if check_mode else params["state"]
    reply = query_socket(params, "set server {0}/{1} state {2}".format(params["backend"], name, state)).strip()
    if "ermission denied" in reply:
        raise _denied(params["socket"], "a 'stats socket' with 'level admin'")
    if reply and not check_mode:
        raise _refused(params["socket"], reply)


def _by_page(params, name, check_mode):
    # type: (Dict[str, Any], str, bool) -> None
    """Only administrators see the form. The redirect's location holds the result."""
    if check_mode:
        reply = "DONE" if "<select name=action>" in request_page(params).text else "DENY"
    else:
        response = request_page(params, fields={"s": name, "b": params["backend"], "action": params["state"]})
        reply = "".join(re.findall(r";st=(\w+)", response.headers.get("Location", "")))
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


def _verify(params, clock, sleep):
    # type: (Dict[str, Any], Callable[[], float], Callable[[float], Any]) -> Tuple[Row, List[Row]]
    """Verify the state, and wait until the server is up (ready) or has no sessions."""
    wanted = params["state"]
    deadline = clock() + params["wait"]
    while True:
        row, others = _observe(params)
        if state_of(row) != wanted and (state_of(row) or wanted == "maint"):
            raise _unlike(row, wanted, "check haproxy.cfg for overriding settings, such as 'track'", "state")
        if is_up(row) if wanted == "ready" else not row["scur"]:
            return row, others
        if clock() >= deadline:
            break
        sleep(PAUSE)
    if wanted == "ready" and params["wait"]:
        raise _unlike(
            row, "UP after {0} seconds".format(params["wait"]), "fix its health check; its state is ready", "down"
        )
    return row, others


def _unlike(row, expected, remedy, reason):
    # type: (Row, str, str, str) -> FleetError
    return FleetError("HAProxy shows {0}".format(describe(row)), expected, remedy, reason=reason)
