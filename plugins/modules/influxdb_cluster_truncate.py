#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_cluster_truncate
short_description: Truncate the current shards of an InfluxDB cluster
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Does what C(influxd-ctl truncate-shards) does. From then on, new points go to new shards on all
    data nodes, and the truncated ones become cold and can be copied.
  - A second run changes nothing until new shards have been created.
  - Points with times before the truncation still go to the truncated shards.
  - Points dated after the truncation block it. Rewriting one of them would store a second value for the same time.
  - Tested on InfluxDB Cluster. Not tested on InfluxDB Enterprise.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_cluster
  - dbfleet.upgrade.influxdb_cluster.data_nodes
  - dbfleet.upgrade.influxdb_cluster.changes
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.influxdb_cluster.truncation
attributes:
  check_mode:
    support: full
    description: Reports which shards would be truncated.
options:
  accept:
    description: V(future-points) skips the search for future-dated points. Use it if they are never rewritten.
    type: list
    elements: str
    choices: [future-points]
    default: []
notes:
  - Do not truncate while meta nodes run different versions. They would not agree on where the new shards begin.
seealso:
  - module: dbfleet.upgrade.influxdb_cluster_info
  - module: dbfleet.upgrade.influxdb_cluster_shard
"""

EXAMPLES = r"""
- name: Spread new points over all data nodes
  dbfleet.upgrade.influxdb_cluster_truncate:
    meta_nodes:
      - host: meta1.example.com
      - host: meta2.example.com
      - host: meta3.example.com
  delegate_to: localhost
"""

RETURN = r"""
shards:
  description: Ids of the truncated shards.
  returned: success
  type: list
  elements: int
reason:
  description: V(future-points), or one of those of M(dbfleet.upgrade.influxdb_cluster_info).
  returned: failure
  type: str
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._influxdb.cluster.changes import AdminMetaNode, spec
from ..module_utils._influxdb.cluster.truncation import truncate
from ..module_utils._verdict import ACCEPT_FUTURE

SPEC = spec(
    delay={"type": "int", "default": 60},
    accept={"type": "list", "elements": "str", "default": [], "choices": [ACCEPT_FUTURE]},
)


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    return truncate(params, AdminMetaNode, check_mode, now)


if __name__ == "__main__":
    run_module(execute, **SPEC)
