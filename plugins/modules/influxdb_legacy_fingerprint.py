#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_legacy_fingerprint
short_description: (internal) Record a fingerprint of InfluxDB 0.7 or 0.8 data, or compare with one
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Records databases, users, cluster administrators and continuous queries, and counts each column's values by time bucket. With
    O(baseline), reports what is missing.
  - Take it on 0.7 before the upgrade, and compare it on 0.8 after the migration, which preserves points, times and sequence numbers.
  - Fewer values are a loss, more are not, so clients may keep writing. With O(values), changed values are differences too.
  - A query cannot tell a client's delete or overwrite from damage. Both are reported as differences.
  - RV(not_compared) lists whatever could not be compared. The comparison is complete only if that list is empty.
  - Null values are not counted. The server cannot count rows, so a lost row appears as one lost value in each of its columns.
  - Unmigrated data is reported as a loss. Any other query error fails the module.
  - Differences are returned and do not fail the task.
  - Passwords, the numeric type of equal numbers, and the permissions of users are not compared.
  - Use M(dbfleet.upgrade.influxdb_fingerprint) for 0.10 and later.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_legacy
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.influxdb.fingerprint
  - dbfleet.upgrade.node.ca_path
  - dbfleet.upgrade.influxdb.host
options:
  level:
    description:
      - V(metadata) compares databases, users, cluster administrators and continuous queries, by their names or texts.
      - V(points) compares these and the number of values of each column of each series in each bucket. It reads all data once.
      - With O(baseline), its level is used.
    type: str
    choices: [metadata, points]
    default: points
  bucket:
    description:
      - Length of a time bucket, at least C(1h), with one of the units s, m, h, d, w, y. Shorter buckets need more queries.
      - If it equals the shard duration, as by default on 0.7, each shard is queried once per column.
      - With O(baseline), its buckets are used.
    type: str
    default: 7d
  since:
    description:
      - Count only points from this time on (RFC3339). If empty, all earlier times are counted, even those before 1970.
      - Set it to the time of the upgrade to count the writes that a rollback would lose.
      - With O(baseline), its time is used.
    type: str
    default: ""
seealso:
  - module: dbfleet.upgrade.influxdb_migrate_data
  - module: dbfleet.upgrade.influxdb_legacy_info
notes:
  - In a cluster, the counts cover all servers.
  - Each bucket also includes the microsecond before its start, so a point at that time is counted twice.
  - Columns with a dot, quote or backslash in their names cannot be queried. They are counted by reading their series.
  - Columns are discovered from one row per shard interval. With split or distributed series, a column that exists only in another shard
    of that interval is not counted.
  - A database with a slash in its name cannot be queried, and fails with the reason V(name).
  - Counting loads the server like any large query. Raise O(timeout) if a query takes longer.
"""

EXAMPLES = r"""
- name: Record the data of 0.7
  dbfleet.upgrade.influxdb_legacy_fingerprint:
    username: root
    password: "{{ influxdb_root_password }}"
  register: influxdb_before

- name: Compare it after the migration
  dbfleet.upgrade.influxdb_legacy_fingerprint:
    username: root
    password: "{{ influxdb_root_password }}"
    baseline: "{{ influxdb_before.fingerprint }}"
  register: influxdb_after
  failed_when: influxdb_after.difference_count | default(1) > 0

- name: Count the writes that a rollback would lose
  dbfleet.upgrade.influxdb_legacy_fingerprint:
    username: root
    password: "{{ influxdb_root_password }}"
    since: "{{ influxdb_before.fingerprint.until }}"
  register: influxdb_written
