# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module node_swap, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time
import uuid

from .._host.job import detach
from .._influxdb.conversion.options import OPTIONS as CONVERSION
from .._influxdb.snapshot.options import FILE_OPTIONS
from .._runtime.current import runtime
from .._swap.backup import Backup
from .._swap.data import NO_SNAPSHOTS
from .._swap.following import unless_failed
from .._swap.hooks import Hooks
from .._swap.journal import Store
from .._swap.node import node_from, request_from
from .._swap.run import Call
from .._typing import Any, Dict, List, Tuple  # noqa: F401
from .products.selection import part

PACKAGE = {
    "path": {"type": "path", "required": True},
    "name": {"type": "str", "required": True},
    "version": {"type": "str", "required": True},
    "sha256": {"type": "str"},
}
FILE = {
    "src": {"type": "path", "required": True},
    "dest": {"type": "path", "required": True},
    "owner": {"type": "str"},
    "group": {"type": "str"},
    "mode": {"type": "str"},
    "replaces": {"type": "str"},
}
LEFT_BY_NEW = {
    "folder": {"type": "path", "required": True},
    "pattern": {"type": "str", "required": True},
}
DATA_DIRECTORIES = {
    name: {"type": "path", "required": True} for name in ("data_dir", "wal_dir")
}  # type: Dict[str, Dict[str, Any]]
STORAGE = dict(
    DATA_DIRECTORIES,
    from_version={"type": "str", "required": True},
    to_version={"type": "str", "required": True},
    index_version={"type": "str", "default": "inmem"},
    compaction_guard={"type": "bool", "default": True},
)
METASTORE = dict(
    DATA_DIRECTORIES,
    meta_dir={"type": "path", "required": True},
    backup={"type": "path", "required": True},
    sha256={"type": "str", "required": True},
    raft_sha256={"type": "str", "required": True},
    program={"type": "path", "default": "/usr/bin/influxd"},
    owner={"type": "str", "required": True},
    group={"type": "str", "required": True},
)
SHARDS = dict(
    DATA_DIRECTORIES,
    program={"type": "path"},
)
SNAPSHOT = dict(DATA_DIRECTORIES, meta_dir={"type": "path"}, restore={"type": "bool", "default": False}, **FILE_OPTIONS)
COUCHDB = {
    "baseline": {"type": "dict", "required": True},
    "service": {"type": "dict"},
    "password": {"type": "str", "no_log": True},
}
READY = {
    "url": {"type": "str", "required": True},
    "version": {"type": "str", "default": ""},
    "header": {"type": "str", "default": "X-Influxdb-Version"},
    "field": {"type": "str"},
    "certificate": {"type": "path"},
    "ca_path": {"type": "path"},
    "timeout": {"type": "float", "default": 600},
}
ARGUMENTS = {
    "state": {"type": "str", "choices": ["swapped", "restored", "prepared"], "default": "swapped"},
    "id": {"type": "str", "required": True},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "service": {"type": "str", "required": True},
    "binary": {"type": "path"},
    "package": {"type": "dict", "options": PACKAGE},
    "rollback_package": {"type": "dict", "options": PACKAGE},
    "displaced": {"type": "list", "elements": "dict", "options": PACKAGE, "default": []},
    "files": {"type": "list", "elements": "dict", "options": FILE, "default": []},
    "rollback_files": {"type": "list", "elements": "dict", "options": FILE, "default": []},
    "preserve": {"type": "list", "elements": "path", "default": []},
    "keep": {"type": "list", "elements": "path", "default": []},
    "folders": {"type": "list", "elements": "path", "default": []},
    "keep_unit": {"type": "bool", "default": False},
    "left_by_new": {"type": "list", "elements": "dict", "options": LEFT_BY_NEW, "default": []},
    "storage": {"type": "dict", "options": STORAGE},
    "metastore": {"type": "dict", "options": METASTORE},
    "shards": {"type": "dict", "options": SHARDS},
    "snapshot": {
        "type": "dict",
        "options": SNAPSHOT,
        "required_one_of": [("meta_dir", "bolt_path")],
        "required_together": [tuple(FILE_OPTIONS)],
    },
    "conversion": {"type": "dict", "options": CONVERSION},
    "token": {"type": "str", "no_log": True},
    "ready": {"type": "dict", "options": READY, "required": True},
    "rollback_ready": {"type": "dict", "options": READY},
    "rollback": {"type": "str", "choices": ["auto", "manual"], "default": "auto"},
    "roll_forward": {"type": "bool", "default": False},
    "put_back": {"type": "str", "choices": ["if_needed", "always"], "default": "if_needed"},
    "log_file": {"type": "path"},
    "stop_first": {"type": "bool", "default": False},
    "skip_sleep": {"type": "bool", "default": False},
    "couchdb": {"type": "dict", "options": COUCHDB},
    "serving": {"type": "bool", "default": True},
    "wait": {"type": "float", "default": 20},
    "run": {"type": "str"},
    "timeout": {"type": "int"},
    "stall_timeout": {"type": "int", "default": 3600},
    "reconnect_timeout": {"type": "int", "default": 300},
}
SPEC = {
    "argument_spec": ARGUMENTS,
    "required_if": [("state", "swapped", ["package"])],
    "required_by": {"conversion": "snapshot"},
}  # type: Dict[str, Any]


