#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_convert_shards
short_description: (internal) Convert the shards of InfluxDB from b1 and bz1 to tsm1
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs influx_tsm to convert b1 and bz1 shards, which 0.11 and later cannot read.
  - The original files stay in C(DATA_DIR.dbfleet-b1) as hard links, or as copies if links are not possible. They use disk space until
    you remove them.
  - Fails without changes if disk space is short, or if a shard has points only in its WAL, which influx_tsm does not read. Restarting
    the old version flushes the WAL.
  - Verifies that every point except NaN and infinite values was written, that every shard was converted, and that the originals are
    unmodified. Otherwise all shards are restored. Converted shards keep their owner.
  - An interrupted conversion is undone and repeated. An C(ID.tsm) from a manual conversion is adopted if the original file is gone, and
    otherwise moved to C(DATA_DIR.dbfleet-aside).
attributes:
  check_mode:
    description: Checks the preconditions and lists the shards that would be converted or restored.
    support: full
options:
  state:
    description:
      - V(converted) and V(restored) need a stopped server, which is checked through O(meta_dir).
      - V(rehearsed) tests the converter on a copy of the smallest shard of each format while the server runs. The influx_tsm of 0.11
        fails this test.
    type: str
    choices: [converted, restored, rehearsed]
    default: converted
  program:
    description: The influx_tsm to run, of 0.10 or of 0.12 to 1.8.6.
    type: path
    default: /usr/bin/influx_tsm
  scratch:
    description: Directory for the copies of V(rehearsed), which is removed afterwards.
    type: path
    default: /var/lib/dbfleet/rehearsal
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_directories
"""

EXAMPLES = r"""
- name: Test the new version's converter
  dbfleet.upgrade.influxdb_convert_shards:
    state: rehearsed
    program: /root/influxdb-1.4.3/usr/bin/influx_tsm

- name: Convert, with the service stopped
  dbfleet.upgrade.influxdb_convert_shards:
  register: conversion

- name: Restore the original files
  dbfleet.upgrade.influxdb_convert_shards:
    state: restored
"""

RETURN = r"""
shards:
  description: The converted, restored or rehearsed shards, as DATABASE/POLICY/ID.
  returned: success
  type: list
  elements: str
  sample: [metrics/default/1, metrics/default/2]
points:
  description: The points in the converted shards. 0 for V(restored) and in check mode.
  returned: success
  type: int
filtered:
  description: Number of NaN and infinite values that influx_tsm dropped. No version returns such values.
  returned: success
  type: int
bytes:
  description: Size of the original files that were kept or rehearsed.
  returned: success
  type: int
kept:
  description: The directory with the original files.
  returned: success
  type: str
  sample: /var/lib/influxdb/data.dbfleet-b1
notes:
  description: How leftovers of earlier conversions were handled. With V(restored), the shards that stay tsm1.
  returned: success
  type: list
  elements: str
"""

import os
import time

from ..module_utils._errors import run_module
from ..module_utils._host.command import run_command
from ..module_utils._host.paths import os_path, path_text
from ..module_utils._influxdb.formats.shards import DIRECTORY_OPTIONS
from ..module_utils._influxdb.metastore.process import refuse_running
from ..module_utils._influxdb.storage.shard_conversion import Conversion, rehearse
from ..module_utils._typing import Any, Dict, List  # noqa: F401

ARGUMENTS = dict(
    DIRECTORY_OPTIONS,
    state={"type": "str", "choices": ["converted", "restored", "rehearsed"], "default": "converted"},
    program={"type": "path", "default": "/usr/bin/influx_tsm"},
    scratch={"type": "path", "default": "/var/lib/dbfleet/rehearsal"},
)


def convert_shards(params, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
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
    }  # type: Dict[str, Any]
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
    # type: (Conversion, bool) -> Dict[str, Any]
    """Convert the shards that are not tsm1 yet. Check mode only lists them."""
    conversion.refuse()
    if check_mode:
        unconverted = [path_text(shard_path) for shard_path in conversion.due()]
        return {"shards": unconverted, "changed": bool(unconverted or conversion.leftovers())}
    summary = conversion.convert()
    return dict(summary, changed=bool(summary))


def _restore(conversion, check_mode):
    # type: (Conversion, bool) -> Dict[str, Any]
    """Restore the original files of the shards that are unchanged since their conversion."""
    restorable = [path_text(shard_path) for shard_path in conversion.undoable()]
    notes = []  # type: List[str]
    if not check_mode:
        changed_shards = conversion.undo()
        notes += conversion.notes
        for shard_path in changed_shards:
            notes.append("{0} stays tsm1 because of later writes".format(path_text(shard_path)))
    return {"changed": bool(restorable), "shards": restorable, "notes": notes}


if __name__ == "__main__":
    run_module(convert_shards, ARGUMENTS)
