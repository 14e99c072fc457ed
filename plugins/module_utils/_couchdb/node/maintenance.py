# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Set maintenance mode, and wait until /_up, the peers and the load balancers show it.

Which section holds the flag depends on the product, so /_up decides: a change that it does not follow is undone, and
the next section is tried. Outside check mode, success means that every observer has seen the wanted state.

A flag that takes a node out of service is set only if every observer responds first. A serving node is drained in the
mode nolb before it enters maintenance mode (CAST cannot do that). If the call fails, a node that served gets
its former flag back. A return to service is never undone.

Only the peers and load balancers in the options are awaited. availability.py decides on the state of all members.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ... import _annotations as t
from ..._errors import FleetError, problem_of
from ..._haproxy import statistics as haproxy
from ..._http import connection
from ..._http.addresses import parse_server, split_address
from ..api.client import ARGUMENTS as SERVER
from ..api.client import connect_locally
from .availability import TIMEOUT, Availability
from .flag import (
    VALUES,
    CastFlag,
    HttpFlag,
    Method,  # noqa: F401
)
from .node import SECTIONS, erlang_host, own_name
from .observer import FLAGGED_STATUSES, STATUS, Balancer, Node, Observation, Peer, is_effective
from .stalled_logins import PatientClient

Json = t.Dict[str, t.Any]
Clock = t.Callable[[], float]
Sleep = t.Callable[[float], t.Any]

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
    "observers": dict(connection.SERVERS, default=[]),
    "balancers": {"type": "list", "elements": "dict", "default": [], "options": _BALANCER},
    "server": {"type": "list", "elements": "str", "default": []},
    "force": {"type": "bool", "default": False},
    "wait": {"type": "int", "default": 60},
    "interval": {"type": "float", "default": 1.0},
}
ARGUMENTS = dict(SERVER, **_OPTIONS)
"""The options that couchdb_maintenance and cloudant_maintenance share."""

EFFECT_LIMIT = 5.0
"""Seconds for /_up to follow the flag. It does so at once if the section is right."""

PERMANENT_REASONS = ("credentials", "tls", "library", "backend", "match")
"""The reasons of errors that a retry cannot fix."""

IP_ADDRESS_OR_EMPTY = re.compile(r"^[0-9.]*$|.*:")

Server = collections.namedtuple("Server", ["host", "port"])
"""How a load balancer may know the node. host is a name or an address, and port is None if it was not given."""

Target = collections.namedtuple("Target", ["flag", "name", "client"])
"""The node to change: its flag, its Erlang name, and a client for its own /_up. With CAST, name can be None."""


