#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_migrated_shards
short_description: (internal) Remove the shards of InfluxDB 0.7 that 0.8 has migrated
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Reports or removes the 0.7 shards that InfluxDB 0.8 leaves behind with a C(MIGRATED) file. The server may be running.
  - Only a backup can restore removed shards.
  - A marker does not guarantee that the data was migrated. Compare it first with M(dbfleet.upgrade.influxdb_legacy_fingerprint).
  - Nothing is removed unless all shards are marked, the raft directory is not empty, no migration is running, the available log has no
    errors for them, and new shards hold data.
  - Each shard is first renamed into C(db/shard_db.migrated), so the server never sees a half-removed one. The next run removes any
    leftovers.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_legacy.storage
  - dbfleet.upgrade.node
attributes:
  check_mode:
    support: full
    description: Runs the checks and reports what would be removed.
  diff_mode:
    support: none
    description: See RV(shards) and RV(bytes).
options:
  state:
    description:
      - V(present) only reports the shards, and in RV(refusal) what prevents their removal.
      - V(absent) removes them.
    type: str
    choices: [absent, present]
    default: present
notes:
  - C(db/shard_db) may be a symlink. If a shard is a symlink or a mount point, nothing is removed.
  - If all data of a cluster member moved to other nodes, removal is refused (V(not-migrated)), because that looks like data loss.
seealso:
  - module: dbfleet.upgrade.influxdb_migrate_data
  - module: dbfleet.upgrade.influxdb_legacy_fingerprint
    description: Verify the data first.
"""

EXAMPLES = r"""
- name: Measure the disk usage of the 0.7 shards
  dbfleet.upgrade.influxdb_migrated_shards:
  become: true
  register: influxdb_old

- name: Remove them after the data is verified
  dbfleet.upgrade.influxdb_migrated_shards:
    state: absent
  become: true
  when: influxdb_compared is success
"""

RETURN = r"""
shards:
  description:
    - The marked shards and the leftovers of an interrupted removal. O(state=absent) removes them.
    - Also returned with the reason V(not-removed).
  returned: success
  type: list
  elements: dict
  contains:
    id:
      description: Name of its directory.
      type: str
      sample: "00001"
    bytes:
      description: Size of all its files, before it was removed.
      type: int
bytes:
  description: Total size of these shards.
  returned: success
  type: int
  sample: 8388608
removed:
  description:
    - Names of the shards that were removed; none with O(state=present) and in check mode.
    - With the reason V(not-removed), those that were removed before it failed.
  returned: success
  type: list
  elements: str
  sample: ["00001", "00002"]
refusal:
  description: What prevents the removal, and the remedy; null if nothing does.
  returned: with O(state=present)
  type: str
unmarked:
  description: The shards that are not migrated.
  returned: with the reason V(unmarked)
  type: list
  elements: str
reason:
  description:
    - V(raft-missing), C(raft) is empty; V(migrating), a migration is running; V(unmarked), there are unmigrated shards or other
      directories.
    - V(not-migrated), the log has errors for marked shards, or only the old shards contain data.
    - V(place), a directory is a symlink or a mount point.
    - V(not-removed), the removal failed. It can be run again.
    - With O(state=present), the reason for RV(refusal), or null.
  returned: failure, and with O(state=present)
  type: str
"""

from ..module_utils._errors import run_module
from ..module_utils._influxdb.legacy.migrated_shards import MigratedShards
from ..module_utils._influxdb.legacy.storage import STORAGE_ARGUMENTS, Storage
from ..module_utils._typing import Any, Dict  # noqa: F401

OPTIONS = dict(STORAGE_ARGUMENTS, state={"type": "str", "choices": ["absent", "present"], "default": "present"})


def manage(params, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    """Remove the old shards that were migrated, or only report them."""
    shards = MigratedShards(params["data_dir"], params["log_file"])
    if params["state"] == "absent":
        result = shards.remove(check_mode)
    else:
        result = shards.look()
    return dict(result, warnings=Storage(params["data_dir"]).warnings())


if __name__ == "__main__":
    run_module(manage, OPTIONS)
