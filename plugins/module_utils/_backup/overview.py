# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists all of a host's backups for the status, also those that a restore would refuse. Read-only.

A backup is whole if its manifest records no damage, its list of entries is intact, and its top directories and package
exist. Its files are not read again. Once a product has a whole backup, older ones are examined only while time remains.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host.job import monotonic
from .._host.paths import matches, os_path, path_text, status
from .._product_names import product_of
from . import damage, location, manifest, order
from .records import Manifest  # noqa: F401

WHOLE = "whole"
DAMAGED = "damaged"
UNFINISHED = "unfinished"
UNCHECKED = "unchecked"

RESPONSE_SECONDS = 20
"""The rest of the status waits so long for a mount that hangs."""
EXAMINE_SECONDS = 3


def list_all(directory, source, host, find_losses):
    # type: (str, str, str, dict[str, t.Any]) -> dict[str, t.Any]
    """Return the result of node_backup's state listed. source: whose backups. host: this node's inventory name."""
    location.require_mounted(directory)
    location.require_directory(directory)
    names = location.backups(directory, source)
    if names:
        location.require_private(location.host_directory(directory, source))
    backups = [_described(location.path_of(directory, source, name)) for name in names]
    backups.sort(key=lambda backup: (backup["rank"], backup["name"]), reverse=True)

    deadline = monotonic() + EXAMINE_SECONDS
    products_with_whole = set()
    for backup in backups:
        if backup["product"] in products_with_whole and monotonic() > deadline:
            continue
        backup.update(_examined(os_path(backup["path"]), source, host, find_losses))
        backup["state_of_members"] = _state_of_members(directory, backup, source, find_losses)
        if backup["state"] == WHOLE:
            products_with_whole.add(backup["product"])
    hosts = [] if names else hosts_with_backups(directory)
    return {"changed": False, "listed": backups, "now": time.time(), "hosts": hosts}


def hosts_with_backups(directory):
    # type: (str) -> list[str]
    """Return the inventory names in a directory that may also hold other things."""
    manifests = matches(os_path(directory), os.path.join("*", "*", manifest.FINISHED))
    return sorted({path_text(path.split(os.sep)[-3]) for path in manifests})


def _described(path):
    # type: (str) -> dict[str, t.Any]
    """Return as much about a backup as its manifest, or else its name, still shows."""
    name = path_text(os.path.basename(path))
    written = manifest.peek(path)
    _run_id, _dash, suffix = name.rpartition("-")  # a host with several servers appends the product
    return {
        "name": name,
        "path": path_text(path),
        "product": product_of(written.get("product", suffix)),
        "version": written.get("version", ""),
        "began": written["began"] if "began" in written else order.estimated_start(path),
        "rank": order.rank(path),
        "ended": written.get("ended"),
        "bytes": written.get("allocated_bytes"),
        "hostname": written.get("hostname", ""),
        "members": written.get("server", {}).get("members", []),
        "state": UNCHECKED if manifest.is_finished(path) else UNFINISHED,
        "causes": [],
        "is_own": None,
        "state_of_members": {},
    }


def _examined(path, source, host, find_losses):
    # type: (str, str, str, dict[str, t.Any]) -> dict[str, t.Any]
    """Return a backup's state, its causes, and whether this machine wrote it."""
    try:
        with location.watching(path):
            written = manifest.read(path)
            manifest.require_host(path, written, source)
            manifest.require_entries(path, written)
            _require_top_entries(path, written)
    except FleetError as error:
        if error.facts.get("reason") == location.VANISHED:
            raise
        if error.facts.get("reason") == "unfinished":
            return {"state": UNFINISHED}
        return {"state": DAMAGED, "causes": [error.problem]}
    causes = damage.causes(damage.Stored(path, written), find_losses.get(written["product"]))
    return {"state": DAMAGED if causes else WHOLE, "causes": causes, "is_own": manifest.is_own(written, host)}


def _require_top_entries(path, written):
    # type: (str, Manifest) -> None
    """Refuse a backup whose removal has begun."""
    tops = [manifest.FILES + top for top in written["data"].values()]
    tops += [os.path.join(manifest.PACKAGE, name) for name in written["package"]]
    missing = [top for top in tops if status(os.path.join(path, os_path(top)), follow=False) is None]
    if not missing:
        return
    for entry in manifest.entries(path):  # the manifest also names the parts that the server did not have
        if entry["path"] in missing:
            raise manifest.altered(path, entry["path"], "is missing")


def _state_of_members(directory, backup, source, find_losses):
    # type: (str, dict[str, t.Any], str, dict[str, t.Any]) -> dict[str, str]
    """Return the state of the other members' parts that this node can see. They may have directories of their own."""
    states = {}
    for member in backup["members"]:
        path = location.path_of(directory, member, backup["name"])
        if member != source and os.path.isdir(path):
            states[member] = _examined(path, member, member, find_losses)["state"]
    return states
