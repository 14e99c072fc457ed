# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether a data node that responds is a member of its cluster.

A data node without the addresses of its meta nodes starts, answers /ping with its version, and knows no database. The
meta nodes still show the announcement of its previous process for half a minute, so neither is evidence of membership.

The evidence is that the node lists the databases of which the meta leader has shards, or that it has users. In a
cluster without such databases, it is an announcement with the version that the node runs now. That cannot reveal a
restart of the same version until the old announcement expires. A node that cannot be queried is unknown, not detached.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..api.metadata import INTERNAL
from ..formats.shards import CLIENT_FILE

REATTACH = (
    "copy {0} from the meta directory of another data node, make it readable for the service's user, and restart the node"
).format(CLIENT_FILE)
PAUSE = 1.0
"""Seconds before a node that seems detached is asked again."""

Membership = collections.namedtuple("Membership", ["detached", "unknown"])
"""By address: the databases that a detached node lacks, and why another node could not be checked."""


def user_databases(shards):
    # type: (list[dict[str, t.Any]]) -> set[str]
    """Return the databases of the shards, except _internal."""
    return {shard["database"] for shard in shards} - {INTERNAL}


def check_databases(addresses, shards, leader, data_nodes, sleep):
    # type: (t.Iterable[str], list[dict[str, t.Any]], t.Any, t.Any, t.Callable[[float], t.Any]) -> Membership
    """Return which of the data nodes at these addresses lack databases of the shards, or cannot be queried."""
    expected = user_databases(shards)
    first = _query_databases(addresses, expected, data_nodes)
    if not first.detached:
        return first

    # A client may have just created or dropped a database, so only one that exists before and after a pause counts.
    sleep(PAUSE)
    second = _query_databases(first.detached, expected, data_nodes)
    still_existing = user_databases(leader.shards())
    detached = {}
    for address, lacking in second.detached.items():
        if lacking & still_existing:
            detached[address] = lacking & still_existing
    unknown = dict(first.unknown)
    unknown.update(second.unknown)
    return Membership(detached, unknown)


def _query_databases(addresses, expected, data_nodes):
    # type: (t.Iterable[str], set[str], t.Any) -> Membership
    """Ask each data node once whether it knows the expected databases."""
    detached = {}
    unknown = {}
    for address in addresses:
        try:
            known = data_nodes.databases(address)
        except FleetError as error:
            unknown[address] = problem_of(error)
            continue
        if known is None:  # the node has users, which only the meta nodes can have given it
            continue
        lacking = expected.difference(known)
        if lacking:
            detached[address] = lacking
    return Membership(detached, unknown)


def check_announcements(members, announced):
    # type: (list[dict[str, t.Any]], dict[str, str]) -> Membership
    """Return as unknown each member that reports another version than it has announced. announced is by address."""
    unknown = {}
    for member in members:
        if member["version"] != announced[member["address"]]:
            unknown[member["address"]] = "the meta nodes have only its announcement from before the restart"
    return Membership({}, unknown)
