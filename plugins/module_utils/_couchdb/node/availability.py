# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides what a cluster loses while one member is out of service.

An outage is refused unless it is forced: no member is left to serve, or to stay in the load balancers, or a shard range
loses its last serving replica. A server without peers is only warned of, and so is a state that is set already.

The other members' flags are read before the change and again after it, so that of several simultaneous changes at least
the last one sees all others. Check mode cannot see those. Before 3.0 the shard maps are not exposed, and only the
members are counted.

A frozen member is refused even with force: see stalled_logins.py. The flag could not even be set back.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list, problem_of
from .flag import VALUES
from .node import KEY, SECTIONS
from .observer import FLAGGED_STATUSES, FLAGGED_VALUES, STATUS

TIMEOUT = 5
"""Seconds for a request, and for all shard maps. A request for a frozen member waits until Erlang drops that member."""
RING_SIZE = 2**32
ONE_AT_A_TIME = "return the other members to service, and change one at a time (serial: 1)"
OR_FORCE = "; or set force to accept the outage"

Others = collections.namedtuple("Others", ["names", "flags", "frozen"])
"""The other members, the flags of those that respond, and those that are connected but do not respond."""


class Availability(object):
    """The cluster without the member of this Erlang name. client can be that of any member.

    Warnings and shard maps use quick_client, which has TIMEOUT. A refusal gives a slow member the user's whole timeout.
    """

    def __init__(self, client, quick_client, name, clock):
        # type: (t.Any, t.Any, str, t.Callable[[], float]) -> None
        self._clock = clock
        self._client = client
        self._quick_client = quick_client
        self._name = name
        self._shard_maps = None  # type: t.Optional[dict[str, dict[str, list[str]]]]
        self._gaps = []  # type: list[str]

    def read_shard_maps(self):
        # type: () -> dict[str, dict[str, list[str]]]
        """Return the nodes by database and range. They are read once."""
        if self._shard_maps is None:
            deadline = self._clock() + TIMEOUT
            try:
                self._shard_maps = self._quick_client.bulk_shards(lambda: self._clock() > deadline)
            except FleetError as error:
                self._shard_maps = {}
                self._gaps = [_unchecked(error)]
        return self._shard_maps

    def require_no_frozen_member(self):
        # type: () -> None
        """Fail if another member is still connected, but does not respond."""
        try:
            frozen = self._read_others(self._client, SECTIONS[0]).frozen
        except FleetError as error:
            if error.facts.get("reason") == "unreachable":
                raise
            return  # a server that withholds the flags; require_no_outage() or warnings() reports that
        if frozen:
            template = "No response from {0}. With {1} in maintenance mode, requests to the cluster would hang"
            raise FleetError(
                template.format(name_list(frozen), self._name),
                remedy="resume or stop {0}, and run again".format(name_list(frozen)),
                reason="node-down",
            )

    def require_no_outage(self, state, former_status, section):
        # type: (str, t.Optional[str], t.Optional[str]) -> None
        """Fail if clients lose their service because the member changes from a status of /_up to a state."""
        leaves_balancers = state != "disabled" and former_status not in FLAGGED_STATUSES
        stops_serving = state == "enabled" and former_status != STATUS["enabled"]
        if not leaves_balancers and not stops_serving:
            return
        try:
            others = self._read_others(self._client, section or SECTIONS[0])
        except FleetError as error:
            remedy = "fix that, and run again; or set force to skip the check"
            raise FleetError(_unchecked(error), remedy=remedy, reason=error.facts.get("reason"))
        if not others.names:
            return
        outage = self._request_outage(others) if stops_serving else ""
        if not outage and leaves_balancers:
            outage = self._balancer_outage(others)
        if not outage:
            return
        is_another_out = _absent(others) or self._balancer_outage(others)
        remedy = ONE_AT_A_TIME if is_another_out else "add replicas on other members"
        raise FleetError(outage, remedy=remedy + OR_FORCE, reason="outage")

    def _read_others(self, client, section):
        # type: (t.Any, str) -> Others
        membership = client.membership()
        others = Others(set(membership["cluster_nodes"]) - {self._name}, {}, [])
        for name in sorted(others.names.intersection(membership["all_nodes"])):
            try:
                others.flags[name] = client.config(name, section, KEY)
            except FleetError as error:
                reason = error.facts.get("reason")
                if reason not in ("unreachable", "node-down"):
                    raise
                # This request fails too if the fault is not that member's.
                if reason == "unreachable" and name in client.membership()["all_nodes"]:
                    others.frozen.append(name)
        return others

    def warnings(self, state, section, has_peers):
        # type: (str, t.Optional[str], bool) -> list[str]
        """Return the warnings for a state of the member. section: where its flag takes effect."""
        if state == "disabled":
            return []
        try:
            others = self._read_others(self._quick_client, section or SECTIONS[0])
        except FleetError as error:
            return [_unchecked(error)]
        if has_peers and not others.names:  # an empty member has yet to get the list of members
            return []

        loss = ""
        if state == "enabled":
            loss = self._request_outage(others)
            if not loss and _absent(others):
                loss = self._in_maintenance("more than one member is out of service", others)
        if not loss:
            loss = self._balancer_outage(others)
        warnings = []
        if loss:
            warnings.append(loss)
        if others.frozen:
            warnings.append("No response from " + name_list(others.frozen))
        return warnings + self._gaps

    def _request_outage(self, others):
        # type: (Others) -> str
        """Return which requests fail with the member in maintenance mode, or "" if none do."""
        serving = others.names - _absent(others)
        if not serving:
            return self._in_maintenance("no member serves, so reads and writes fail", others)
        unavailable = self._unavailable_databases(serving)
        if unavailable:
            return self._in_maintenance("reads and writes fail for shard ranges of " + name_list(unavailable), others)
        return ""

    def _balancer_outage(self, others):
        # type: (Others) -> str
        """Return that no other member is in the load balancers, or "" if one is."""
        if others.names and all(flag in FLAGGED_VALUES for flag in others.flags.values()):
            return "Without {0}, no member is left in the load balancers".format(self._name)
        return ""

    def _in_maintenance(self, effect, others):
        # type: (str, Others) -> str
        text = "With {0} in maintenance mode, {1}".format(self._name, effect)
        absent = _absent(others)
        if absent:
            text += ". Also down or in maintenance mode: " + name_list(sorted(absent))
        return text

    def _unavailable_databases(self, serving):
        # type: (set[str]) -> list[str]
        """Return the member's databases of which the serving members lack a part."""
        databases = []
        for database, nodes_by_range in sorted(self.read_shard_maps().items()):
            is_holder = any(self._name in nodes for nodes in nodes_by_range.values())
            served = [bounds for bounds, nodes in nodes_by_range.items() if serving.intersection(nodes)]
            if is_holder and not _form_a_ring(served):
                databases.append(database)
        return databases


def _absent(others):
    # type: (Others) -> set[str]
    """Return the other members that are down, frozen or in maintenance mode."""
    serving = {name for name, flag in others.flags.items() if flag != VALUES["enabled"]}
    return set(others.names) - serving


def _form_a_ring(ranges):
    # type: (list[str]) -> bool
    """Return whether ranges such as 00000000-7fffffff cover all ids. Members may have split theirs differently."""
    starts = {0}
    for bounds in sorted(ranges):
        first, _dash, last = bounds.partition("-")
        if int(first, 16) in starts:
            starts.add(int(last, 16) + 1)
    return RING_SIZE in starts


def _unchecked(error):
    # type: (FleetError) -> str
    return "Cannot check that the other members serve every shard range: " + problem_of(error)
