# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates, starts, polls and removes a trial for influxdb_trial."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from ..._errors import FleetError, name_list
from ..._host.files import remove_entry
from ..._host.job import detach
from ..._host.paths import path_text
from ..._host.store import make_dir, read_json, replace
from ..._runtime.current import runtime
from ..conversion.options import OPTIONS as CONVERSION_OPTIONS
from ..formats.shard import unless_removed
from ..server import rehearsal
from ..snapshot import snapshot
from ..verify import catalog, job
from . import resources
from .statements import validate
from .workspace import Workspace, wait_for_exit

try:
    from typing import Any, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SETUP = {name: spec for name, spec in CONVERSION_OPTIONS.items() if name in ("org", "username", "password")}
ARGUMENTS = {
    "state": {"type": "str", "choices": ["completed", "absent"], "default": "completed"},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "run_id": {"type": "str"},
    "package_bytes": {"type": "int", "default": 0},
    "process": {"type": "int"},
    "memory_limit": {"type": "int", "default": 0},
    "ready_timeout": {"type": "int", "default": 600},
    "accept_damage": {"type": "bool", "default": False},
    "verify_files": {"type": "bool", "default": True},
    "exclude": {"type": "list", "elements": "str", "default": []},
    "unserved": {"type": "dict", "default": {}},
    "served_shards": {"type": "dict", "default": {}},
    "deferred_shards": {"type": "list", "elements": "str", "default": []},
    "deferred_policies": {"type": "list", "elements": "str", "default": []},
    "full_census": {"type": "bool", "default": False},
    "queries": {"type": "list", "elements": "dict", "default": []},
    "usage": {"type": "dict", "default": {}},
    "installed_package": {"type": "str"},
    "running_config": {"type": "path"},
    "force": {"type": "bool", "default": False},
    "replace": {"type": "bool", "default": False},
    "left_by_new": {"type": "list", "elements": "dict", "default": []},
    "storage": {"type": "dict"},
    "earlier_bolt": {"type": "path"},
    "conversion": {"type": "dict", "options": SETUP},
}  # type: Dict[str, Dict[str, Any]]
ARGUMENTS.update(rehearsal.SERVER_ARGUMENTS)
ARGUMENTS.update(
    (name, spec) for name, spec in job.ARGUMENTS.items() if name not in ("backup_dir", "cluster", "checkpoint")
)

PAUSE = 0.05


def trial(params, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    workspace = Workspace(params["state_dir"])
    if params["state"] == "absent":
        changed = os.path.exists(workspace.path)
        if changed and not check_mode:
            workspace.cancel()
        return {"changed": changed}
    if check_mode:
        return dict(_plan(params, workspace), changed=False)
    if params["replace"] and not params["resume"] and workspace.lock.holder().get("run_id") != params["run_id"]:
        workspace.cancel()
    if not params["resume"] and workspace.lock.is_free():
        _start(params, workspace)
    if workspace.lock.holder().get("run_id", params["run_id"]) != params["run_id"]:
        raise FleetError(
            "Another trial is using {0}".format(path_text(workspace.path)),
            remedy="wait for it, or remove it with state=absent",
        )
    return dict(_follow(params, workspace), changed=False)


def _plan(params, workspace):
    # type: (Dict[str, Any], Workspace) -> Dict[str, Any]
    validate(params["queries"])
    dirs = snapshot.directories(params)
    if not catalog.exists(dirs):
        raise FleetError(
            "{0} has no meta.db".format(params["meta_dir"]), "a standalone InfluxDB 0.12 or later", reason="unsupported"
        )
    enclosing = [
        path_text(top)
        for top in dirs.values()
        if os.path.realpath(workspace.path).startswith(os.path.realpath(top) + os.sep)
    ]
    if enclosing:
        raise FleetError(
            "The state directory is inside {0}".format(name_list(enclosing)),
            remedy="choose another one",
            reason="unsupported",
        )
    runtime().launcher(params["program"], params["user"], None)  # fails for an unknown user
    production = resources.process_memory(params["process"])
    available, reserve = resources.node_memory()
    if params["replace"] and not workspace.lock.is_free():
        available += resources.process_memory(read_json(workspace.status).get("pid"))
    limit = resources.memory_limit(
        params["memory_limit"] * resources.MIB, 0 if params["force"] else production, available, reserve
    )
    plan = resources.disk_plan(dirs, workspace.storage_for(dirs["data"]), workspace.path, params["package_bytes"])
    return dict(plan, memory_limit_bytes=limit, production_memory_bytes=production or None)


def _start(params, workspace):
    # type: (Dict[str, Any], Workspace) -> None
    """The supervisor inherits the lock."""
    from .supervisor import Supervisor  # the calls that only check, follow or remove a trial do not compile it

    plan = _plan(params, workspace)
    make_dir(os.path.dirname(workspace.path))
    make_dir(workspace.path)
    if workspace.lock.take({"run_id": params["run_id"]}):
        workspace.remove_data()
        for stale in (workspace.status, workspace.result, workspace.log):
            remove_entry(stale)
        replace(workspace.lease, b"")
        detach(Supervisor(params, workspace, plan).run, workspace.log)
        workspace.lock.release()


def _follow(params, workspace):
    # type: (Dict[str, Any], Workspace) -> Dict[str, Any]
    deadline, status = time.time() + (params["interval"] or float("inf")), {}  # type: float, Dict[str, Any]
    while not workspace.lock.is_free():
        with unless_removed():
            os.utime(workspace.lease, None)
        result, status = read_json(workspace.result), read_json(workspace.status)
        if result:
            return result
        if time.time() > deadline:
            return {
                "resume": "trial-in-progress",
                "phase": status.get("phase", "unpacking"),
                "progress": status.get("progress", {}),
            }
        time.sleep(PAUSE)
    wait_for_exit(status.get("pid"))
    workspace.remove()
    raise FleetError("The trial was interrupted on the node and has been removed", remedy="run again")
