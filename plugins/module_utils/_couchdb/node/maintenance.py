# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Set maintenance mode, and wait until /_up, the peers and the load balancers show it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ..._errors import FleetError, problem_of
from ..._haproxy import statistics as haproxy
from ..._http import connection
from ..api.client import ARGUMENTS as SERVER
from ..api.client import connect_locally
from .flag import VALUES, CastFlag, HttpFlag
from .node import SECTIONS, own_name
from .observer import STATUS, Balancer, Node, Observation, Peer, is_effective

try:
    from typing import Any, Callable, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

_BALANCER = {
    "stats_url": {"type": "str", "required": True},
    "stats_user": {"type": "str"},
    "stats_password": {"type": "str", "no_log": True},
    "backend": {"type": "str", "required": True},
    "validate_certs": {"type": "bool", "default": True},
    "ca_path": {"type": "path"},
}
_OPTIONS = {
    "state": {"type": "str", "choices": ["enabled", "disabled", "nolb"], "required": True},
    "node": {"type": "str"},
    "up": {"type": "dict", "options": connection.ADDRESS},
    "observers": {"type": "list", "elements": "dict", "default": [], "options": connection.ADDRESS},
    "balancers": {"type": "list", "elements": "dict", "default": [], "options": _BALANCER},
    "server": {"type": "list", "elements": "str", "default": []},
    "wait": {"type": "int", "default": 60},
    "interval": {"type": "float", "default": 1.0},
}
ARGUMENTS = dict(SERVER, **_OPTIONS)
"""The options that couchdb_maintenance and cloudant_maintenance share."""

EFFECT_LIMIT = 5.0
"""Seconds for /_up to follow the flag. It does so at once if the section is right."""

# Errors that a retry cannot fix.
PERMANENT = ("credentials", "tls", "library", "backend", "match")

ADDRESS = re.compile(r"^[0-9.]*$|.*:")
"""Matches an IP address or an empty string."""


class Maintenance(object):
    """The maintenance mode of one node. wait and interval are in seconds."""

    def __init__(self, flag, observers, clock, sleep, wait, interval):
        # type: (Any, List[Any], Callable[[], float], Callable[[float], Any], float, float) -> None
        """The first observer is the node itself."""
        self._flag = flag
        self._node = observers[0]
        self._observers = observers
        self._clock = clock
        self._sleep = sleep
        self._wait = wait
        self._interval = interval

    def ensure(self, state, check_mode):
        # type: (str, bool) -> Found
        """Set the state. Leaving service requires every observer to be reachable; returning to service does not."""
        before = self._read()
        ways = self._ways(state, before)
        observations = self._read_state(state, None, tolerant=state == "disabled" or not ways)
        if check_mode:
            return _predicted(state, before, ways, _seen(observations))
        start = self._clock()
        if state == "enabled" and before["status"] == "ok":
            self._leave_balancers(before, start + self._wait)
        way = self._change(state, before, ways)
        section = way.section if way else _holder(state, before["flag"])
        observations = self._wait_for_all(state, section, start + self._wait)
        if not _agree(observations):
            facts = {"changed": way is not None, "before": before, "section": section, "seen": _seen(observations)}
            raise _not_seen(state, self._wait, observations, facts)
        after = self._read()
        return _result(
            way is not None, before, after, section, _seen(observations), self._clock() - start, self._flag.persistent
        )

    def _leave_balancers(self, before, deadline):
        # type: (Found, float) -> None
        """Drain the node while it still serves, and undo that if a balancer keeps it in rotation."""
        ways = (
            self._flag.ways("nolb", before["flag"]) if any(one.kind == "balancers" for one in self._observers) else []
        )
        if not ways:
            return
        way = self._change("nolb", before, ways)
        observations = self._wait_for_all("nolb", way.section, deadline)
        if not _agree(observations):
            way.restore()
            raise _not_left(self._wait, observations, before)

    def _read(self):
        # type: () -> Found
        """Return status and flag. The status is None if only a peer responds."""
        return dict(self._up(), flag=self._flag.read())

    def _up(self):
        # type: () -> Found
        try:
            return self._node.up()
        except FleetError as error:
            if error.facts.get("reason") != "unreachable":
                raise
            return {"status": None, "code": None}

    def _ways(self, state, before):
        # type: (str, Found) -> List[Any]
        """Return the methods to try, or [] if the state is already set."""
        if is_effective(state, before["status"]):
            return []
        ways = self._flag.ways(state, before["flag"])
        if not ways and before["status"] is not None:
            raise _no_effect(state, before, [])
        return ways

    def _change(self, state, before, ways):
        # type: (str, Found, List[Any]) -> Any
        """Try each method, undoing those without effect. Return the one that may have worked."""
        for way in ways:
            way.apply()
            status = self._settled_status(state)
            if status is None or is_effective(state, status):
                return way
            way.restore()
        if ways:
            raise _no_effect(state, before, ways)
        return None

    def _settled_status(self, state):
        # type: (str) -> Optional[str]
        deadline = self._clock() + min(EFFECT_LIMIT, self._wait)
        while True:
            status = self._up()["status"]
            if is_effective(state, status) or self._clock() >= deadline:
                return status
            self._sleep(self._interval)

    def _wait_for_all(self, state, section, deadline):
        # type: (str, Optional[str], float) -> List[Tuple[Any, Observation]]
        """Poll until all observers see the state, or until the deadline."""
        while True:
            observations = self._read_state(state, section)
            if _agree(observations) or self._clock() >= deadline:
                return observations
            self._sleep(self._interval)

    def _read_state(self, state, section, tolerant=True):
        # type: (str, Optional[str], bool) -> List[Tuple[Any, Observation]]
        return [(observer, _observe(observer, state, section, tolerant)) for observer in self._observers]


