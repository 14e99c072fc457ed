#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_join
short_description: (internal) Convert an InfluxDB OSS server into an empty data node, or back
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Performs the steps of a join that change the host. M(dbfleet.upgrade.influxdb_cluster_member) and M(dbfleet.upgrade.influxdb_transfer)
    change the cluster. The playbook C(dbfleet.upgrade.influxdb_to_enterprise) combines them.
  - Deletes no data. After an interruption, call it again to resume or to roll back. Needs root.
extends_documentation_fragment:
  - dbfleet.upgrade.node.state_dir
attributes:
  check_mode:
    support: full
    description: Validates the input and reports whether the host would change.
options:
  state:
    description:
      - V(data_node) stops the server, renames its directories to C(PATH.dbfleet-oss), replaces the package and starts the data node.
      - V(prepared) records O(rollback), and changes nothing else.
      - V(stopped) stops the data node, so that it can be removed from the cluster.
        It must precede V(standalone) once the package is replaced.
      - V(standalone) restores and starts the OSS server. The data node's directories are renamed to C(PATH.dbfleet-newer-N).
        Unit and environment files keep their edits. The configuration is the prepared one, or else that from before the join.
      - V(verified) records that the join or the rollback is complete.
    type: str
    choices: [data_node, prepared, stopped, standalone, verified]
    required: true
  plan:
    description: Required to begin a join. It is recorded on the host, and later calls use the record.
    type: dict
    suboptions:
      id:
        description: Name of the backup directory.
        type: str
        required: true
      service:
        description: The service name of both products.
        type: str
        default: influxdb
      group:
        description: The service's group, which can read the new configuration.
        type: str
        default: influxdb
      config_path:
        description: The configuration file that the service reads.
        type: path
        required: true
      config_src:
        description: The data node's configuration, staged on the host.
        type: path
        required: true
      meta_dir:
        description: The server's meta directory.
        type: path
        required: true
      data_dir:
        description: The server's data directory.
        type: path
        required: true
      wal_dir:
        description: The server's WAL directory.
        type: path
        required: true
      handoff_dir:
        description: The data node's hinted handoff directory.
        type: path
        required: true
      binary:
        description: The path of the server's C(influxd). Required with an archive, whose binaries take the paths of the OSS ones.
        type: path
      package:
        description: The data node's deb, rpm or C(.tar.gz) archive.
        type: dict
        required: true
        suboptions: &package
          path:
            description: The package file on the host.
            type: path
            required: true
          name:
            description: The package name.
            type: str
            required: true
          version:
            description: The package version.
            type: str
            required: true
          sha256:
            description: The SHA-256 of the file.
            type: str
            required: true
      old_packages:
        description: The installed packages to remove and to restore in a rollback, the server's first.
        type: list
        elements: dict
        required: true
        suboptions: *package
      ready:
        description: How to check that the data node is up.
        type: dict
        required: true
        suboptions: &ready
          url:
            description: The URL to poll.
            type: str
            required: true
          version:
            description: The expected version. Empty accepts any.
            type: str
            default: ""
          certificate:
            description: PEM file with the server's own certificate.
            type: path
          timeout:
            description: Seconds that the start may make no progress, as in M(dbfleet.upgrade.node_swap).
            type: float
            default: 600
      rollback_ready:
        description: How to check that the OSS server is up.
        type: dict
        required: true
        suboptions: *ready
      context:
        description: Data for a later run, returned by M(dbfleet.upgrade.influxdb_join_info).
        type: dict
        default: {}
  rollback:
    description: For V(prepared). M(dbfleet.upgrade.influxdb_join_rollback) derives it from the data node's configuration.
    type: dict
    suboptions:
      config:
        description: The text of the server's configuration, if it differs from the saved one.
        type: str
      ready:
        description: Replaces O(plan.ready).
        type: dict
        required: true
        suboptions: *ready
      rollback_ready:
        description: Replaces O(plan.rollback_ready).
        type: dict
        required: true
        suboptions: *ready
      context:
        description: Updates O(plan.context).
        type: dict
        default: {}
  username:
    description: For V(standalone), the administrator to create if the server requires a login and has none.
    type: str
  password:
    description: The password of O(username).
    type: str
"""

EXAMPLES = r"""
- name: Resume an interrupted conversion
  dbfleet.upgrade.influxdb_join:
    state: data_node
  become: true
"""

RETURN = r"""
phase:
  description: V(replacing), V(started), V(joined), V(leaving), V(restoring), V(restored) or V(rolled_back). Null if no join has begun.
  returned: success
  type: str
seconds:
  description: Time since the service was stopped for the join, or for the rollback of a complete join.
  returned: success
  type: float
config:
  description: The file that becomes the server's configuration.
  returned: with O(state=prepared)
  type: str
"""

import os
import signal

from ..module_utils._errors import run_module
from ..module_utils._influxdb.join.conversion import converge
from ..module_utils._influxdb.join.directories import PARTS

REQUIRED_PATH = {"type": "path", "required": True}
REQUIRED_TEXT = {"type": "str", "required": True}
PACKAGE = {"path": REQUIRED_PATH, "name": REQUIRED_TEXT, "version": REQUIRED_TEXT, "sha256": REQUIRED_TEXT}
READY = {
    "url": REQUIRED_TEXT,
    "version": {"type": "str", "default": ""},
    "certificate": {"type": "path"},
    "timeout": {"type": "float", "default": 600},
}
PLAN = dict(
    {part: REQUIRED_PATH for part in PARTS},
    config_path=REQUIRED_PATH,
    config_src=REQUIRED_PATH,
    id=REQUIRED_TEXT,
    binary={"type": "path"},
    service={"type": "str", "default": "influxdb"},
    group={"type": "str", "default": "influxdb"},
    package={"type": "dict", "required": True, "options": PACKAGE},
    old_packages={"type": "list", "elements": "dict", "required": True, "options": PACKAGE},
    ready={"type": "dict", "required": True, "options": READY},
    rollback_ready={"type": "dict", "required": True, "options": READY},
    context={"type": "dict", "default": {}},
)
ROLLBACK = {
    "ready": PLAN["ready"],
    "rollback_ready": PLAN["rollback_ready"],
    "context": PLAN["context"],
    "config": {"type": "str", "no_log": True},
}
OPTIONS = {
    "state": {
        "type": "str",
        "required": True,
        "choices": ["data_node", "prepared", "stopped", "standalone", "verified"],
    },
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "plan": {"type": "dict", "options": PLAN},
    "rollback": {"type": "dict", "options": ROLLBACK},
    "username": {"type": "str"},
    "password": {"type": "str", "no_log": True},
}


if __name__ == "__main__":
    signal.signal(signal.SIGHUP, signal.SIG_IGN)  # a lost connection must not interrupt the package manager
    os.umask(0o022)
    run_module(
        converge,
        OPTIONS,
        required_if=[("state", "prepared", ["rollback"])],
        required_together=[("username", "password")],
    )
