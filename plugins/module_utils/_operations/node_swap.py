# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Upgrades or rolls back a node's package as one operation, in a detached process that survives a lost connection.

swapped   installs package while the old process serves, places files, restarts the service and waits for ready;
          after a failure, it undoes these steps and starts the old version
restored  rolls the node back from the backup, backup/ID/swap in state_dir
prepared  copies the unchanging files of keep ahead of a swap with stop_first; with package or rollback_package, it
          instead waits for the package manager, runs that swap's checks and uncompresses its package

All checks run before any change. The backup is taken before the first change, and is never overwritten. The swap holds
the package manager's lock, and keeps others from starting the service. The next call with the same id and state joins a
running swap, or resumes a killed one. The downtime is the stop, the copy of keep, the rest of snapshot, and the start.

A rollback restores keep only if the new version never became ready, because it may hold acknowledged writes afterwards.
put_back=always is for data that the old version cannot read. It needs stop_first, and sets the current data aside.
A rollback keeps a file of files that was edited since it was placed. rollback_files replace theirs in any case.

For InfluxDB, with the details in _influxdb/swap and _influxdb/conversion:

storage     keeps the series files and indexes of 1.x correct in both directions
metastore   migrates that of 0.10 or 0.11 from a verified backup; keep must include its meta_dir
shards      converts b1 and bz1 shards while the service is stopped
snapshot    takes one before each start, for influxdb_data_verify; with restore, a rollback returns to the upgrade's
conversion  gives 2.x the metadata of 1.x and links to its shards; a rollback carries the changed shards back
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time
import uuid

from .. import _annotations as t  # noqa: F401
from .._host.job import detach
from .._influxdb.conversion.options import OPTIONS as CONVERSION
from .._influxdb.snapshot.options import FILE_OPTIONS
from .._runtime.current import runtime
from .._swap.backup import Backup
from .._swap.data import NO_SNAPSHOTS
from .._swap.following import unless_failed
from .._swap.hooks import Hooks
from .._swap.journal import RestartStore, Store
from .._swap.node import node_from, request_from
from .._swap.run import Call
from .products.selection import part

PACKAGE = {
    "path": {"type": "path", "required": True},
    "name": {"type": "str", "required": True},
    "version": {"type": "str", "required": True},  # with the revision, such as 1.4.3-1
    "sha256": {"type": "str"},
}
FILE = {
    "src": {"type": "path", "required": True},
    "dest": {"type": "path", "required": True},
    "owner": {"type": "str"},
    "group": {"type": "str"},
    "mode": {"type": "str"},  # octal; like owner and group, by default that of the replaced file
    "replaces": {"type": "str"},  # the SHA-256 that dest must still have
}
LEFT_BY_NEW = {  # files that the old version would misread, and that a rollback moves aside
    "folder": {"type": "path", "required": True},
    "pattern": {"type": "str", "required": True},
}
DATA_DIRECTORIES = {
    name: {"type": "path", "required": True} for name in ("data_dir", "wal_dir")
}  # type: dict[str, dict[str, t.Any]]
STORAGE = dict(
    DATA_DIRECTORIES,
    from_version={"type": "str", "required": True},  # the version before the upgrade, also in a rollback
    to_version={"type": "str", "required": True},
    index_version={"type": "str", "default": "inmem"},  # a rebuilt database with both index types gets this one
    compaction_guard={"type": "bool", "default": True},
)
METASTORE = dict(
    DATA_DIRECTORIES,
    meta_dir={"type": "path", "required": True},
    backup={"type": "path", "required": True},
    sha256={"type": "str", "required": True},
    raft_sha256={"type": "str", "required": True},  # that of raft.db at the time of the backup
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
    "baseline": {"type": "dict", "required": True},  # the arguments of cloudant_baseline, without the password
    "password": {"type": "str", "no_log": True},
}
READY = {
    "url": {"type": "str", "required": True},
    "version": {"type": "str", "default": ""},  # empty accepts any
    "header": {"type": "str", "default": "X-Influxdb-Version"},  # empty if there is none; 401 then counts as ready
    "field": {"type": "str"},  # the dotted path of the version in a JSON response
    "certificate": {"type": "path"},  # the server must present this one, and nothing else is verified
    "ca_path": {"type": "path"},
    "timeout": {"type": "float", "default": 600},  # seconds without progress, which is more open files or memory
}
RESTART_STATES = ["stopped", "restarted", "cleared"]
"""See _swap/restart.py."""
ARGUMENTS = {
    "state": {"type": "str", "choices": ["swapped", "restored", "prepared"] + RESTART_STATES, "default": "swapped"},
    "id": {"type": "str", "required": True},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "service": {"type": "str", "required": True},
    "binary": {"type": "path"},  # the server's binary, for an archive install
    "package": {"type": "dict", "options": PACKAGE},
    "rollback_package": {"type": "dict", "options": PACKAGE},  # without it, the installation cannot be undone
    "displaced": {"type": "list", "elements": "dict", "options": PACKAGE, "default": []},  # they conflict with package
    "files": {"type": "list", "elements": "dict", "options": FILE, "default": []},
    "rollback_files": {"type": "list", "elements": "dict", "options": FILE, "default": []},
    "preserve": {"type": "list", "elements": "path", "default": []},  # no installation may change these
    "keep": {"type": "list", "elements": "path", "default": []},  # backed up while the service is stopped
    "folders": {"type": "list", "elements": "path", "default": []},  # package scripts may not change owner or mode
    "keep_unit": {"type": "bool", "default": False},  # keep the service's files even if they are unedited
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
    "token": {"type": "str", "no_log": True},  # the operator token of InfluxDB 2; conversion creates it
    "ready": {"type": "dict", "options": READY, "required": True},
    "rollback_ready": {"type": "dict", "options": READY},  # by default, ready without the version
    "rollback": {"type": "str", "choices": ["auto", "manual"], "default": "auto"},
    "roll_forward": {"type": "bool", "default": False},  # return to the new version if a requested rollback fails
    "put_back": {"type": "str", "choices": ["if_needed", "always"], "default": "if_needed"},
    "log_file": {"type": "path"},  # a failed start quotes its first new error
    "stop_first": {"type": "bool", "default": False},  # for packages whose scripts start the service
    "skip_sleep": {"type": "bool", "default": False},  # CouchDB's postinst sleeps for a start that the swap prevents
    "couchdb": {"type": "dict", "options": COUCHDB},  # for a node without peers: complete its baseline before the stop
    "serving": {"type": "bool", "default": True},  # false, with rollback=manual, if the old version cannot start
    "wait": {"type": "float", "default": 20},  # seconds that one call waits for the swap
    "run": {"type": "str"},  # calls that share it get the stored result of a finished swap
    "timeout": {"type": "int"},  # seconds in total that the controller waits; replaces stall_timeout
    "version": {"type": "str"},  # of a restart: the one that ran before it
    "again": {"type": "bool", "default": False},  # restart even a server that has started since its stop
    "stall_timeout": {"type": "int", "default": 3600},
    "reconnect_timeout": {"type": "int", "default": 300},
}
SPEC = {
    "argument_spec": ARGUMENTS,
    "required_if": [("state", "swapped", ["package"])],
    "required_by": {"conversion": "snapshot"},
}  # type: dict[str, t.Any]


