#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_fingerprint
short_description: (internal) Fingerprint the data of an InfluxDB server, or compare it with a fingerprint
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Records databases, retention policies, continuous queries, subscriptions, users and grants, and counts the values of each field in
    each measurement and shard group. With O(baseline), repeats the same counts and reports what is missing.
  - Fewer values are a loss, more are not, so clients may keep writing. With O(values), changed values are differences too.
  - A query cannot tell a client's delete or overwrite from damage. Both are reported as differences.
  - RV(not_compared) lists whatever could not be compared. The comparison is complete only if that list is empty.
  - Shard groups that their retention policy has removed in the meantime are left out of the comparison and counted in RV(expired_buckets).
  - Differences are returned and do not fail the task.
  - Supports 0.10 to 1.x. Fingerprints of different versions are comparable.
  - Passwords, the numeric type of equal numbers, and the C(_internal) database are not compared.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb
  - dbfleet.upgrade.influxdb.host
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.influxdb.fingerprint
options:
  level:
    description:
      - V(metadata) compares databases, policies, continuous queries, subscriptions, users and grants. Additions are allowed.
      - V(series) compares these and the number of series of each measurement. A measurement may lose as many series as its expired
        shard groups held. If the baseline is more than a day older than such an expiry, the shortfall is listed in RV(not_compared).
      - V(points) compares metadata and the number of values of each field in each measurement and shard group. It reads all data once,
        and also detects lost series.
      - 0.11 to 0.13 list no fields for a database whose default policy is empty. Its shard groups are then not counted, and
        RV(not_compared) lists the database.
      - With O(baseline), its level is used.
    type: str
    choices: [metadata, series, points]
    default: points
  databases:
    description: The databases to include, all by default. With O(baseline), its databases are used.
    type: list
    elements: str
  compare_metadata:
    description:
      - Whether to compare databases, retention policies, users and other metadata. Set it to V(false) to compare a cluster with the
        server that its data was migrated from.
    type: bool
    default: true
  samples:
    description:
      - Number of series whose first values are compared as well as counted, spread evenly over times and measurements.
      - With O(baseline), its samples are used.
    type: int
    default: 0
notes:
  - With O(values), data that is compared by count only is also listed in RV(notes) if it was to expire within a day. So are recent
    results that a C(RESAMPLE) continuous query rewrote.
  - Counting loads the server like any large query.
  - A query that exceeds C(max-select-series), C(max-select-point) or C(query-timeout) is split by series, then by time.
"""

EXAMPLES = r"""
- name: Record the data before the upgrade
  dbfleet.upgrade.influxdb_fingerprint:
    host: "{{ inventory_hostname }}"
    username: admin
    password: "{{ influxdb_admin_password }}"
  delegate_to: localhost
  register: influxdb_before

- name: Compare it after the upgrade
  dbfleet.upgrade.influxdb_fingerprint:
    host: "{{ inventory_hostname }}"
    username: admin
    password: "{{ influxdb_admin_password }}"
    baseline: "{{ influxdb_before.fingerprint }}"
  delegate_to: localhost
  register: influxdb_after
  failed_when: influxdb_after.difference_count | default(1) > 0
"""

RETURN = r"""
fingerprint:
  description: The fingerprint. Store it as JSON and pass it as O(baseline).
  returned: success
  type: dict
  contains:
    schema:
      description: Format version.
      type: int
      sample: 1
    level:
      description: The level.
      type: str
    until:
      description: Times before this one were counted, RFC3339, UTC, to the nanosecond.
      type: str
    taken_at:
      description: When it was taken, RFC3339, by the clock of the host on which the module ran.
      type: str
    metadata:
      description: As RV(dbfleet.upgrade.influxdb_info#module:metadata), without C(_internal).
      type: dict
    buckets:
      description:
        - The counted shard groups with database, policy, start, end, expiry (null for never) and counts.
        - counts has the number of values per measurement and field, without zeros.
      type: list
      elements: dict
    series:
      description: Number of series per database and measurement; empty unless the level is V(series).
      type: dict
    samples:
      description: Series with a checksum of their first values; only with O(samples).
      type: list
      elements: dict
    skipped:
      description: What this fingerprint does not cover, and why.
      type: list
      elements: str
    digests:
      description: The value digests in an internal format; only with O(values).
      type: str
    all_times:
      description: Whether times from C(until) on are covered too; only at the level V(points).
      type: bool
    expiring:
      description: The shard groups that will expire; only at the level V(series).
      type: list
      elements: dict
    totals:
      description:
        - Numbers of databases, policies, users, continuous_queries and subscriptions.
        - V(points) adds measurements, values (the sum of all counts), buckets (all shard groups) and covered (those counted).
        - V(series) adds measurements, series, buckets (all databases) and covered (those counted).
      type: dict
    digest:
      description: SHA-256 of everything except samples, taken_at and totals. New data also changes it.
      type: str
differences:
  description: One message for each difference, up to O(max_differences).
  returned: success
  type: list
  elements: str
  sample:
    - >-
      Database "metrics", policy "keep", measurement "cpu", field "value", from 2020-07-13T00:00:00Z to 2020-07-20T00:00:00Z:
      204 values before, 203 after
difference_count:
  description: Number of all differences.
  returned: success
  type: int
additions:
  description: Databases, policies, users, privileges and other objects that are new since the baseline. They are not differences.
  returned: success
  type: list
  elements: str
  sample: ['Database "weather"']
equal:
  description: Whether there is no difference; null without O(baseline).
  returned: success
  type: bool
expired_buckets:
  description: Number of shard groups of O(baseline) that have expired since and were not compared.
  returned: success
  type: int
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
  description: Why the request failed (V(credentials), V(tls), V(library), V(unreachable) or V(server)).
  returned: failure
  type: str
"""

import time

from ..module_utils._errors import run_module
from ..module_utils._influxdb.api.client import ARGUMENTS, connect
from ..module_utils._influxdb.fingerprint.fingerprint import LEVELS, fingerprint
from ..module_utils._typing import Any, Dict  # noqa: F401

OPTIONS = {
    "level": {"type": "str", "choices": list(LEVELS), "default": "points"},
    "row_budget": {"type": "int", "default": 0},
    "values": {"type": "bool", "default": False},
    "until": {"type": "str", "default": ""},
    "baseline": {"type": "dict"},
    "databases": {"type": "list", "elements": "str"},
    "compare_metadata": {"type": "bool", "default": True},
    "samples": {"type": "int", "default": 0},
    "max_differences": {"type": "int", "default": 20},
}
SPEC = {"argument_spec": dict(ARGUMENTS, **OPTIONS)}


def execute(params, _check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    return fingerprint(params, connect(params), time.time)


if __name__ == "__main__":
    run_module(execute, **SPEC)
