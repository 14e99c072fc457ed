#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_cluster_users
short_description: Copy the users of an InfluxDB server into InfluxDB Cluster with their password hashes
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs on the node of the server and reads its C(meta.db). The hashes go directly to the leading meta node and are never returned.
  - Creates the users that the cluster lacks. Existing users keep their passwords. M(dbfleet.upgrade.influxdb_metadata) adds the grants.
  - Uses an internal call of InfluxDB Cluster. On InfluxDB Enterprise it does nothing and returns RV(supported=false).
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_cluster
  - dbfleet.upgrade.node.ca_path
attributes:
  check_mode:
    support: full
    description: Reports the users that would be created.
options:
  validate_certs:
    description: Whether the certificates of the meta nodes are verified.
    type: bool
    default: true
  meta_dir:
    description: Directory of the server's C(meta.db).
    type: path
    default: /var/lib/influxdb/meta
  users:
    description: The users to copy. By default, all.
    type: list
    elements: str
"""

EXAMPLES = r"""
- name: Copy all users with their passwords
  dbfleet.upgrade.influxdb_cluster_users:
    meta_nodes:
      - host: meta1.example.com
      - host: meta2.example.com
      - host: meta3.example.com
  become: true
"""

RETURN = r"""
supported:
  description: Whether the cluster accepts password hashes.
  returned: success
  type: bool
created:
  description: The users that were created.
  returned: success
  type: list
  elements: str
identical:
  description: The server's users that the cluster already had with the same password hash.
  returned: success
  type: list
  version_added: 0.2.0
  elements: str
"""

from ..module_utils._errors import run_module
from ..module_utils._influxdb.cluster.meta import spec
from ..module_utils._influxdb.cluster.users import copy_users
from ..module_utils._influxdb.formats.shards import DIRECTORY_OPTIONS

SPEC = spec(meta_dir=DIRECTORY_OPTIONS["meta_dir"], users={"type": "list", "elements": "str"})


if __name__ == "__main__":
    run_module(copy_users, **SPEC)
