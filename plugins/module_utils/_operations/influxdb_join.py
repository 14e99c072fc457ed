# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts an InfluxDB OSS server into an empty data node, or back. It deletes no data, and changes no cluster.

data_node   stops the server, renames its directories to PATH.dbfleet-oss, replaces the package and starts the data node
prepared    only records the argument rollback
stopped     stops the data node, so that it can leave the cluster; must precede standalone once the package is replaced
standalone  restores and starts the OSS server, and renames the data node's directories to PATH.dbfleet-newer-N
verified    records that the join or the rollback is complete

After an interruption, another call resumes or rolls back.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import signal

from .. import _annotations as t  # noqa: F401
from .._influxdb.join.conversion import converge
from .._influxdb.join.directories import PARTS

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
    config_src=REQUIRED_PATH,  # the data node's configuration, staged on the host
    id=REQUIRED_TEXT,
    binary={"type": "path"},  # required with an archive, whose binaries take the paths of the OSS ones
    service={"type": "str", "default": "influxdb"},
    group={"type": "str", "default": "influxdb"},
    package={"type": "dict", "required": True, "options": PACKAGE},
    old_packages={"type": "list", "elements": "dict", "required": True, "options": PACKAGE},  # the server's first
    ready={"type": "dict", "required": True, "options": READY},
    rollback_ready={"type": "dict", "required": True, "options": READY},
    context={"type": "dict", "default": {}},  # for a later run, which gets it from influxdb_join_info
)
ROLLBACK = {
    "ready": PLAN["ready"],
    "rollback_ready": PLAN["rollback_ready"],
    "context": PLAN["context"],
    "config": {"type": "str", "no_log": True},  # the server's configuration, if it differs from the saved one
}
OPTIONS = {
    "state": {
        "type": "str",
        "required": True,
        "choices": ["data_node", "prepared", "stopped", "standalone", "verified"],
    },
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "plan": {"type": "dict", "options": PLAN},  # begins a join; later calls use the recorded one
    "rollback": {"type": "dict", "options": ROLLBACK},
    "username": {"type": "str"},  # the administrator to create if the OSS server requires a login and has none
    "password": {"type": "str", "no_log": True},
}
SPEC = {
    "argument_spec": OPTIONS,
    "required_if": [("state", "prepared", ["rollback"])],
    "required_together": [("username", "password")],
}  # type: dict[str, t.Any]


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    signal.signal(signal.SIGHUP, signal.SIG_IGN)  # a lost connection must not interrupt the package manager
    os.umask(0o022)
    return converge(params, check_mode)
