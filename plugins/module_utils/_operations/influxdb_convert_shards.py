# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts InfluxDB's b1 and bz1 shards, which 0.11 and later cannot read, to tsm1.

converted  converts them and keeps the originals; refused if disk space is short, or a shard has points only in its WAL
restored   puts the originals back
rehearsed  tests the converter on a copy of the smallest shard of each format, in scratch, while the server runs

Check mode lists the shards that would change, and rehearses nothing.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from .. import _annotations as t  # noqa: F401
from .._host.command import run_command
from .._host.paths import os_path, path_text
from .._influxdb.formats.shards import DIRECTORY_OPTIONS
from .._influxdb.metastore.process import refuse_running
from .._influxdb.storage.shard_conversion import Conversion, rehearse

ARGUMENTS = dict(
    DIRECTORY_OPTIONS,
    state={"type": "str", "choices": ["converted", "restored", "rehearsed"], "default": "converted"},
    program={"type": "path", "default": "/usr/bin/influx_tsm"},  # of 0.10, or of 0.12 to 1.8.6; that of 0.11 fails
    scratch={"type": "path", "default": "/var/lib/dbfleet/rehearsal"},
)
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Rehearse, run or undo the conversion to tsm1. Only a rehearsal is allowed while the server runs."""
    conversion = Conversion(params, run_command)
    result = {
        "changed": False,
        "kept": path_text(conversion.kept),
        "shards": [],
        "points": 0,
        "filtered": 0,
        "bytes": 0,
        "notes": [],
    }  # type: dict[str, t.Any]
    if params["state"] == "rehearsed":
        if not check_mode:
            result.update(rehearse(params, run_command, time.sleep))
        return result

    meta_dir = os.path.realpath(os_path(params["meta_dir"]))
    refuse_running(meta_dir, os.path.join(meta_dir, "raft.db"))
    if params["state"] == "restored":
        result.update(_restore(conversion, check_mode))
    else:
        result.update(_convert(conversion, check_mode))
    return result


def _convert(conversion, check_mode):
    # type: (Conversion, bool) -> dict[str, t.Any]
    """Convert the shards that are not tsm1 yet. Check mode only lists them."""
    conversion.refuse()
    if check_mode:
        unconverted = [path_text(shard_path) for shard_path in conversion.due()]
        return {"shards": unconverted, "changed": bool(unconverted or conversion.leftovers())}
    summary = conversion.convert()
    return dict(summary, changed=bool(summary))


def _restore(conversion, check_mode):
    # type: (Conversion, bool) -> dict[str, t.Any]
    """Restore the original files of the shards that are unchanged since their conversion."""
    restorable = [path_text(shard_path) for shard_path in conversion.undoable()]
    notes = []  # type: list[str]
    if not check_mode:
        changed_shards = conversion.undo()
        notes += conversion.notes
        for shard_path in changed_shards:
            notes.append("{0} stays tsm1 because of later writes".format(path_text(shard_path)))
    return {"changed": bool(restorable), "shards": restorable, "notes": notes}
