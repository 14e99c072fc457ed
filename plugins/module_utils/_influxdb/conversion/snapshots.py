# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The snapshots of a swap between InfluxDB 1.x and 2.x: of the files that one version left, in the layout of the one that starts."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._host.files import remove_entry
from ..._host.store import make_dir, write_json
from ..snapshot import snapshot
from ..swap.swap_snapshots import SwapSnapshots
from . import shards
from .conversion import Conversion

try:
    from typing import Any, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def from_options(parameters, backup_dir, address):
    # type: (Dict[str, Any], str, Tuple[str, int]) -> Tuple[List[Any], SwapSnapshots]
    """Return the data changes and the snapshots for the options conversion and snapshot of node_swap."""
    discards = parameters["snapshot"]["restore"] and parameters["state"] == "restored"
    params = dict(parameters["conversion"], token=parameters["token"])
    conversion = Conversion(snapshot.directories(parameters["snapshot"]), params, backup_dir, discards)
    return [conversion], ConvertedSnapshots(conversion, backup_dir, address)


class ConvertedSnapshots(SwapSnapshots):
    """Only the first start after a conversion, in either direction, gets such a snapshot. A later one gets an ordinary one."""

    def __init__(self, conversion, backup_dir, address):
        # type: (Conversion, str, Tuple[str, int]) -> None
        super(ConvertedSnapshots, self).__init__(conversion.new, backup_dir, address, conversion)
        self._conversion = conversion

    def _starting(self):
        # type: () -> Dict[str, str]
        return self._conversion.old if self._warn else self._conversion.new

    def _new_builder(self):
        # type: () -> snapshot.Builder
        conversion = self._conversion
        has_started = any(one.is_for(self._starting()) for one in snapshot.finished(self._backup_dir)[-1:])
        if not self._warn and not (has_started and conversion.has_data()):
            return snapshot.Builder(conversion.old, self._backup_dir, shards.is_derived)
        if self._warn and not has_started and conversion.record.get("changed"):
            moved = conversion.aside()
            moved.update(
                (part, os.path.join(moved[part], os.path.basename(conversion.new[part]))) for part in snapshot.FILES
            )
            return snapshot.Builder(moved, self._backup_dir, shards.is_derived)
        return snapshot.Builder(self._starting(), self._backup_dir)

    def _finish(self):
        # type: () -> snapshot.Snapshot
        builder, names = self._building(), self._conversion.names() if self._conversion.record.get("buckets") else {}
        if self._warn:
            names = {new: old for old, new in names.items()}
            self._return_first_snapshot(names)
        return builder.finish(
            self._purpose(), converted=None if builder.dirs == self._starting() else (self._starting(), names)
        )

    def _return_first_snapshot(self, names):
        # type: (Dict[str, str]) -> None
        """Until the upgrade is verified, 1.x must also hold what it held before. The capture of the start of 2.x is of no use then."""
        for one in snapshot.unverified(self._backup_dir):
            if one.manifest.get("converted") and one.is_for(self._conversion.new):
                one.convert(self._conversion.old, names)
                remove_entry(one.activity)
                make_dir(one.activity)
                write_json(one.manifest_path, one.manifest)
