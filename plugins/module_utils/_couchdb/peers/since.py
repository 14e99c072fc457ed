# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Follows a database's changes from the moment of a backup, which is given as the update sequences of its shards."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import collections
import re
import struct

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t  # noqa: F401
from ..._version_rules.couchdb import NODE_PROXY
from ..api.api import url_path, url_value
from ..api.client import Client  # noqa: F401

PAGE = 1000
SHARD = re.compile(r"shards/(?P<range>[0-9a-f]{8}-[0-9a-f]{8})/(?P<database>.+)\.(?P<created>\d+)$")

Replica = collections.namedtuple("Replica", ["node", "shard", "range", "created", "sequence"])


def replicas_by_database(sequences):
    # type: (dict[str, dict[str, int]]) -> dict[str, list[Replica]]
    """Group the backup's sequences, which are by Erlang name and shard. Files of a deleted namesake are left out."""
    grouped = collections.defaultdict(list)  # type: dict[str, list[Replica]]
    for node, shards in sorted(sequences.items()):
        for shard, sequence in sorted(shards.items()):
            parts = SHARD.match(shard)
            if parts:
                replica = Replica(node, shard, parts.group("range"), int(parts.group("created")), sequence)
                grouped[parts.group("database")].append(replica)
    current = {}
    for database, replicas in grouped.items():
        newest = max(replica.created for replica in replicas)
        current[database] = [replica for replica in replicas if replica.created == newest]
    return current


def at_backup(client, database, replicas):
    # type: (Client, str, list[Replica]) -> t.Optional[str]
    """Return the database's sequence at the backup, or None if it was recreated or resharded since."""
    nodes_by_range = client.shards(database)
    in_use = [replica for replica in replicas if replica.node in nodes_by_range.get(replica.range, ())]
    if {replica.range for replica in in_use} != set(nodes_by_range):
        return None
    created = client.database(database).get("instance_start_time", "0")
    if created not in ("0", str(in_use[0].created)):
        return None
    return packed(in_use)


def packed(replicas):
    # type: (list[Replica]) -> str
    """Return a sequence for _changes: the Erlang term [{Node, [Begin, End], Seq}] (fabric_view_changes.erl).

    It names every replica, because the server reads one that stands in for another from its start.
    """
    term = b"\x83l" + struct.pack(">I", len(replicas))
    for replica in replicas:
        node = to_bytes(replica.node)
        begin, end = replica.range.split("-")
        term += b"h\x03d" + struct.pack(">H", len(node)) + node
        term += b"l\x00\x00\x00\x02" + _integer(int(begin, 16)) + _integer(int(end, 16)) + b"j"
        term += _integer(replica.sequence)
    return "0-" + to_native(base64.urlsafe_b64encode(term + b"j")).rstrip("=")


def _integer(number):
    # type: (int) -> bytes
    if number < 1 << 31:
        return b"b" + struct.pack(">i", number)
    digits = struct.pack("<Q", number).rstrip(b"\x00")
    return b"n" + struct.pack("BB", len(digits), 0) + digits


def was_compacted(client, replicas):
    # type: (Client, list[Replica]) -> bool
    """Return whether a compaction may have removed revisions that were replaced after the backup."""
    if not NODE_PROXY.applies_to(client.api()):
        return True
    for replica in replicas:
        info = client.find(url_path("_node", replica.node, replica.shard)) or {}
        if info.get("compacted_seq", 0) > replica.sequence:
            return True
    return False


class Feed(object):
    """The changes of one database. Each call of pages() continues where the last one has ended."""

    def __init__(self, client, database, sequence):
        # type: (Client, str, str) -> None
        self._client = client
        self._database = database
        self._sequence = sequence

    def pages(self):
        # type: () -> t.Iterator[list[dict[str, t.Any]]]
        """Yield rows with all leaf revisions. It ends after as many as were pending, however busy the database is."""
        page = self._read()
        remaining = page.get("pending") or 0
        while page["results"]:
            yield page["results"]
            self._sequence = page["last_seq"]
            if remaining <= 0:
                return
            page = self._read()
            remaining -= len(page["results"])

    def _read(self):
        # type: () -> dict[str, t.Any]
        query = "?style=all_docs&limit={0}&seq_interval={0}&since={1}".format(PAGE, url_value(self._sequence))
        return self._client.request("GET", url_path(self._database, "_changes") + query)
