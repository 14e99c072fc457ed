# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the member at an address, however that is spelled.

A cluster lists a node under the node's own hostname setting, not under the address by which it was added. So a node
at an unlisted address is asked what it calls itself. If it does not say, the addresses are compared as this host
resolves them. InfluxDB Enterprise documents no such request for data nodes, and gets none.

A removal accepts only the listed address, or an IP address to which that resolves. Another name may be that of a member
that has left, and lead to its replacement. And a replaced machine that starts again still has the member's name.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t
from ..._errors import FleetError
from ..._http import connection
from ..._http.addresses import split_address
from ..._release import is_open_cluster
from .data_nodes import PROBE_TIMEOUT
from .hostnames import is_loopback
from .leader import meta_target

Member = t.Dict[str, t.Any]
Params = t.Dict[str, t.Any]

Identity = collections.namedtuple("Identity", ["member", "own_address"])
"""The member at an address, or None; and the address under which the node is or would be listed, or None if unknown."""


def listed_member(members, kind, address):
    # type: (list[Member], str, str) -> t.Optional[Member]
    """Return the member of a kind that is listed under an address, whatever its case, or None."""
    for member in members:
        if member["kind"] == kind and member["address"].lower() == address.lower():
            return member
    return None


class Members(object):
    """The members that the leader has listed. resolve returns the IP addresses of a host.

    other_cluster: for each data node that was asked and is no member, the meta nodes that it has joined instead.
    """

    def __init__(self, params, connect, listed, data_nodes, resolve):
        # type: (Params, t.Callable[[Params], t.Any], list[Member], t.Any, t.Callable[[str], list[str]]) -> None
        self.listed = listed
        self.data_nodes = data_nodes(params, listed)
        self.resolve = resolve
        self.other_cluster = {}  # type: dict[str, list[str]]
        self._params = params
        self._connect = connect

    def addresses(self, kind):
        # type: (str) -> list[str]
        return [member["address"] for member in self.listed if member["kind"] == kind]

    def data_address(self, address, to_remove=False):
        # type: (str, bool) -> str
        """Return the listed address of a data node, or the given one if it is no member."""
        member = self.identify("data", address, to_remove).member
        return member["address"] if member else address

    def identify(self, kind, address, to_remove=False):
        # type: (str, str, bool) -> Identity
        """Return who is at an address."""
        member = listed_member(self.listed, kind, address)
        if member:
            return Identity(member, member["address"])
        host, port = split_address(address)
        if not port:
            return Identity(None, None)

        identity = self._ask_data_node(address) if kind == "data" else self._ask_meta_node(address)
        if identity is None:
            identity = self._compare_resolved(kind, host, port)
        if not identity.member:
            return identity
        if to_remove and host not in self._resolved(identity.own_address):
            raise FleetError(
                "{0} is not listed, but the node there has the name of the member {1}".format(
                    address, identity.own_address
                ),
                remedy="check that this member is the machine to remove, and not its replacement. Then set address to "
                + identity.own_address,
                reason="address",
            )
        if kind == "data":
            self.data_nodes.add_alias(identity.own_address, address)
        return identity

    def _resolved(self, address):
        # type: (str) -> set[str]
        host, _port = split_address(address)
        return set(self.resolve(host))

    def leads_elsewhere(self, own_address, address):
        # type: (str, str) -> bool
        """Return whether the name that the node at an address gives itself resolves only to other IP addresses."""
        by_name = self._resolved(own_address)
        reached = self._resolved(address)
        if any(is_loopback(ip_address) for ip_address in by_name | reached):  # Debian gives its own name 127.0.1.1
            return False
        return bool(by_name and reached) and by_name.isdisjoint(reached)

    def name_warnings(self, address, own_address):
        # type: (str, t.Optional[str]) -> list[str]
        """Warn if the members may not reach a node under its own name. They do not try that when it joins."""
        if not own_address or is_loopback(own_address):
            return []
        if self.leads_elsewhere(own_address, address):
            doubt = "resolves to another IP address"
        elif not self._resolved(own_address) and all(self._resolved(member["address"]) for member in self.listed):
            doubt = "does not resolve"
        else:
            return []
        template = "{0} calls itself {1}, which {2} on this host. Check that the members reach it by that hostname"
        return [template.format(address, own_address, doubt)]

    def _ask_data_node(self, address):
        # type: (str) -> t.Optional[Identity]
        versions = [member["version"] for member in self.listed if member["version"]]
        if not all(is_open_cluster(version) for version in versions):
            return None
        status = self.data_nodes.identify(address)
        if status is None:
            return None
        has_joined = bool(set(status["meta_addresses"]).intersection(self.addresses("meta")))
        if not has_joined:
            self.other_cluster[address] = status["meta_addresses"]
        return self._identity("data", status["address"], has_joined)

    def _ask_meta_node(self, address):
        # type: (str) -> t.Optional[Identity]
        target = dict(meta_target(self._params, address), timeout=PROBE_TIMEOUT)
        status = connection.query_server(target, self._connect(target).identify)
        if not status["reached"]:
            return None
        has_joined = any(member["tcp_address"] == status["leader"] for member in self.listed)
        return self._identity("meta", status["address"], has_joined)

    def _identity(self, kind, own_address, has_joined):
        # type: (str, str, bool) -> Identity
        # A node with a copy of a member's configuration has its name too.
        member = listed_member(self.listed, kind, own_address) if has_joined else None
        return Identity(member, own_address)

    def _compare_resolved(self, kind, host, port):
        # type: (str, str, int) -> Identity
        ip_addresses = set(self.resolve(host))
        matches = []
        for address in self.addresses(kind):
            listed_host, listed_port = split_address(address)
            if listed_port == port and ip_addresses.intersection(self.resolve(listed_host)):
                matches.append(address)
        if len(matches) != 1:
            return Identity(None, None)
        return self._identity(kind, matches[0], has_joined=True)