def _observe(observer, state, section, tolerant):
    # type: (Any, str, Optional[str], bool) -> Observation
    """Query an observer. If tolerant, a transient error counts as disagreement."""
    try:
        return observer.observe(state, section)
    except FleetError as error:
        if not tolerant or error.facts.get("reason") in PERMANENT:
            raise
        return Observation(False, observer.unreachable(error), problem_of(error))


def _agree(observations):
    # type: (List[Tuple[Any, Observation]]) -> bool
    return all(observation.agrees for _observer, observation in observations)


def _seen(observations):
    # type: (List[Tuple[Any, Observation]]) -> Found
    seen = {"node": None, "peers": [], "balancers": []}  # type: Found
    for observer, observation in observations:
        if observer.kind == "node":
            seen["node"] = observation.record
        else:
            seen[observer.kind].append(observation.record)
    return seen


def _holder(state, flag):
    # type: (str, Dict[str, Optional[str]]) -> Optional[str]
    """Return the section that holds the value of the state."""
    return next((section for section in SECTIONS if flag.get(section) == VALUES[state]), None)


def _predicted(state, before, ways, seen):
    # type: (str, Found, List[Any], Found) -> Found
    if not ways:
        return _result(False, before, before, _holder(state, before["flag"]), seen, 0)
    after = {"status": STATUS[state], "code": 200 if state == "disabled" else 404, "flag": ways[0].predicted}
    return _result(True, before, after, ways[0].section, seen, 0)


def _result(changed, before, after, section, seen, seconds, persistent=True):
    # type: (bool, Found, Found, Optional[str], Found, float, bool) -> Found
    return {
        "changed": changed,
        "persistent": persistent,
        "before": before,
        "after": after,
        "section": section,
        "seen": seen,
        "seconds": round(seconds, 3),
        "diff": {"before": before, "after": after},
    }


def _no_effect(state, before, ways):
    # type: (str, Found, List[Any]) -> FleetError
    tried = " and ".join("by cast" if way.section is None else "in section {0}".format(way.section) for way in ways)
    done = "was set {0}, and restored".format(tried) if ways else "is set already: {0}".format(_flag(before))
    return FleetError(
        "The flag has no effect: it {0}, but /_up reports {1}".format(done, before["status"]),
        "/_up reports {0}".format(STATUS[state]),
        "see the log of the node, and which section its version reads",
        reason="no-effect",
        changed=False,
        before=before,
    )


def _flag(before):
    # type: (Found) -> str
    return ", ".join("{0} {1}".format(name, value or "not set") for name, value in sorted(before["flag"].items()))


def _disagreements(observations):
    # type: (List[Tuple[Any, Observation]]) -> str
    return "; ".join(observation.words for _observer, observation in observations if not observation.agrees)


def _not_left(wait, observations, before):
    # type: (float, List[Tuple[Any, Observation]], Found) -> FleetError
    return FleetError(
        "The node was not drained within {0} seconds: {1}".format(wait, _disagreements(observations)),
        "balancers that check /_up",
        "set 'option httpchk GET /_up' and 'http-check disable-on-404' in the backend of HAProxy. The node is unchanged and served all"
        " the time",
        reason="not-seen",
        changed=False,
        before=before,
        seen=_seen(observations),
    )


