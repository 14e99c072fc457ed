# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Warns of what a cluster loses while one member is out of service.

It only warns, because taking a whole cluster or a single node out of service can be intended. The other members' flags
are read after the change, so that of several simultaneous changes at least the last one sees all others. Check mode
cannot see those. Before 3.0 the shard maps are not exposed, and only the members are counted.

Only a frozen member is refused: see stalled_logins.py. The flag could not even be set back.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ..._errors import FleetError, name_list, problem_of
from .flag import VALUES
from .node import KEY, SECTIONS
from .observer import FLAGGED_VALUES

try:
    from typing import Any, Callable, Dict, List, Optional, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

TIMEOUT = 5
"""Seconds for a request, and for all shard maps. A request for a frozen member waits until Erlang drops that member."""
RING_SIZE = 2**32
ONE_AT_A_TIME = "Return the other members to service, and change one at a time (serial: 1)"

Others = collections.namedtuple("Others", ["names", "flags", "frozen"])
"""The other members, the flags of those that respond, and those that are connected but do not respond."""


class Availability(object):
    """The cluster without the member of this Erlang name. client can be that of any member.

    Warnings use quick_client, which has TIMEOUT. A refusal gives a slow member the user's whole timeout.
    """

    def __init__(self, client, quick_client, name, clock):
        # type: (Any, Any, str, Callable[[], float]) -> None
        self._clock = clock
        self._client = client
        self._quick_client = quick_client
        self._name = name
        self._shard_maps = None  # type: Optional[Dict[str, Dict[str, List[str]]]]
        self._gaps = []  # type: List[str]

    def read_shard_maps(self):
        # type: () -> Dict[str, Dict[str, List[str]]]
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
            return  # a server that withholds the flags; warnings() reports them as unchecked
        if frozen:
            template = "No response from {0}. With {1} in maintenance mode, requests to the cluster would hang"
            raise FleetError(
                template.format(name_list(frozen), self._name),
                remedy="resume or stop {0}, and run again".format(name_list(frozen)),
                reason="node-down",
            )

    def _read_others(self, client, section):
        # type: (Any, str) -> Others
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

    def warnings(self, state, section):
        # type: (str, Optional[str]) -> List[str]
        """Return the warnings for a state of the member. section: where its flag takes effect."""
        if state == "disabled":
            return []
        try:
            others, flags, frozen = self._read_others(self._quick_client, section or SECTIONS[0])
        except FleetError as error:
            return [_unchecked(error)]

        warnings = []
        if state == "enabled":
            serving = {name for name in flags if flags[name] != VALUES["enabled"]}
            warnings = self._replica_warnings(serving, others - serving)
        if others and not warnings and all(flag in FLAGGED_VALUES for flag in flags.values()):
            warnings = ["Without {0}, no member is left in the load balancers. {1}".format(self._name, ONE_AT_A_TIME)]
        if frozen:
            warnings.append("No response from " + name_list(frozen))
        return warnings + self._gaps

    def _replica_warnings(self, serving, absent):
        # type: (Set[str], Set[str]) -> List[str]
        """Return what is lost. serving and absent are the other members."""
        if not serving:
            effect = "no member serves, so reads and writes fail"
        else:
            unavailable = self._unavailable_databases(serving)
            if unavailable:
                effect = "reads and writes fail for shard ranges of " + name_list(unavailable)
            elif absent:
                effect = "more than one member is out of service"
            else:
                return []
        warning = "With {0} in maintenance mode, {1}".format(self._name, effect)
        if absent:
            warning += ". Also down or in maintenance mode: {0}. {1}".format(name_list(sorted(absent)), ONE_AT_A_TIME)
        return [warning]

    def _unavailable_databases(self, serving):
        # type: (Set[str]) -> List[str]
        """Return the member's databases of which the serving members lack a part."""
        databases = []
        for database, nodes_by_range in sorted(self.read_shard_maps().items()):
            is_holder = any(self._name in nodes for nodes in nodes_by_range.values())
            served = [bounds for bounds, nodes in nodes_by_range.items() if serving.intersection(nodes)]
            if is_holder and not _form_a_ring(served):
                databases.append(database)
        return databases


def _form_a_ring(ranges):
    # type: (List[str]) -> bool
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
