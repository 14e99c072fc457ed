# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module influxdb_migrated_shards, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .._influxdb.legacy.migrated_shards import MigratedShards
from .._influxdb.legacy.storage import STORAGE_ARGUMENTS, Storage
from .._typing import Any, Dict  # noqa: F401

OPTIONS = dict(STORAGE_ARGUMENTS, state={"type": "str", "choices": ["absent", "present"], "default": "present"})
SPEC = {"argument_spec": OPTIONS}  # type: Dict[str, Any]


def execute(params, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    """Remove the old shards that were migrated, or only report them."""
    shards = MigratedShards(params["data_dir"], params["log_file"])
    if params["state"] == "absent":
        result = shards.remove(check_mode)
    else:
        result = shards.look()
    return dict(result, warnings=Storage(params["data_dir"]).warnings())
