# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The snapshots of a swap between InfluxDB 1.x and 2.x.

The first start after a conversion, in either direction, gets a snapshot of the files that the other version left, in
the layout of the version that starts. The verification then compares across the conversion. A later start gets an
ordinary snapshot, and so does a rollback that has carried no shard back.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._host.files import remove_entry
from ..._host.store import make_dir, write_json
from ..snapshot import snapshot
from ..snapshot.options import FILES
from ..swap.swap_snapshots import SwapSnapshots
from . import shards
from .conversion import Conversion


def from_options(parameters, backup_dir, probe):
    # type: (dict[str, t.Any], str, t.Any) -> tuple[list[t.Any], SwapSnapshots]
    """Return the data changes and the snapshots for the options conversion and snapshot of node_swap."""
    discards = parameters["snapshot"]["restore"] and parameters["state"] == "restored"
    params = dict(parameters["conversion"], token=parameters["token"])
    conversion = Conversion(snapshot.directories(parameters["snapshot"]), params, backup_dir, discards)
    return [conversion], ConvertedSnapshots(conversion, backup_dir, probe)


class ConvertedSnapshots(SwapSnapshots):
    """The snapshots of one swap with a conversion. The base class sets _warn when a rollback begins."""

    def __init__(self, conversion, backup_dir, probe):
        # type: (Conversion, str, t.Any) -> None
        super(ConvertedSnapshots, self).__init__(conversion.new, backup_dir, probe, conversion)
        self._conversion = conversion

    def _starting_dirs(self):
        # type: () -> dict[str, str]
        """Return the parts of the version that is about to start."""
        return self._conversion.old if self._warn else self._conversion.new

    def _new_builder(self):
        # type: () -> snapshot.Builder
        conversion = self._conversion
        is_rollback = bool(self._warn)
        earlier = snapshot.finished(self._backup_dir)
        has_started_before = bool(earlier) and earlier[-1].is_for(self._starting_dirs())

        if is_rollback:
            if not has_started_before and conversion.record.get("changed"):
                return snapshot.Builder(self._moved_parts_of_2x(), self._backup_dir, shards.is_derived)
            return snapshot.Builder(conversion.old, self._backup_dir)
        if has_started_before and conversion.has_data():
            return snapshot.Builder(conversion.new, self._backup_dir)
        return snapshot.Builder(conversion.old, self._backup_dir, shards.is_derived)

    def _moved_parts_of_2x(self):
        # type: () -> dict[str, str]
        """Return the parts of 2.x where the rollback has moved them. Each single file is in a directory of its own."""
        parts = self._conversion.aside()
        for part in FILES:
            parts[part] = os.path.join(parts[part], os.path.basename(self._conversion.new[part]))
        return parts

    def _finish(self):
        # type: () -> snapshot.Snapshot
        builder = self._building()
        # For each policy's directory in the other version, its name in the version that starts
        names = {}  # type: dict[str, str]
        if self._conversion.record.get("buckets"):
            names = self._conversion.names()
        if self._warn:
            names = {new: old for old, new in names.items()}
            self._return_unverified_snapshots(names)
        if builder.dirs == self._starting_dirs():
            return builder.finish(self._purpose(), converted=None)
        return builder.finish(self._purpose(), converted=(self._starting_dirs(), names))

    def _return_unverified_snapshots(self, names):
        # type: (dict[str, str]) -> None
        """Give the conversion's snapshot the layout of 1.x again, unless the upgrade was verified.

        Until then, 1.x must also hold what it held before.
        """
        for taken in snapshot.unverified(self._backup_dir):
            if taken.manifest.get("converted") and taken.is_for(self._conversion.new):
                taken.convert(self._conversion.old, names)
                # The capture of the start of 2.x is of no use for 1.x.
                remove_entry(taken.activity)
                make_dir(taken.activity)
                write_json(taken.manifest_path, taken.manifest)
