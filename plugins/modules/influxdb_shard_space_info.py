#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_shard_space_info
short_description: List and check the shard spaces of InfluxDB 0.8
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Lists shard spaces in evaluation order, and reports those that are unreachable, overlap or expire old data.
  - Only regular expressions of literals, dots, simple classes and anchors are compared. Others are reported as unknown.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_legacy
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node.ca_path
  - dbfleet.upgrade.influxdb.host
options:
  database:
    description: The database to list; all by default.
    type: str
  data_age:
    description:
      - Age of the oldest data that must be retained, such as V(3y). The units are u, ms, s, m, h, d, w and y.
      - Without it, expiry is not checked.
    type: str
seealso:
  - module: dbfleet.upgrade.influxdb_shard_space
"""

EXAMPLES = r"""
- name: Check the shard spaces before the migration
  dbfleet.upgrade.influxdb_shard_space_info:
    username: root
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
    data_age: 3y
  register: spaces
  failed_when: spaces.findings | selectattr('severity', 'eq', 'error') | length > 0
"""

RETURN = r"""
spaces:
  description: The shard spaces, sorted by database and then in evaluation order.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the space.
      type: str
    database:
      description: Its database.
      type: str
    regex:
      description: The regular expression.
      type: str
    retention_policy:
      description: How long data is kept, as the server shows it.
      type: str
    shard_duration:
      description: The time that one shard spans, as the server shows it.
      type: str
    replication_factor:
      description: Number of replicas of each shard.
      type: int
    split:
      description: Number of shards for each span of time.
      type: int
  sample:
    - name: long_term
      database: metrics
      regex: /^[A-Z].*/
      retention_policy: inf
      shard_duration: 30d
      replication_factor: 1
      split: 1
findings:
  description: Problems of the shard spaces.
  returned: success
  type: list
  elements: dict
  contains:
    kind:
      description:
        - V(unreachable), an earlier space matches all of this space's series; V(overlap), it matches some of them.
        - V(unknown), the expressions cannot be compared.
        - V(expires), data younger than O(data_age) is removed.
        - V(lengths), the shard durations differ, so a time range query across both spaces misses shards.
        - V(no-catch-all), the server will create a space C(default), which comes before all others.
      type: str
    severity:
      description: V(error), V(warning) or V(info).
      type: str
    database:
      description: The database.
      type: str
    space:
      description: The affected space; null with V(no-catch-all).
      type: str
    by:
      description: The earlier space that causes the problem, or null.
      type: str
    text:
      description: The message.
      type: str
  sample:
    - kind: unreachable
      severity: error
      database: metrics
      space: long_term
      by: short_term
      text: >-
        no series ever goes to long_term (/^[A-Z].*/): short_term (/.*/) comes first and matches all that it matches. Create the less
        specific space first
reason:
  description:
    - V(database), no such database; V(duration), invalid O(data_age); V(release), this version has no shard spaces.
    - V(credentials), V(tls), V(unreachable) or V(server), a request failed.
  returned: failure
  type: str
"""

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._influxdb.legacy.client import ARGUMENTS
from ..module_utils._influxdb.legacy.connection import connect
from ..module_utils._influxdb.legacy.shard_space import read_spaces

OPTIONS = dict(ARGUMENTS, database={"type": "str"}, data_age={"type": "str"})


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return read_spaces(connect(params), params["database"], params["data_age"])


if __name__ == "__main__":
    run_module(execute, OPTIONS)
