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

from .. import _annotations as t  # noqa: F401
from .._backup.records import Manifest  # noqa: F401
from .._cleanup import leftovers, ownership
from .._host import change_record, files, journal, latest, run_state
from .._host.copies import CLEANED
from .._host.paths import path_text
from .._host.store import read_json, write_json
from .._product_names import concerns, product_of
from .products.product import Product  # noqa: F401
from .record import Record  # noqa: F401

HANDBACK = "handback.json"


def announce_leftovers(state_dir, manifest, bases):
    # type: (str, Manifest, list[str]) -> None
    """Tell cleanup beside which paths to look."""
    path = os.path.join(state_dir, leftovers.RECORD)
    record = read_json(path)
    record.setdefault("changes", [])
    record["directories"] = sorted(set(record.get("directories", []) + [path_text(base) for base in bases]))
    ownership.add_directories(record, product_of(manifest["product"]), bases)
    write_json(path, record, durable=True)


def has_rollback(state_dir, manifest):
    # type: (str, Manifest) -> bool
    """Return whether end_changes() would end a rollback. This reads no record, because a restore must work without."""
    directory = os.path.join(state_dir, "backup")
    for name in run_state.backups(directory):
        is_own = product_of(name) == product_of(manifest["product"]) and leftovers.RETIRED_MARK not in name
        if is_own and os.path.exists(os.path.join(directory, name, "swap", "started")):  # a rollback removes that
            return True
    return False


def end_changes(state_dir, restored, restored_at):
    # type: (str, Product, float) -> None
    """Retire the product's changes. This can be repeated."""
    product = product_of(restored.manifest["product"])
    record = change_record.read(state_dir)
    lasting = restored.end_changes(record)
    record["changes"] = [change for change in record["changes"] if product_of(change["id"]) != product] + lasting

    obsolete = list(restored.records)
    if concerns(read_json(os.path.join(state_dir, HANDBACK)).get("id"), product):
        obsolete.append(HANDBACK)
    change_record.save(state_dir, record)
    for name in obsolete:
        files.remove_file(os.path.join(state_dir, name))
    latest.swap(state_dir, product).remove()

    for backup in leftovers.backups(state_dir):
        name = os.path.basename(backup)
        if product_of(name) != product or leftovers.RETIRED_MARK in name:
            continue
        write_json(os.path.join(backup, CLEANED), {}, durable=True)
        if not any(change["id"] == name for change in lasting):
            os.rename(backup, "{0}{1}restore{2:.0f}".format(backup, leftovers.RETIRED_MARK, restored_at))


def log(record, detail, counts_as_restored=False):
    # type: (Record, str, bool) -> None
    """Add the work to the journal, which dates the server's last change and remembers the restored backups."""
    manifest = record.fields["manifest"]
    data = {"product": product_of(manifest["product"]), "began": record.fields["stopped_at"]}
    if counts_as_restored:
        data["backup"] = manifest["sha256"]
    entry = journal.entry("", "restore", "ok", detail, data, time.time())
    journal.append(os.path.join(record.state_dir, journal.NAME), entry)


def restores(state_dir, manifest):
    # type: (str, Manifest) -> list[dict[str, t.Any]]
    """Return the journal's entries of the finished restores, undos and rebuilds of a backup's product, after 0.7.0."""
    entries = journal.entries_of(state_dir, product_of(manifest["product"]))
    return [entry for entry in entries if entry["phase"] == "restore" and "began" in entry["data"]]


def restores_of(state_dir, manifest):
    # type: (str, Manifest) -> list[dict[str, t.Any]]
    """Return the entries of one backup's restores, without drills."""
    return [entry for entry in restores(state_dir, manifest) if entry["data"].get("backup") == manifest["sha256"]]