# A node compiles what it imports in every call, so the following functions import only what the options ask for.
# They run before the swap detaches: a detached process can no longer import anything.


def _data_changes(parameters, store, node):
    # type: (Dict[str, Any], Store, Any) -> List[Any]
    """Return the changes to the shards and the metastore that the options request."""
    if not (parameters["shards"] or parameters["metastore"]):
        return []
    return part("influxdb").data_changes(parameters, store, node)


def _snapshots(parameters, store, node):
    # type: (Dict[str, Any], Store, Any) -> Tuple[List[Any], Any]
    """Return the data changes that belong to the snapshots, and the snapshots."""
    if not parameters["snapshot"]:
        return [], NO_SNAPSHOTS
    return part("influxdb").snapshots(parameters, store, node)


def _hooks(parameters, store, node):
    # type: (Dict[str, Any], Store, Any) -> Any
    """Return the hooks of the product that the options name."""
    if parameters.get("couchdb"):
        return part("couchdb").swap_hooks(parameters)
    if parameters.get("storage") or parameters.get("snapshot"):
        return part("influxdb").swap_hooks(parameters, store, node)
    return Hooks()


def execute(parameters, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    """Prepare, start or follow a swap or its rollback. Check mode only predicts the result.

    The action plugin handles timeout, stall_timeout and reconnect_timeout.
    """
    parameters = dict(parameters, run=parameters["run"] or uuid.uuid4().hex)
    store = Store(parameters["state_dir"], parameters["id"])
    only_prepares = parameters["state"] == "prepared"
    prepared = {"changed": True, "finished": True}
    if only_prepares:
        if check_mode:
            return prepared
        if not parameters["package"] and not parameters["rollback_package"]:
            Backup(store.backup_dir).prepare(parameters["keep"], time.time())
            return prepared
        parameters["state"] = "swapped" if parameters["package"] else "restored"

    container_parts = None
    if runtime().selection:
        from .._container import swap as container  # other nodes do not compile it

        parameters = container.adapted(runtime(), parameters)
        container_parts = container.parts(runtime(), parameters, store.log)
    node = node_from(parameters, store.log, container_parts)

    data_changes = _data_changes(parameters, store, node)
    snapshot_changes, snapshots = _snapshots(parameters, store, node)
    hooks = _hooks(parameters, store, node)
    call = Call(request_from(parameters), node, store, detach, snapshot_changes + data_changes, snapshots, hooks)
    if only_prepares:
        call.prepare()
        return prepared
    result = call.predict() if check_mode else call.perform(parameters["wait"])

    return unless_failed(result)
