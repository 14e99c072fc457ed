# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Evaluates the verification of a migration from InfluxDB 0.7, and its stored records."""

from __future__ import annotations

import posixpath
from collections.abc import Sequence

from ....module_utils._influxdb.legacy.fingerprint import totals, unpack
from ....module_utils._text import plural
from ....module_utils._verdict import objection
from ..._node.changes import read_note
from ..._node.checks import some
from ..._node.query_record import query_record
from ..._records import Facts
from ..._records.change import Verification
from ..._records.node import Slurped
from .node import SWAP_ID, LegacyNode, is_migration


def valid_records(files: Sequence[Slurped], accept: Sequence[str]) -> list[str]:
    """Return the paths of the slurped proved.json files to which the verdict rule has no objection."""
    return [file["source"] for file in files if not objection(read_note(file), accept)]


def has_verified_migration(records: Sequence[str]) -> bool:
    """Return whether a record belongs to a migration, and not to an abandoned attempt."""
    for path in records:
        change_id = posixpath.basename(posixpath.dirname(path))
        if SWAP_ID.match(change_id) and is_migration(change_id):
            return True
    return False


def unmigrated_shards(node: LegacyNode) -> list[str]:
    """Return the ids of the shards of 0.7 that are not marked as migrated."""
    return [shard["id"] for shard in node["server"]["storage"]["old_shards"] if not shard["marked"]]


def not_all_migrated(node: LegacyNode) -> str:
    """Return an error message if 0.7 shards are unmigrated, otherwise ""."""
    unmarked = unmigrated_shards(node)
    if not unmarked:
        return ""
    return (
        f"The server has {plural(len(unmarked), 'unmigrated shard')} of 0.7 ({some(unmarked)}). What to do: migrate them with the module"
        " influxdb_migrate_data, and compare the data with that of 0.7"
    )


def comparison(before: Facts, result: Facts) -> Verification:
    """Return the comparison record. before is the baseline fingerprint, result what the module returned for it."""
    if "content" in before:  # A stored baseline may have a password masked in everything but its content.
        content = unpack(dict(before))
        before = {"level": content["level"], "totals": totals(content)}
    return query_record(before, result)