def _not_seen(state, wait, observations, facts):
    # type: (str, float, List[Tuple[Any, Observation]], Found) -> FleetError
    return FleetError(
        "Maintenance mode is not {0} everywhere after {1} seconds: {2}".format(
            state, wait, _disagreements(observations)
        ),
        "/_up reports {0}, peers see the same flag, and balancers show the server {1}".format(
            STATUS[state], "UP" if state == "disabled" else "out"
        ),
        "find out why; the flag {0}. wait is in seconds".format("stays set" if facts["changed"] else "was not touched"),
        reason="not-seen",
        **facts
    )


def prepare(params, connect, run, clock, sleep):
    # type: (Found, Callable[[Found], Any], Callable[[List[str]], Any], Callable[[], float], Callable[[float], Any]) -> Maintenance
    """Build a Maintenance from module parameters."""
    place = dict(params, **_address(params["up"], params))
    if params["via"] == "cast":
        flag, name, client = _by_cast(params, place, run)
    else:
        flag, name, client = _by_http(params, place, connect)
    observers = [Node(client)] + _peers(params, name, connect) + _balancers(params, place, name)
    return Maintenance(flag, observers, clock, sleep, params["wait"], params["interval"])


def _address(given, params):
    # type: (Optional[Found], Found) -> Found
    given = given or {"host": params["host"], "port": None}
    return {"host": given["host"], "port": given["port"] or params["port"]}


def _by_http(params, place, connect):
    # type: (Found, Found, Callable[[Found], Any]) -> Tuple[Any, str, Any]
    contact = connect(params)
    name = params["node"] or own_name(contact, params["host"])
    if name is None:
        raise FleetError(
            "{0} does not report its Erlang name, and no unique member has this address".format(contact.url),
            "a name, by which its configuration is reached",
            "set node to the name that /_membership shows for it",
            reason="name",
        )
    client = connect(place)
    if params["node"] or params["up"]:
        _check_name(client, name, place["host"])
    return HttpFlag(contact, name, params["section"]), name, client


def _check_name(client, name, host):
    # type: (Any, str, str) -> None
    """Fail if a different node responds at the address."""
    try:
        found = own_name(client, host)
    except FleetError as error:
        if error.facts.get("reason") != "unreachable":
            raise
        return
    if found not in (None, name):
        raise FleetError(
            "The node at {0} is {1}".format(client.url, found),
            "{0}, the node to change".format(name),
            "set up to the address of that node, or correct node",
            reason="name",
        )


def _by_cast(params, place, run):
    # type: (Found, Found, Callable[[List[str]], Any]) -> Tuple[Any, Optional[str], Any]
    if params["state"] == "nolb":
        raise FleetError("cast does not support nolb", "enabled or disabled", "set via to http", reason="cast")
    if params["observers"] and not params["node"]:
        raise FleetError(
            "cast does not report the node's Erlang name", "the name, for the observers", "set node", reason="name"
        )
    return CastFlag(params["cast_path"], run), params["node"], connect_locally(place)


def _peers(params, name, connect):
    # type: (Found, Any, Callable[[Found], Any]) -> List[Any]
    places = [_address(observer, params) for observer in params["observers"]]
    return [Peer(connect(dict(params, **place)), name, place["host"], place["port"]) for place in places]


def _balancers(params, place, name):
    # type: (Found, Found, Optional[str]) -> List[Any]
    """Match the node's server by address, or else by a given name or the Erlang host name."""
    given = [_server(text) for text in params["server"]]
    host, port = next((pair for pair in given if ADDRESS.match(pair[0])), (place["host"], place["port"]))
    erlang = (name or "").partition("@")[2]
    names = [pair[0] for pair in given] + ([] if ADDRESS.match(erlang) else [erlang, erlang.split(".")[0]])
    return [
        Balancer(_page(balancer, params), balancer["backend"], lambda rows: haproxy.match(rows, host, port, names))
        for balancer in params["balancers"]
    ]


def _server(text):
    # type: (str) -> Tuple[str, Optional[int]]
    """A name or address, with or without a port: "db1", "10.0.0.1:5984", "[::1]:5984", "::1"."""
    found = re.match(r"(?:\[(.+)\]|([^:]+))(?::(\d+))?$", text)
    if not found:
        return text, None
    return found.group(1) or found.group(2), int(found.group(3)) if found.group(3) else None


def _page(balancer, params):
    # type: (Found, Found) -> Found
    """Convert a balancer to the parameters of haproxy.read."""
    return {
        "url": balancer["stats_url"],
        "socket": None,
        "username": balancer["stats_user"],
        "password": balancer["stats_password"],
        "validate_certs": balancer["validate_certs"],
        "ca_path": balancer["ca_path"],
        "timeout": params["timeout"],
    }
