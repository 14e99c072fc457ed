# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says whether a backup's server was damaged, and finds the earlier backup with which a new one is compared.

A server that has lost files often starts without them, and then looks like a smaller one. Only an earlier backup shows
that. It is the newest whose damage, if any, was accepted, or else the one that was restored since. So a loss is
reported until it is repaired or accepted.

find_losses(stored, earlier) is the product's function. It takes two of Stored, or one and None, and returns findings.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._evidence import finding
from .._host import latest
from .._host.job import monotonic
from .._host.paths import os_path, path_text
from .._product_names import product_of
from . import location, manifest, order
from .records import Manifest  # noqa: F401

RESTORE = "put intact files back, or run dbfleet.upgrade.restore, which chooses the newest whole backup"
MOUNT_OR_RESTORE = RESTORE + ". If the data disk is only not mounted, stop the server, mount it, and start it"
READ_SECONDS = 30
"""For the files of the backups of 0.6.0, within the bound of a listing."""


class Stored(object):
    """A backup. Only one that has just been copied has a meter, and can be compared with the server's own files."""

    def __init__(self, path, written, meter=None):
        # type: (str, Manifest, t.Any) -> None
        self.path = path
        self.manifest = written
        self.meter = meter
        self.is_new = meter is not None


def loss(message, remedy=RESTORE):
    # type: (str, str) -> t.Any
    """Return the finding for something that a backup's files show to be lost."""
    return finding("data-damaged", "blocker", message, remedy)


def doubt(question):
    # type: (str) -> t.Any
    """Return the finding for what a new backup's files cannot tell from a loss. That backup still counts as whole."""
    return finding("data-damaged", "warning", question, RESTORE)


def copy_of(stored, path):
    # type: (Stored, str) -> str
    """Return where a path of the host is in a backup."""
    return os.path.join(stored.path, manifest.FILES + os_path(path))


def files_below(stored, top):
    # type: (Stored, str) -> dict[str, dict[str, t.Any]]
    """Return the entries of the files below a directory of the host, by their relative paths."""
    prefix = manifest.FILES + top + os.sep
    found = {}
    for entry in manifest.entries(stored.path):
        if entry["type"] == "file" and entry["path"].startswith(prefix):
            found[entry["path"][len(prefix) :]] = entry
    return found


def finished(directory, host, any_machine=False):
    # type: (str, str, bool) -> list[Stored]
    """Return a host's finished backups, oldest first, without those whose manifest a restore would refuse.

    any_machine: also those that a machine with another host name has written.
    """
    found = []
    for name in location.backups(directory, host):
        path = location.path_of(directory, host, name)
        try:
            written = manifest.read(path)
            manifest.require_host(path, written, host)
        except FleetError:
            continue
        if any_machine or manifest.is_own(written, host):
            found.append(Stored(path, written))
    return sorted(found, key=lambda stored: order.rank_of(stored.manifest))


def causes(stored, find_losses):
    # type: (Stored, t.Optional[t.Callable[..., list[t.Any]]]) -> list[str]
    """Return why a finished backup is not whole. One of 0.6.0 has no record of that, so find_losses reads its files."""
    proof = stored.manifest.get("proof", {})
    if "damage" in proof or not find_losses:
        return [found["message"] for found in proof.get("damage", ())]
    try:
        return [found["message"] for found in find_losses(stored, None)]
    except (FleetError, EnvironmentError, ValueError, LookupError):  # an altered one is refused by its restore
        return []


def of_newest(backups, find_losses):
    # type: (list[Stored], dict[str, t.Any]) -> dict[str, list[str]]
    """Return the causes() of the damaged ones among some backups, oldest first, by name. find_losses: by product.

    Reading files takes time, so that ends at the newest whole backup, or after READ_SECONDS.
    """
    damaged = {}
    has_whole = False
    deadline = monotonic() + READ_SECONDS
    for stored in reversed(backups):
        reads_files = not has_whole and monotonic() < deadline
        found = causes(stored, find_losses.get(stored.manifest["product"]) if reads_files else None)
        if found:
            damaged[path_text(os.path.basename(stored.path))] = found
        else:
            has_whole = True
    return damaged


def of_new_backup(stored, state_dir, find_losses):
    # type: (Stored, str, t.Callable[..., list[t.Any]]) -> list[t.Any]
    """Return the findings for what the files of a pending backup lack."""
    earlier = _reference(stored, state_dir, find_losses)
    if earlier and earlier.manifest["product"] != stored.manifest["product"]:  # the server was converted
        earlier = None
    return find_losses(stored, earlier)


def _reference(stored, state_dir, find_losses):
    # type: (Stored, str, t.Callable[..., list[t.Any]]) -> t.Optional[Stored]
    product = product_of(stored.manifest["product"])
    returned_to, restored_at = _discarded_period(state_dir, product)
    directory = os.path.dirname(os.path.dirname(stored.path))
    for candidate in reversed(finished(directory, stored.manifest["host"])):
        rank = order.rank_of(candidate.manifest)
        was_discarded = returned_to < rank and candidate.manifest["began"] < restored_at
        if product_of(candidate.manifest["product"]) != product or was_discarded:
            continue
        was_restored = rank == returned_to
        if _is_intact(candidate) and (was_restored or _is_settled(candidate, find_losses)):
            return candidate
    return None


def _discarded_period(state_dir, product):
    # type: (str, str) -> tuple[float, float]
    """Return the rank after which the latest restore or undo has discarded the server's changes, and its Unix time."""
    restore = latest.restore(state_dir, product).read()
    if "started" not in restore.get("done", ()):
        return 0, 0
    return order.rank_of(restore["manifest"]), restore["stopped_at"]


def _is_intact(stored):
    # type: (Stored) -> bool
    try:
        manifest.require_entries(stored.path, stored.manifest)
    except FleetError:
        return False
    return True


def _is_settled(stored, find_losses):
    # type: (Stored, t.Callable[..., list[t.Any]]) -> bool
    """Return whether a backup is whole, or all its damage was accepted."""
    proof = stored.manifest.get("proof", {})
    if "damage" in proof:
        return all(found["accepted"] for found in proof["damage"])
    return not causes(stored, find_losses)