class Maintenance(object):
    """The maintenance mode of one node. The first observer is the node itself. wait and interval are in seconds."""

    def __init__(self, flag, observers, clock, sleep, wait, interval, availability=None):
        # type: (t.Union[HttpFlag, CastFlag], list[t.Any], Clock, Sleep, float, float, t.Optional[Availability]) -> None
        self._flag = flag
        self._node = observers[0]
        self._observers = observers
        self._clock = clock
        self._sleep = sleep
        self._wait = wait
        self._interval = interval
        self._availability = availability
        self._applied = []  # type: list[Method]

    def ensure(self, state, check_mode, force=False):
        # type: (str, bool, bool) -> Json
        """Set the state, wait until every observer sees it, and return the module's result. force allows an outage."""
        before = self._read_node()
        methods = self._methods(state, before)
        # Leaving service requires every observer to be reachable. Returning to service does not.
        leaves_service = state != "disabled" and bool(methods)
        observations = self._observe_all(state, section=None, tolerates_errors=not leaves_service)
        refuses_outage = leaves_service and not force
        try:
            if refuses_outage:
                self._require_another_server(before)
                self._require_no_outage(state, before, methods[0].section)
            if check_mode:
                self._require_no_frozen_member(state, methods)
                return self._with_warnings(state, _predicted_result(state, before, methods, _seen(observations)))

            if self._availability and state == "enabled" and before["status"] == "ok":
                self._availability.read_shard_maps()  # while the node still serves, because there may be many
            result = self._change(state, before, methods)
            if refuses_outage:  # another member may have left at the same time
                self._require_no_outage(state, before, result["section"])
        except FleetError as error:
            error.facts["before"] = before
            if not self._applied:
                error.facts["changed"] = False
            elif _is_undone(state, before):
                raise self._undo(error)
            elif "changed" not in error.facts:
                error.facts["changed"] = self._may_have_changed(before, error)
            raise
        return self._with_warnings(state, result)

    def _require_another_server(self, before):
        # type: (Json) -> None
        if before["status"] in FLAGGED_STATUSES:
            return
        for observer in self._observers:
            if observer.kind == "balancers":
                observer.require_another_server()

    def _require_no_outage(self, state, before, section):
        # type: (str, Json, t.Optional[str]) -> None
        if self._availability:
            self._availability.require_no_outage(state, before["status"], section)

    def _require_no_frozen_member(self, state, methods):
        # type: (str, list[Method]) -> None
        if self._availability and state == "enabled" and methods:
            self._availability.require_no_frozen_member()

    def _undo(self, error):
        # type: (FleetError) -> FleetError
        """Restore the former flag, and return the error with the outcome."""
        outcome = "The flag was restored"
        changed = error.facts.get("reason") == "unreachable"  # a request without a response can still take effect
        try:
            for method in reversed(self._applied):
                method.restore()
        except FleetError:
            outcome = "Restoring the flag failed too: check /_up, and set state to disabled"
            changed = True
        facts = dict(error.facts, changed=changed)
        return FleetError("{0}. {1}".format(error.problem, outcome), error.expected, error.remedy, **facts)

    def _with_warnings(self, state, result):
        # type: (str, Json) -> Json
        if not self._availability:
            return result
        has_peers = any(observer.kind == "peers" for observer in self._observers)
        return dict(result, warnings=self._availability.warnings(state, result["section"], has_peers))

    def _may_have_changed(self, before, error):
        # type: (Json, FleetError) -> bool
        """Return whether the flag may differ after an error. A request without a response can still take effect."""
        if error.facts.get("reason") == "unreachable":
            return True
        try:
            return bool(self._flag.read() != before["flag"])
        except FleetError:
            return True

    def _change(self, state, before, methods):
        # type: (str, Json, list[Method]) -> Json
        start = self._clock()
        deadline = start + self._wait
        if state == "enabled" and before["status"] == "ok":
            self._drain(before, deadline)
        self._require_no_frozen_member(state, methods)  # after the drain, which can take long
        changed = bool(methods)
        if changed:
            section = self._apply_first_effective(state, before, methods).section
        else:
            section = _section_with_value(state, before["flag"])

        observations = self._wait_for_all(state, section, deadline)
        if not _all_agree(observations):
            facts = {"changed": changed, "before": before, "section": section, "seen": _seen(observations)}
            raise _not_seen(state, self._wait, observations, facts)
        after = self._read_node()
        seconds = self._clock() - start
        return _result(changed, before, after, section, _seen(observations), seconds, self._flag.is_persistent)

    def _drain(self, before, deadline):
        # type: (Json, float) -> None
        """Take the node out of the load balancers while it still serves. Fail if that is not seen."""
        if not any(observer.kind == "balancers" for observer in self._observers):
            return
        methods = self._flag.methods("nolb", before["flag"])
        if not methods:
            return
        method = self._apply_first_effective("nolb", before, methods)
        observations = self._wait_for_all("nolb", method.section, deadline)
        if not _all_agree(observations):
            raise _not_drained(self._wait, observations)

    def _read_node(self):
        # type: () -> Json
        """Return status and code of /_up, and the flag."""
        return dict(self._read_up(), flag=self._flag.read())

    def _read_up(self):
        # type: () -> Json
        """Return status and code of /_up. Both are None if the node is unreachable; a peer may still reach it."""
        try:
            return self._node.up()
        except FleetError as error:
            if error.facts.get("reason") != "unreachable":
                raise
            return {"status": None, "code": None}

    def _methods(self, state, before):
        # type: (str, Json) -> list[Method]
        """Return the methods to try, or [] if the state is already set. Fail if the flag is set without effect."""
        if is_effective(state, before["status"]):
            return []
        methods = self._flag.methods(state, before["flag"])
        if not methods and before["status"] is not None:
            raise _no_effect(state, before, tried=[])
        return methods

    def _apply_first_effective(self, state, before, methods):
        # type: (str, Json, list[Method]) -> Method
        """Try each method, undoing those without effect, and return the one that stays. Fail if none does."""
        for method in methods:
            self._applied.append(method)
            method.apply()
            status = self._wait_for_effect(state)
            # Without a response from /_up, the method may have worked.
            if status is None or is_effective(state, status):
                return method
            method.restore()
            self._applied.pop()
        raise _no_effect(state, before, tried=methods)

    def _wait_for_effect(self, state):
        # type: (str) -> t.Optional[str]
        """Poll /_up until it follows the flag, for at most EFFECT_LIMIT seconds. Return the last status."""
        deadline = self._clock() + min(EFFECT_LIMIT, self._wait)
        while True:
            status = self._read_up()["status"]
            if is_effective(state, status) or self._clock() >= deadline:
                return status
            self._sleep(self._interval)

    def _wait_for_all(self, state, section, deadline):
        # type: (str, t.Optional[str], float) -> list[Observation]
        """Poll until all observers see the state, or until the deadline. Return the last observations."""
        while True:
            observations = self._observe_all(state, section, tolerates_errors=True)
            if _all_agree(observations) or self._clock() >= deadline:
                return observations
            self._sleep(self._interval)

    def _observe_all(self, state, section, tolerates_errors):
        # type: (str, t.Optional[str], bool) -> list[Observation]
        """Query each observer. With tolerates_errors, an error that a retry may fix counts as disagreement."""
        observations = []
        for observer in self._observers:
            try:
                observation = observer.observe(state, section)
            except FleetError as error:
                if not tolerates_errors or error.facts.get("reason") in PERMANENT_REASONS:
                    raise
                observation = Observation(observer.kind, False, observer.record_of_failure(error), problem_of(error))
            observations.append(observation)
        return observations