"""

RETURN = r"""
fingerprint:
  description:
    - The fingerprint, to be stored as JSON and passed as O(baseline).
    - Only C(content) is compared; the other keys are informational.
  returned: success
  type: dict
  contains:
    schema:
      description: Version of the format.
      type: int
      sample: 1
    level:
      description: The level.
      type: str
    bucket:
      description: The length of a bucket, as it was given.
      type: str
    since:
      description: Times from this one on were counted, RFC3339, UTC; empty for no limit.
      type: str
    until:
      description: Times before this one were counted, RFC3339, UTC, to the microsecond.
      type: str
    taken_at:
      description: When it was taken, RFC3339, by the clock of the host on which the module ran.
      type: str
    metadata:
      description:
        - C(databases) and C(cluster_admins) are sorted lists of names.
        - C(users) and C(continuous_queries) are sorted lists of names and query texts, by database.
      type: dict
    rows:
      description:
        - Number of rows per database and series. This is a lower bound if rows have null columns, because it uses the highest column
          count of each bucket.
        - Empty with the level V(metadata).
      type: dict
      sample: {metrics: {cpu: 26000}}
    skipped:
      description: What this fingerprint does not cover, and why.
      type: list
      elements: str
    totals:
      description:
        - Numbers of databases, cluster_admins, users and continuous_queries.
        - V(points) adds series, rows, values (the sum of all counts), buckets (summed over all databases) and covered (those counted).
      type: dict
    digest:
      description: SHA-256 of the content. New data also changes it.
      type: str
    content:
      description:
        - The compared data, as compressed JSON in hexadecimal.
      type: str
differences:
  description:
    - One message for each difference, up to O(max_differences).
    - A missing series is reported once. Other losses are reported by column and bucket.
  returned: success
  type: list
  elements: str
  sample:
    - 'Database "test", series "disk": 400 rows before, none after'
    - >-
      Database "test", series "cpu", column "value", times from 2014-05-29T00:00:00Z and before 2014-06-05T00:00:00Z:
      2000 values before, 1999 after
difference_count:
  description: Number of all differences.
  returned: success
  type: int
additions:
  description: Databases, users and other objects that are new since the baseline. They are not differences.
  returned: success
  type: list
  elements: str
  sample: ['Database "weather"']
equal:
  description: Whether there is no difference; null without O(baseline).
  returned: success
  type: bool
difference_subjects:
  description: Keys for RV(differences), for comparing two results.
  returned: after a comparison
  type: list
  elements: str
  version_added: 0.6.0
gap_subjects:
  description: Keys for RV(not_compared), for comparing two results.
  returned: after a comparison
  type: list
  elements: str
  version_added: 0.6.0
not_compared:
  description: What was not compared, or cannot be compared later, and why. Entries beyond 100 are summarized.
  returned: success
  type: list
  elements: str
notes:
  description: Facts that are not losses, such as expired data and recent values that were compared by count only.
  returned: success
  type: list
  elements: str
verified_values:
  description: Number of values of O(baseline) that were compared by digest and are unchanged.
  returned: success
  type: int
expired_values:
  description: Number of values of O(baseline) that were not compared because they have expired.
  returned: success
  type: int
seconds:
  description: Duration in seconds.
  returned: success
  type: float
reason:
  description:
    - V(credentials), V(tls), V(unreachable), V(release), V(name) or V(server) for a failed query; V(duration) for an invalid O(bucket).
  returned: failure
  type: str
"""

import time

from ..module_utils._errors import run_module
from ..module_utils._influxdb.legacy.client import ARGUMENTS
from ..module_utils._influxdb.legacy.connection import connect
from ..module_utils._influxdb.legacy.fingerprint import LEVELS, fingerprint
from ..module_utils._typing import Any, Dict  # noqa: F401

OPTIONS = dict(
    ARGUMENTS,
    level={"type": "str", "choices": list(LEVELS), "default": "points"},
    bucket={"type": "str", "default": "7d"},
    row_budget={"type": "int", "default": 0},
    values={"type": "bool", "default": False},
    until={"type": "str", "default": ""},
    since={"type": "str", "default": ""},
    baseline={"type": "dict"},
    max_differences={"type": "int", "default": 20},
)


def execute(params, _check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    return fingerprint(params, connect(params), time.time)


if __name__ == "__main__":
    run_module(execute, OPTIONS)
