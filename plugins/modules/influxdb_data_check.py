#!/usr/bin/python

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later


from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_data_check
short_description: Check the files of a running InfluxDB for damage that a restart would expose
version_added: 0.1.0
description:
  - Checks every block of every TSM file, the tombstones, the WAL, C(meta.db), and the headers of tsi1 indexes and series files.
  - Looks for data that the server holds in memory only, because of a missing WAL segment, a damaged index log or a symbolic link.
  - Then queries the series and fields, to learn what the running version does not serve.
  - Runs on the node at low I/O priority and needs only Python there. Of the database C(_internal), only the series file is checked.
author:
  - dbfleet contributors (@dbfleet)
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_data
  - dbfleet.upgrade.influxdb_directories
  - dbfleet.upgrade.influxdb_directories.v2
  - dbfleet.upgrade.influxdb_data.change
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node.reconnect
  - dbfleet.upgrade.node.api
  - dbfleet.upgrade.node.backup_dir
options:
  query_all:
    description:
      - Query each series in every shard. By default, a large shard gets a sample if its index accounts for the other series.
    type: bool
    default: false
  trial_follows:
    description:
      - Take only a sample of a large tsi1 shard, and leave its other series and its tags to M(dbfleet.upgrade.influxdb_trial).
      - Unless the trial passes all of RV(deferred), check the rest again with O(only).
        Otherwise the verification blames the change for earlier problems.
    type: bool
    version_added: 0.4.0
    default: false
  only:
    description:
      - Check only these shards and retention policies, as RV(deferred) names them. RV(baseline) then covers no others.
    type: list
    elements: str
    version_added: 0.7.0
  files_only:
    description:
      - Send no request, as for a server that is down. Only RV(damage), RV(damage_subjects) and RV(progress) are returned.
    type: bool
    version_added: 0.7.0
    default: false
  survey:
    description:
      - Used by the roles, to read how clients use the server in the same call.
      - Has the name of the C(service), the paths C(program) and C(config), and C(clients), whose C(period) is the seconds to look back.
    type: dict
    version_added: 0.3.0
seealso:
  - module: dbfleet.upgrade.influxdb_data_verify
"""

EXAMPLES = r"""
- name: Check the data before a restart
  dbfleet.upgrade.influxdb_data_check:
    backup_dir: /var/lib/dbfleet/backup/influxdb-1.8.10-1.12.4
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
  become: true
  register: check

- name: Stop if the data is damaged
  ansible.builtin.fail:
    msg: "{{ check.damage }}"
  when: check.damage | length > 0
"""

RETURN = r"""
damage:
  description: One sentence for each damaged shard, series file or metadata object, naming the file.
  returned: success
  type: list
  elements: str
  sample: ["/var/lib/influxdb/data/db/autogen/78/000000001-000000001.tsm is damaged: it does not start with the TSM header"]
damage_subjects:
  description: The kind and the file or object of all RV(damage).
  returned: success
  type: list
  elements: str
  version_added: 0.6.0
unserved:
  description: An example for each shard with data that is in its files but not returned by the server.
  returned: success
  type: list
  elements: str
conflicts:
  description: By tsi1 shard, a field that it stores in two types. Such a shard stops opening if its index is rebuilt.
  returned: success
  type: dict
  version_added: 0.2.0
not_compared:
  description: What could not be queried within the server's limits, and tag indexes that select nothing.
  returned: success
  type: list
  elements: str
gap_subjects:
  description: Keys for RV(not_compared), for comparing two results.
  returned: success
  type: list
  elements: str
  version_added: 0.6.0
unqueried:
  description: The buckets of InfluxDB 2 that no query with O(token) reaches. Only their files are checked.
  type: list
  elements: str
  returned: always
  version_added: 0.2.0
unseen:
  description:
    - What the files could not be compared with.
    - V(open_files) if no process named C(influxd) is visible, and V(wal_segments) if a server before 2.0 does not report its WAL.
  type: list
  elements: str
  returned: success
  version_added: 0.4.0
affected:
  description:
    - The objects that a later version may treat differently. A key is missing if they were not looked for.
    - C(long-strings) has the fields that may hold a string of more than 1 MiB.
    - C(drop-measurement-policies) has the databases of InfluxDB 2 with several retention policies.
  type: dict
  returned: success
  version_added: 0.5.0
snapshot:
  description:
    - The snapshot that a change would take. C(mode) is V(link) if the TSM files can be hard-linked into C(path), and otherwise V(copy).
    - It needs C(copied_bytes) at once, and at most C(bytes) after compactions. C(fits) says whether C(free_bytes) is enough.
  returned: success
  type: dict
size:
  description: What the plan's estimates depend on. The series are counted in each shard, and the seconds are those of this check.
  returned: success
  type: dict
  version_added: 0.2.0
  sample: {index_bytes: 220000000, inmem_index_bytes: 220000000, wal_values: 400000, series: 140000, seconds: 8.1}
usage:
  description: How clients use the server, from its counters and the end of its request log.
  returned: with O(survey)
  type: dict
  version_added: 0.3.0
baseline:
  description: File checksums and known problems. Save it as C(checked.json) in O(backup_dir) for the snapshot and the verification.
  returned: success
  type: dict
deferred:
  description: The C(shards) and C(policies) that O(trial_follows) has left to the trial. Each policy has the digests of its series file.
  returned: success
  type: dict
  version_added: 0.4.0
progress:
  description: The shards and bytes that were read, and the series that were queried.
  returned: success
  type: dict
  sample: {shards_done: 156, shards_total: 156, bytes_done: 125829120, bytes_total: 125829120}
"""

import os

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import FleetError, run_module
from ..module_utils._host.paths import os_path, path_text
from ..module_utils._influxdb.snapshot.snapshot import directories
from ..module_utils._influxdb.v2.api2 import connect
from ..module_utils._influxdb.verify.memory import Statistics
from ..module_utils._operations.influxdb_data_check import SPEC, execute


def require_directories(dirs, open_shards):
    # type: (dict[str, str], t.Optional[dict[str, int]]) -> None
    """Refuse directories that are not the server's, in which the check would find no damage."""
    for part in ("data", "wal"):
        has_shards = any(os.path.isdir(os.path.join(dirs[part], os_path(shard))) for shard in open_shards or ())
        if not os.path.isdir(dirs[part]) or (open_shards and not has_shards):
            problem = "{0} is not a directory with the server's shards".format(path_text(dirs[part]))
            raise FleetError(problem, remedy="correct {0}_dir".format(part))


def check(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    open_shards = None
    if not params["files_only"]:
        open_shards = Statistics(connect(params)).open_shards()
    require_directories(directories(params), open_shards)
    return execute(params, check_mode)


if __name__ == "__main__":
    run_module(check, **SPEC)
