#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_shard_space
short_description: Create, change or remove a shard space of InfluxDB 0.8
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - A shard space sets the retention and shard duration of the series that match a regular expression.
  - The space that was created last is evaluated first. So create the least specific one (C(/.*/)) first.
  - Create the spaces before you migrate the 0.7 data. Each point goes to the first matching space. If none matches, the server creates a
    catch-all space C(default), which shadows all others.
  - Values that the server would misread are rejected before any request. Changes are read back.
  - Refuses a change that would hide or delete stored points, see O(force).
  - Warns if a space can never match, or if none matches every series.
  - The spaces of all databases are read in one request.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_legacy
  - dbfleet.upgrade.node.ca_path
  - dbfleet.upgrade.influxdb.host
attributes:
  check_mode:
    support: full
    description: Runs the checks and reports the changes. On a server that is still on 0.7, predicts a change.
  diff_mode:
    support: full
    description: The space before and after.
options:
  state:
    description:
      - V(present) creates the space or updates the given values. An update needs 0.8.2 and keeps the order.
      - V(absent) removes it. B(That destroys its shards), see O(force).
    type: str
    choices: [present, absent]
    default: present
  database:
    description: The databases, which have to exist. The space is the same in each.
    type: list
    elements: str
    required: true
  name:
    description: Name of the space.
    type: str
    required: true
  regex:
    description:
      - A Go (RE2) regular expression, written as C(/text/), C(/text/i) or C(text). It matches anywhere in a series name.
      - Needed for a new space.
    type: str
  retention_policy:
    description:
      - The retention period, as C(inf) or a number with one of the units u, ms, s, m, h, d, w and y (365 days).
      - M(dbfleet.upgrade.influxdb_migrate_data) refuses to migrate older data into the space.
      - V(inf) for a new space if not given.
    type: str
    aliases: [retentionPolicy]
  shard_duration:
    description:
      - The time span of one shard, in the same units. A change applies to new shards.
      - V(7d) for a new space if not given.
    type: str
    aliases: [shardDuration]
  replication_factor:
    description:
      - Number of replicas of each shard. A change applies to new shards.
      - V(1) for a new space if not given.
    type: int
    aliases: [replicationFactor]
  split:
    description:
      - Number of shards for each span of time.
      - V(1) for a new space if not given.
    type: int
  force:
    description:
      - Remove a space even if it holds shards. Their data is destroyed.
      - Shorten O(retention_policy) even if existing shards then expire. The server deletes them within minutes.
      - Create a space or change O(regex) even if existing series leave a space that holds shards. Queries no longer return their stored
        points.
      - Give the spaces of a database different values of O(shard_duration). A query of a time range across them then misses shards.
    type: bool
    default: false
seealso:
  - module: dbfleet.upgrade.influxdb_shard_space_info
  - module: dbfleet.upgrade.influxdb_migrate_data
notes:
  - Removing a space that does not exist crashes 0.8, also at every later start, so the module never sends that request.
"""

EXAMPLES = r"""
- name: Create the spaces that 0.7 had built in, the least specific first
  dbfleet.upgrade.influxdb_shard_space:
    username: root
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
    database: metrics
    name: "{{ item.name }}"
    regex: "{{ item.regex }}"
    shard_duration: "{{ item.shard_duration }}"
  loop:
    - {name: short_term, regex: "/.*/", shard_duration: 30d}
    - {name: long_term, regex: "/^[A-Z].*/", shard_duration: 30d}
  loop_control:
    label: "{{ item.name }}"

- name: Keep measurements for 90 days in three databases, and all other series forever
  dbfleet.upgrade.influxdb_shard_space:
    username: root
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
    database: [north, south, west]
    name: "{{ item.name }}"
    regex: "{{ item.regex }}"
    retention_policy: "{{ item.retention_policy }}"
    shard_duration: 30d
  loop:
    - {name: short_term, regex: "/.*/", retention_policy: inf}
    - {name: measured, regex: "/^measured/", retention_policy: 90d}

- name: Remove a space that holds no data
  dbfleet.upgrade.influxdb_shard_space:
    username: root
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
    database: metrics
    name: scratch
    state: absent
"""

RETURN = r"""
before:
  description: The spaces before the change. Databases without the space are omitted.
  returned: success
  type: list
  elements: dict
  sample: []
spaces:
  description: The spaces afterwards, by database, as the server shows them; in check mode as they would be.
  returned: success
  type: list
  elements: dict
  sample:
    - name: long_term
      database: metrics
      regex: /^[A-Z].*/
      retention_policy: inf
      shard_duration: 30d
      replication_factor: 1
      split: 1
reason:
  description:
    - V(regex), V(duration), V(replication-factor), V(split) or V(name), a value that the server would misread or refuse.
    - V(database), the database does not exist; V(exists), another client created the space concurrently.
    - V(data), see O(force). The number of shards that would be deleted is returned as C(shards).
    - V(no-effect), the server accepted the change but does not show it.
    - V(release), this version cannot create or update shard spaces; V(credentials), V(tls), V(unreachable) or V(server).
  returned: failure
  type: str
"""

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._influxdb.legacy.client import (
    ARGUMENTS,
    STILL_0_7,
    Client,  # noqa: F401
    parse_version,
)
from ..module_utils._influxdb.legacy.connection import connect
from ..module_utils._influxdb.legacy.shard_space import DEFAULTS, VALUES, ShardSpace, require_valid
from ..module_utils._version_rules.influxdb import V0_7

OPTIONS = dict(
    ARGUMENTS,
    state={"type": "str", "choices": ["present", "absent"], "default": "present"},
    database={"type": "list", "elements": "str", "required": True},
    name={"type": "str", "required": True},
    regex={"type": "str"},
    retention_policy={"type": "str", "aliases": ["retentionPolicy"]},
    shard_duration={"type": "str", "aliases": ["shardDuration"]},
    replication_factor={"type": "int", "aliases": ["replicationFactor"]},
    split={"type": "int"},
    force={"type": "bool", "default": False},
)


def _predict_on_0_7(client, databases, values):
    # type: (Client, list[str], dict[str, t.Any]) -> dict[str, t.Any]
    """Validate the requested values for a server that has no shard spaces yet, and predict a change."""
    defaults = dict(DEFAULTS, regex="")
    spaces = [dict(defaults, database=database, **values) for database in databases]
    require_valid(client, spaces)
    return {"changed": True, "before": [], "spaces": [], "warnings": [STILL_0_7]}


def change(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Create, update or remove the shard space in each database."""
    client = connect(params)
    values = {name: params[name] for name in VALUES if params[name] is not None}
    if check_mode and params["state"] == "present" and parse_version(client.version())[:2] == V0_7.series:
        return _predict_on_0_7(client, params["database"], values)

    space = ShardSpace(client, params["database"], params["name"])
    if params["state"] == "absent":
        return space.absent(params["force"], check_mode)
    return space.present(values, check_mode, params["force"])


if __name__ == "__main__":
    run_module(change, OPTIONS)