# A node compiles what it imports in every call, so the following functions import only what the options ask for.
# They run before the swap detaches: a detached process can no longer import anything.


def _data_changes(parameters, store, node):
    # type: (dict[str, t.Any], Store, t.Any) -> list[t.Any]
    """Return the changes to the shards and the metastore that the options request."""
    if not (parameters["shards"] or parameters["metastore"]):
        return []
    return part("influxdb").data_changes(parameters, store, node)


def _snapshots(parameters, store, node):
    # type: (dict[str, t.Any], Store, t.Any) -> tuple[list[t.Any], t.Any]
    """Return the data changes that belong to the snapshots, and the snapshots."""
    if not parameters["snapshot"]:
        return [], NO_SNAPSHOTS
    return part("influxdb").snapshots(parameters, store, node)


def _hooks(parameters, store, node):
    # type: (dict[str, t.Any], Store, t.Any) -> t.Any
    """Return the hooks of the product that the options name."""
    if parameters.get("couchdb"):
        return part("couchdb").swap_hooks(parameters)
    if parameters.get("storage") or parameters.get("snapshot"):
        return part("influxdb").swap_hooks(parameters, store, node)
    return Hooks()


def _restart(parameters):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    from .._swap import restart
    from .._swap.control import Control

    store = RestartStore(parameters["state_dir"], parameters["id"])
    if parameters["state"] == restart.CLEARED:
        restart.clear(store, parameters["id"], _remove_snapshots)
        return {"changed": True, "finished": True}
    container_parts = None
    if runtime().selection:
        from .._container import swap as container

        parameters, container_parts = container.for_restart(runtime(), parameters, store.log)
    node = node_from(parameters, store.log, container_parts)
    _changes, snapshots = _snapshots(parameters, store, node)
    control = Control(node, _hooks(parameters, store, node))
    return unless_failed(restart.Restart(parameters, control, store, snapshots, detach).perform(parameters["wait"]))


def _remove_snapshots(backup_dir):
    # type: (str) -> None
    if os.path.isdir(os.path.join(backup_dir, "snapshots")):
        part("influxdb").remove_snapshots(backup_dir)


def execute(parameters, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Prepare, start or follow a swap or its rollback. Check mode only predicts the result.

    The controller handles timeout, stall_timeout and reconnect_timeout.
    """
    parameters = dict(parameters, run=parameters["run"] or uuid.uuid4().hex)
    if parameters["state"] in RESTART_STATES:
        if check_mode:
            return {"changed": True, "finished": True}
        return _restart(parameters)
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
