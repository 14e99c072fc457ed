# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks before an upgrade of InfluxDB 0.7 or 0.8 is rolled back or resumed."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.dbfleet.upgrade.plugins.module_utils._text import plural
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb_legacy.node import LegacyNode, is_migration
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import finding, some
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Change, Facts, Finding


def absent(node: LegacyNode, note: Facts) -> list[Finding]:
    """Report members that took part in a change but are missing from this run. note: its cluster.json, or {}."""
    missing = [name for name in note.get("nodes", ()) if name not in node["hosts"]]
    if not missing:
        return []
    return [
        finding(
            "cluster-members",
            "error",
            f"The change began on the whole cluster, and {some(missing)} {'is' if len(missing) == 1 else 'are'} not in this run",
            "include every member in --limit and fleet_hosts: they are upgraded and rolled back together",
        )
    ]


def lost_on_the_way_back(node: LegacyNode, change: Change, seen: Facts) -> list[Finding]:
    """Return the findings about data that rolling back a change would lose.

    seen: first (the node reports for its cluster), copied (the swap's record, or {}), closed (clients are still kept out), old_shards
    (their number), since (the result of counting newer points).
    """
    if not seen["copied"] or seen["closed"]:
        return []
    found = []
    copied = [entry["path"] for entry in seen["copied"].get("keep", ()) if entry["existed"]]
    if (
        is_migration(change["id"])
        and not int(seen["old_shards"])
        and not any(path.endswith("/shard_db") for path in copied)
    ):
        found.append(
            finding(
                "old-shards-gone",
                "error",
                f"The shards of {change['source']} were removed without a backup, so a rollback is impossible",
                "restore your own backup into an installation of the old version",
            )
        )
    return [*found, *(_writes_since(change["source"], seen["since"]) if seen["first"] else ())]


def _writes_since(source: str, since: Facts) -> Iterator[Finding]:
    if "fingerprint" not in since:
        found = "The points written since the upgrade could not be counted"
    elif since["fingerprint"]["totals"]["rows"]:
        rows = since["fingerprint"]["totals"]["rows"]
        found = f"A rollback to {source} loses {plural(rows, 'point')} written since the upgrade"
    elif since.get("not_compared"):
        found = f"Not all points written since the upgrade were counted: {some(since['not_compared'])}"
    else:
        return
    yield finding(
        "writes-since",
        "blocker",
        found,
        "export the points that you need, then add writes-since to fleet_accept. The 0.8 shards are kept under another name"
        " (shard_db_v2.dbfleet-aside-1)",
    )
