# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module node_service, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .._http.connection import LOGIN
from .._service.baseline import STATES
from .._typing import Any, Dict  # noqa: F401
from .products.selection import observer_of

PRODUCTS = [
    "cloudant",
    "couchdb",
    "haproxy",
    "influxdb",
    "influxdb2",
    "influxdb_data",
    "influxdb_join",
    "influxdb_meta",
    "other",
]
TARGET = {
    "version": {"type": "str"},
    "package": {"type": "path"},
    "config": {"type": "path"},
    "defaults": {"type": "str"},
}
ARGUMENTS = {
    "state": {
        "type": "str",
        "choices": ["surveyed", "predicted", "recorded", "reopened", "compared"],
        "required": True,
    },
    "product": {"type": "str", "choices": PRODUCTS, "default": "other"},
    "service": {"type": "str", "required": True},
    "program": {"type": "str", "required": True},
    "config": {"type": "path"},
    "url": {"type": "str"},
    "certificate": {"type": "path"},
    "validate_certs": {"type": "bool", "default": True},
    "ca_path": {"type": "path"},
    "username": LOGIN["username"],
    "password": LOGIN["password"],
    "token": {"type": "str", "no_log": True},
    "keep_answers": {"type": "bool", "default": False},
    "only_container": {"type": "bool", "default": False},
    "restarted": {"type": "bool", "default": False},
    "mixed_versions": {"type": "bool", "default": False},
    "timeout": {"type": "int", "default": 30},
    "backup_dir": {"type": "path"},
    "target": {"type": "dict", "options": TARGET},
    "announced": {"type": "list", "elements": "dict", "default": []},
    "clients": {
        "type": "dict",
        "options": {
            "period": {"type": "int", "required": True},
            "earlier": {"type": "dict"},
            "read_time": {"type": "int"},
            "upgrade_dir": {"type": "path"},
        },
    },
    "accept": {"type": "raw", "default": []},
}  # type: Dict[str, Dict[str, Any]]
REQUIRED = [
    ("state", "predicted", ["target"]),
    ("state", "recorded", ["backup_dir"]),
    ("state", "reopened", ["backup_dir"]),
    ("state", "compared", ["backup_dir"]),
    ("product", "cloudant", ["url", "config"]),
    ("product", "couchdb", ["url", "config"]),
    ("product", "influxdb", ["url", "config"]),
    ("product", "influxdb2", ["url", "config"]),
    ("product", "influxdb_join", ["url", "config"]),
    ("product", "influxdb_data", ["url", "config"]),
    ("product", "influxdb_meta", ["url", "config"]),
]
SPEC = {"argument_spec": ARGUMENTS, "required_if": REQUIRED}  # type: Dict[str, Any]


def execute(params, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    handle_state = STATES[params["state"]]
    observer_class = observer_of(params["product"])
    return handle_state(observer_class, params, check_mode)