def _is_undone(state, before):
    # type: (str, Json) -> bool
    """Return whether a failure undoes the change: it takes a node that served out of service."""
    return state != "disabled" and before["status"] in ("ok", "nolb")


def _all_agree(observations):
    # type: (list[Observation]) -> bool
    return all(observation.agrees for observation in observations)


def _section_with_value(state, flag):
    # type: (str, dict[str, t.Optional[str]]) -> t.Optional[str]
    """Return the first section that holds the value of the state, or None."""
    for section in SECTIONS:
        if flag.get(section) == VALUES[state]:
            return section
    return None


# Results and errors


def _seen(observations):
    # type: (list[Observation]) -> Json
    """Return the observers' records, for the key seen of a result."""
    seen = {"node": None, "peers": [], "balancers": []}  # type: Json
    for observation in observations:
        if observation.kind == "node":
            seen["node"] = observation.record
        else:
            seen[observation.kind].append(observation.record)
    return seen


def _predicted_result(state, before, methods, seen):
    # type: (str, Json, list[Method], Json) -> Json
    """Return the result for check mode, which assumes that the first method works."""
    if not methods:
        section = _section_with_value(state, before["flag"])
        return _result(changed=False, before=before, after=before, section=section, seen=seen, seconds=0)
    method = methods[0]
    http_status = 200 if state == "disabled" else 404
    after = {"status": STATUS[state], "code": http_status, "flag": method.predicted}
    return _result(changed=True, before=before, after=after, section=method.section, seen=seen, seconds=0)


def _result(changed, before, after, section, seen, seconds, is_persistent=True):
    # type: (bool, Json, Json, t.Optional[str], Json, float, bool) -> Json
    return {
        "changed": changed,
        "persistent": is_persistent,
        "before": before,
        "after": after,
        "section": section,
        "seen": seen,
        "seconds": round(seconds, 3),
        "diff": {"before": before, "after": after},
    }


def _no_effect(state, before, tried):
    # type: (str, Json, list[Method]) -> FleetError
    if tried:
        history = "was set {0}, and restored".format(" and ".join(_describe_method(method) for method in tried))
    else:
        history = "is set already: {0}".format(_describe_flag(before["flag"]))
    return FleetError(
        "The flag has no effect: it {0}, but /_up reports {1}".format(history, before["status"]),
        "/_up reports {0}".format(STATUS[state]),
        "see the log of the node, and which section its version reads",
        reason="no-effect",
        changed=False,
        before=before,
    )


def _describe_method(method):
    # type: (Method) -> str
    if method.section is None:
        return "by cast"
    return "in section {0}".format(method.section)


def _describe_flag(flag):
    # type: (dict[str, t.Optional[str]]) -> str
    return ", ".join("{0} {1}".format(section, value or "not set") for section, value in sorted(flag.items()))


def _disagreements(observations):
    # type: (list[Observation]) -> str
    return "; ".join(observation.description for observation in observations if not observation.agrees)


def _not_drained(wait, observations):
    # type: (float, list[Observation]) -> FleetError
    return FleetError(
        "The node was not drained within {0} seconds: {1}".format(wait, _disagreements(observations)),
        "balancers that check /_up",
        "set 'option httpchk GET /_up' and 'http-check disable-on-404' in the backend of HAProxy. "
        "The node served all the time",
        reason="not-seen",
        seen=_seen(observations),
    )


def _not_seen(state, wait, observations, facts):
    # type: (str, float, list[Observation], Json) -> FleetError
    disagreements = _disagreements(observations)
    in_balancers = "UP" if state == "disabled" else "out"
    remedy = "find out why"
    if not facts["changed"]:
        remedy += "; the flag was not touched"
    elif not _is_undone(state, facts["before"]):
        remedy += "; the flag stays set"
    expected = "/_up reports {0}, peers see the same flag, and balancers show the server {1}"
    return FleetError(
        "Maintenance mode is not {0} everywhere after {1} seconds: {2}".format(state, wait, disagreements),
        expected.format(STATUS[state], in_balancers),
        remedy + ". wait is in seconds",
        reason="not-seen",
        **facts
    )


