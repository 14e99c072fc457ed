# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""On-disk formats that decide whether a rollback is possible."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._cloudant.copies import formats
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._cloudant.db.configuration import setting
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._cloudant.db.health import of_cluster
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import finding, some
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Facts, Finding
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import parse, release

NEW_DISK_FORMATS = ((2, 3), (3, 0))
"""The versions that raise disk_format_version, to 7 and 8."""
READS_BOTH = (3, 4)
"""The first version that reads the checksums and password hashes that 3.5 writes."""
FORMER_FORMATS = (("couchdb", "write_xxhash_checksums"), ("chttpd_auth", "upgrade_hash_on_auth"))
"""Settings that keep the formats of 3.3 if false. Both default to true from 3.5."""


def former_formats(former: str, target: str) -> str:
    """Return the ini text that keeps the target's files readable by the old version, or "" if none is needed.

    Without it, the old version silently shows databases as empty or as they were before the upgrade.
    """
    known, wanted = parse(former), parse(target)
    if known is None or wanted is None or not known.release < READS_BOTH <= wanted.release:
        return ""
    return "".join(f"[{section}]\n{key} = false\n" for section, key in FORMER_FORMATS)


def of_new_formats(former: str, target: str) -> list[Finding]:
    """Return findings for the formats that the target changes."""
    found = []
    if any(release(former) < since <= release(target) for since in NEW_DISK_FORMATS):
        message = f"CouchDB {target} converts the data to a format that {former} cannot read. Once it has started, rollback is refused"
        found.append(
            finding(
                "format-one-way", "warning", message, "back up the data directory first, or use cloudant_to_new_cluster"
            )
        )
    if former_formats(former, target):
        message = f"CouchDB {target} will keep the checksum and password hash formats of {former}, which cannot read the new ones"
        remedy = "once you no longer need a rollback, remove the marked lines from the last ini file and restart"
        found.append(finding("format-former", "info", message, remedy))
    return found


def of_written_formats(files: Sequence[Facts], former: str, running: str) -> list[Finding]:
    """Return a finding if the ini files let the running version write formats that the old one cannot read."""
    on = [f"{key} = false" for section, key in FORMER_FORMATS if setting(files, section, key) != "false"]
    if not on or not former_formats(former, running):
        return []
    return [
        finding(
            "data-format",
            "error",
            f"Without {' and '.join(on)}, CouchDB {running} may have written what {former} cannot read",
            "replicate the data into a new cluster of the old version",
        )
    ]


def record(cluster: Facts) -> dict[str, Any]:
    """Return the content of cluster.json: the members, and each database's _security and disk format."""
    return {
        "names": list(cluster["names"]),
        "security": {one["name"]: one["security"] for one in cluster.get("databases") or ()},
        "formats": {one["name"]: one["disk_format"] for one in cluster.get("databases") or ()},
    }


def of_format(noted: Facts, there: Facts) -> list[Finding]:
    """Return a finding if a database has a newer disk format than before the upgrade.

    noted is cluster.json; there is a result of cloudant_copies_info or cloudant_cluster_info.
    A database created since is compared with the newest format recorded.
    """
    before = noted.get("formats") or {}
    known = [value for value in before.values() if value]
    if "databases" not in there and "copies" not in there:
        return of_cluster(there)
    if not known:
        return [
            finding(
                "data-format",
                "error",
                "The disk formats were not recorded before the upgrade",
                "replicate the data into a new cluster of the old version",
            )
        ]
    now = formats(there) if "copies" in there else record(there)["formats"]
    newer = sorted(name for name, value in now.items() if (value or 0) > (before.get(name) or max(known)))
    if not newer:
        return []
    former = before.get(newer[0]) or max(known)
    return [
        finding(
            "data-format",
            "error",
            f"{some(newer)} has files of format {now[newer[0]]}, which the old version did not write ({former})",
            "replicate the data into a new cluster of the old version",
        )
    ]
