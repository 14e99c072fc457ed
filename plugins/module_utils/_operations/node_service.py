# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares what clients and peers depend on before and after a change. A difference does not fail the call.

That is settings, listeners, TLS, access without credentials, logins, background work, a few reads, and a container's
settings, published addresses and health check. Secret values are never returned.

surveyed   returns the clients' usage, and findings for what any restart would break
predicted  returns findings for what would change with target
recorded   saves the baseline in backup_dir, but keeps that of a restart that was never verified
reopened   marks the baseline as unverified before another restart; the service need not respond
compared   compares the service with the baseline
pending    returns the reasons for a restart, and the findings against it
tested     starts a second server with the next start's settings, and returns why that has failed
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._http.connection import LOGIN
from .._service.baseline import STATES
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
    "other",  # only the listeners, and whether url needs credentials
]
TARGET = {
    "version": {"type": "str"},
    "package": {"type": "path"},
    "config": {"type": "path"},
    "defaults": {"type": "str"},  # the text of CouchDB's default.ini, in place of package
}
ARGUMENTS = {
    "state": {
        "type": "str",
        "choices": ["surveyed", "predicted", "recorded", "reopened", "compared", "pending", "tested"],
        "required": True,
    },
    "product": {"type": "str", "choices": PRODUCTS, "default": "other"},
    "service": {"type": "str", "required": True},
    "program": {"type": "str", "required": True},  # for InfluxDB a path; otherwise a name is enough
    "config": {"type": "path"},  # for CouchDB and Cloudant Local, a directory
    "url": {"type": "str"},  # as seen from the node; for HAProxy, the statistics page
    "certificate": {"type": "path"},
    "validate_certs": {"type": "bool", "default": True},
    "ca_path": {"type": "path"},
    "username": LOGIN["username"],
    "password": LOGIN["password"],
    "token": {"type": "str", "no_log": True},
    "keep_answers": {"type": "bool", "default": False},  # keep the baseline's reads: the change returns to its data
    "only_container": {"type": "bool", "default": False},  # record only the container again, and keep the rest
    "restarted": {"type": "bool", "default": False},  # without a swap; a missing baseline is then an objection
    "mixed_versions": {"type": "bool", "default": False},  # a failed read of a peer's shards is then only unchecked
    "has_peers": {"type": "bool", "default": False},  # for the state pending
    "last_restart": {  # for the state pending
        "type": "dict",
        "options": {
            "sightings": {"type": "dict", "required": True},  # that result of its preflight
            "record": {"type": "path", "required": True},  # the file that it has written last, once the server was up
        },
    },
    "was_edited": {"type": "bool", "default": False},  # for the state recorded: the restart is to apply edits
    "timeout": {"type": "int", "default": 30},
    "backup_dir": {"type": "path"},
    "target": {"type": "dict", "options": TARGET},
    "announced": {"type": "list", "elements": "dict", "default": []},  # the differences that findings have named
    "clients": {
        "type": "dict",
        "options": {
            "period": {"type": "int", "required": True},  # seconds to look back
            "earlier": {"type": "dict"},  # an earlier usage, to find steady writers
            "read_time": {"type": "int"},  # the most seconds for reading the request log
            "upgrade_dir": {"type": "path"},  # for a rollback, the upgrade's backup_dir
        },
    },
    "accept": {"type": "raw", "default": []},
}  # type: dict[str, dict[str, t.Any]]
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
SPEC = {"argument_spec": ARGUMENTS, "required_if": REQUIRED}  # type: dict[str, t.Any]


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    observer_class = observer_of(params["product"])
    if params["state"] in ("pending", "tested"):
        from .._service import next_start  # other runs do not compile it

        return next_start.STATES[params["state"]](observer_class, params, check_mode)
    handle_state = STATES[params["state"]]
    return handle_state(observer_class, params, check_mode)