# From a module's parameters to the flag and the observers


def prepare(params, connect, run, clock, sleep):
    # type: (Json, t.Callable[[Json], t.Any], t.Callable[[list[str]], t.Any], Clock, Sleep) -> Maintenance
    """Build a Maintenance from module parameters."""
    # host and port can be those of a peer. The option up then has the address of the node itself.
    node_params = _with_address(params, params["up"])
    if params["via"] == "cast":
        target = _target_by_cast(params, node_params, run)
        availability = None  # CAST has no login, and peers cannot read the flag of every version
    else:
        client = connect(params)
        target = _target_by_http(params, node_params, connect, PatientClient(client, clock, sleep))
        impatient = dict(params, timeout=min(params["timeout"], TIMEOUT))
        availability = Availability(client, connect(impatient), target.name, clock)
    observers = [Node(target.client)]  # type: list[t.Any]
    observers += _peers(params, target.name, connect)
    observers += _balancers(params, node_params, target.name)
    return Maintenance(target.flag, observers, clock, sleep, params["wait"], params["interval"], availability)


def _with_address(params, address):
    # type: (Json, t.Optional[Json]) -> Json
    """Return a copy of the parameters with the host and, if it has one, the port of an optional address."""
    if not address:
        return dict(params)
    return dict(params, host=address["host"], port=address["port"] or params["port"])


def _target_by_http(params, node_params, connect, flag_client):
    # type: (Json, Json, t.Callable[[Json], t.Any], t.Any) -> Target
    name = params["node"] or own_name(flag_client, params["host"])
    if name is None:
        raise FleetError(
            "{0} does not report its Erlang name, and no unique member has this address".format(flag_client.url),
            "a name, by which its configuration is reached",
            "set node to the name that /_membership shows for it",
            reason="name",
        )
    node_client = connect(node_params)
    if params["node"] or params["up"]:
        _check_name(node_client, name, node_params["host"])
    return Target(HttpFlag(flag_client, name, params["section"]), name, node_client)


def _check_name(client, name, host):
    # type: (t.Any, str, str) -> None
    """Fail if a different node responds at the address. No response, or no name, passes."""
    try:
        responding = own_name(client, host)
    except FleetError as error:
        if error.facts.get("reason") != "unreachable":
            raise
        return
    if responding is not None and responding != name:
        raise FleetError(
            "The node at {0} is {1}".format(client.url, responding),
            "{0}, the node to change".format(name),
            "set up to the address of that node, or correct node",
            reason="name",
        )


def _target_by_cast(params, node_params, run):
    # type: (Json, Json, t.Callable[[list[str]], t.Any]) -> Target
    if params["state"] == "nolb":
        raise FleetError("cast does not support nolb", "enabled or disabled", "set via to http", reason="cast")
    if params["observers"] and not params["node"]:
        raise FleetError(
            "cast does not report the node's Erlang name", "the name, for the observers", "set node", reason="name"
        )
    return Target(CastFlag(params["cast_path"], run), params["node"], connect_locally(node_params))


def _peers(params, name, connect):
    # type: (Json, str, t.Callable[[Json], t.Any]) -> list[Peer]
    peers = []
    for entry in params["observers"]:
        peer_params = _with_address(params, parse_server(entry, "observers"))
        peers.append(Peer(connect(peer_params), name, peer_params["host"], peer_params["port"]))
    return peers


def _balancers(params, node_params, name):
    # type: (Json, Json, t.Optional[str]) -> list[Balancer]
    """Return the balancers. Each finds the node's server by address, or else by a given name or the Erlang host."""
    servers = [Server(*split_address(text)) for text in params["server"]]
    addresses = [server for server in servers if IP_ADDRESS_OR_EMPTY.match(server.host)]
    address = addresses[0] if addresses else Server(node_params["host"], node_params["port"])

    names = [server.host for server in servers]
    host_name = erlang_host(name or "")
    if not IP_ADDRESS_OR_EMPTY.match(host_name):
        short_name = host_name.split(".")[0]
        names += [host_name, short_name]

    def choose(rows):
        # type: (list[Json]) -> Json
        return haproxy.match(rows, address.host, address.port, names)

    return [
        Balancer(_statistics_params(balancer, params), balancer["backend"], choose) for balancer in params["balancers"]
    ]


def _statistics_params(balancer, params):
    # type: (Json, Json) -> Json
    """Convert an entry of the option balancers to the parameters of haproxy.read."""
    return {
        "url": balancer["stats_url"],
        "socket": None,
        "username": balancer["stats_user"],
        "password": balancer["stats_password"],
        "validate_certs": balancer["validate_certs"],
        "ca_path": balancer["ca_path"],
        "timeout": params["timeout"],
    }
