# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Brings the state directory in line with a restored node.

The product's earlier changes, finished or not, describe data that is now moved aside. So none can be resumed, verified or
rolled back any more. Their backups stay until a cleanup. The records of another product on the host are not touched.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from .._cleanup import leftovers
from .._host import change_record, files, journal
from .._host.copies import CLEANED
from .._host.paths import path_text
from .._host.store import read_json, write_json
from .._node_state import APPLIED

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

CHANGES = {"influxdb": ("influxdb", "revive"), "influxdb2": ("influxdb", "revive"), "couchdb": ("couchdb",)}
"""By product: how the ids of its changes begin."""
OF_LAST_SWAP = ("catch_up.json", "handback.json", "swap.json")
OF_MAINTENANCE = ("maintenance_copies.json", "maintenance_views.jsonl")


def announce_leftovers(state_dir, bases):
    # type: (str, List[str]) -> None
    """Tell cleanup beside which paths to look."""
    path = os.path.join(state_dir, leftovers.RECORD)
    record = read_json(path)
    record.setdefault("changes", [])
    record["directories"] = sorted(set(record.get("directories", []) + [path_text(base) for base in bases]))
    write_json(path, record, durable=True)


def end_changes(state_dir, manifest, restored_at):
    # type: (str, Dict[str, Any], float) -> None
    """Retire the product's changes. This can be repeated."""
    prefixes = CHANGES[manifest["product"]]
    record = change_record.read(state_dir)
    conversions = []
    if manifest["product"] == "influxdb2":
        # The data of 1.x is still there, for cleanup to remove and for status to watch.
        conversions = [change for change in record["changes"] if "moved" in change and change["phase"] == APPLIED]
    record["changes"] = [change for change in record["changes"] if not change["id"].startswith(prefixes)]
    record["changes"] += [dict(change, adopted=manifest["version"]) for change in conversions]

    obsolete = []  # type: List[str]
    if manifest["product"] == "couchdb":
        record["open"].pop("cloudant_db", None)
        obsolete += OF_MAINTENANCE
    last_swap = read_json(os.path.join(state_dir, "swap.json"))
    if not last_swap or last_swap["id"].startswith(prefixes):
        obsolete += OF_LAST_SWAP
    change_record.save(state_dir, record)
    for name in obsolete:
        files.remove_file(os.path.join(state_dir, name))

    for backup in leftovers.backups(state_dir):
        name = os.path.basename(backup)
        if not name.startswith(prefixes) or leftovers.RETIRED_MARK in name:
            continue
        write_json(os.path.join(backup, CLEANED), {}, durable=True)
        if not any(change["id"] == name for change in conversions):
            os.rename(backup, "{0}{1}restore{2:.0f}".format(backup, leftovers.RETIRED_MARK, restored_at))


def log(state_dir, manifest):
    # type: (str, Dict[str, Any]) -> None
    """Add the restore to the journal, which dates the server's last change."""
    detail = "restored {version} from the backup {name}".format(**manifest)
    journal.append(os.path.join(state_dir, journal.NAME), journal.entry("", "restore", "ok", detail, {}, time.time()))
