# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses a join in which a node would have to reach another machine as localhost.

A node without a hostname setting calls itself localhost, which works only while the whole cluster is on one machine.
Two hosts count as one machine if they share an IP address, or if both are this host. Several interfaces of another
machine are not recognized. A name that this host cannot resolve gives only a warning.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._http.addresses import is_local, split_address

LOOPBACK = re.compile(r"(localhost|127\.[0-9.]+|::1)$", re.IGNORECASE)
THIS_MACHINE = "this machine"
REMEDY = "set hostname at the top of its configuration file to a name that all nodes resolve, and restart it"
# A member that only restarts with a new name is not among its own Raft peers, and never leads again (observed).
META_REMEDY = (
    "form the cluster again, because a meta node cannot be renamed: set hostname in its configuration file, start it with "
    "an empty meta directory, and run influxd-ctl add-meta. Databases and users are not kept, so export any first"
)


def require_reachable_names(members, leader_host, address, own_address):
    # type: (t.Any, str, str, t.Optional[str]) -> list[str]
    """Fail unless the joining node at an address and the members can use each other's names. Return warnings."""
    # A joining data node asks only the first meta node (services/meta/client.go, Status).
    first_meta = members.addresses("meta")[0]
    if is_loopback(first_meta):
        problem = "The meta node calls itself {0}, which {1} cannot reach from another machine"
        problem = problem.format(first_meta, address)
        remedy = META_REMEDY
    elif own_address and is_loopback(own_address):
        problem = "{0} calls itself {1}, which the members cannot reach from another machine"
        problem = problem.format(address, own_address)
        remedy = REMEDY
    else:
        return []

    joining = _machine(address, leader_host, members.resolve)
    others = [_machine(member["address"], leader_host, members.resolve) for member in members.listed]
    if joining and any(other and other.isdisjoint(joining) for other in others):
        raise FleetError(problem, remedy=remedy, reason="address")
    if joining and all(others):
        return []
    return ["{0}. If the nodes are on several machines, {1}".format(problem, remedy)]


def is_loopback(address):
    # type: (str) -> bool
    host, _port = split_address(address)
    return bool(LOOPBACK.match(host))


def _machine(address, leader_host, resolve):
    # type: (str, str, t.Callable[[str], list[str]]) -> set[str]
    """Return what identifies the machine that the leader reaches at an address. It is empty if that is unknown."""
    host, _port = split_address(leader_host if is_loopback(address) else address)
    return {THIS_MACHINE if is_local(ip_address) else ip_address for ip_address in resolve(host)}
