# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reports (present) or removes (absent) the 0.7 shards that InfluxDB 0.8 has marked as migrated. The server may run.

A marker does not show that the data was migrated, and only a backup restores a removed shard. So the caller compares
the data first. Nothing is removed if a shard is a link or a mount point. A cluster member whose data has all moved to
other nodes is refused too, because that looks like data loss.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._influxdb.legacy.migrated_shards import MigratedShards
from .._influxdb.legacy.storage import STORAGE_ARGUMENTS, Storage

OPTIONS = dict(STORAGE_ARGUMENTS, state={"type": "str", "choices": ["absent", "present"], "default": "present"})
SPEC = {"argument_spec": OPTIONS}  # type: dict[str, t.Any]


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Remove the old shards that were migrated, or only report them."""
    shards = MigratedShards(params["data_dir"], params["log_file"])
    if params["state"] == "absent":
        result = shards.remove(check_mode)
    else:
        result = shards.look()
    return dict(result, warnings=Storage(params["data_dir"]).warnings())
