# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates, starts, polls and removes a trial for influxdb_trial.

A trial runs in a background process, the supervisor, which holds the workspace's lock. Each call of the module renews
the trial's lease, and returns either its result or, after the option interval, a "resume" for the next call. A call
with the run_id of the running trial joins it. One with another run_id fails, unless it may replace that trial.

A trial is refused before it starts if a query could write, if the server has no metadata file, if the workspace is
inside the server's directories, if the user is unknown, or if memory or disk space is short. Check mode tests these.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..._host.files import remove_entry
from ..._host.job import detach
from ..._host.memory import node_memory
from ..._host.paths import path_text
from ..._host.store import make_dir, replace
from ..._runtime.current import runtime
from ..conversion.options import OPTIONS as CONVERSION_OPTIONS
from ..server import rehearsal
from ..snapshot import snapshot
from ..verify import catalog, job
from . import resources
from .following import follow
from .statements import is_flux, validate
from .workspace import Workspace, wait_for_exit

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
    "backup": {"type": "path"},
    "earlier_bolt": {"type": "path"},
    "downgrade_to": {"type": "str"},
    "conversion": {"type": "dict", "options": SETUP},
    "tasks": {"type": "list", "elements": "dict", "default": []},
}  # type: dict[str, dict[str, t.Any]]
ARGUMENTS.update(rehearsal.SERVER_ARGUMENTS)
ARGUMENTS.update(
    (name, spec) for name, spec in job.ARGUMENTS.items() if name not in ("backup_dir", "cluster", "checkpoint")
)


def trial(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return the result of one call of influxdb_trial."""
    workspace = Workspace(params["state_dir"])
    if params["state"] == "absent":
        changed = os.path.exists(workspace.path)
        if changed and not check_mode:
            workspace.cancel()
        return {"changed": changed}
    if check_mode:
        return dict(_plan(params, workspace), changed=False)

    if not params["resume"]:
        is_replaced = params["replace"] and workspace.lock.holder().get("run_id") != params["run_id"]
        is_ending = os.path.exists(workspace.result) and not os.path.exists(workspace.lease)
        if is_replaced or is_ending:
            workspace.cancel()
        if workspace.lock.is_free():
            _start(params, workspace)
    holder = workspace.lock.holder()
    if "run_id" in holder and holder["run_id"] != params["run_id"]:
        raise FleetError(
            "Another trial is using {0}".format(path_text(workspace.path)),
            remedy="wait for it, or remove it with state=absent",
        )
    return _follow(params, workspace)


def _plan(params, workspace):
    # type: (dict[str, t.Any], Workspace) -> dict[str, t.Any]
    """Return the memory and disk space of a trial. Raises FleetError if none can run."""
    validate(params["queries"], allows_flux=bool(params["bolt_path"]))
    if any(is_flux(entry) for entry in params["queries"]):
        from .queries import require_reading_flux  # other calls do not compile it

        require_reading_flux(params)
    dirs = snapshot.directories(params)
    if not catalog.exists(dirs):
        raise FleetError(
            "{0} has no meta.db".format(params["meta_dir"]), "a standalone InfluxDB 0.12 or later", reason="unsupported"
        )
    _refuse_enclosed_workspace(workspace, dirs)
    runtime().launcher(params["program"], params["user"], None)  # fails for an unknown user

    production_memory = resources.process_memory(params["process"])
    memory_limit = _memory_limit(params, workspace, production_memory)
    storage = workspace.storage_for(dirs["data"])
    # A trial that is replaced gives its space back. The start checks again after that.
    is_replacing = params["replace"] and not workspace.lock.is_free()
    disk_plan = resources.disk_plan(
        dirs,
        storage,
        workspace.path,
        params["package_bytes"],
        must_fit=not is_replacing,
        copies_all=bool(params["backup"]),
    )
    return dict(disk_plan, memory_limit_bytes=memory_limit, production_memory_bytes=production_memory or None)


def _refuse_enclosed_workspace(workspace, dirs):
    # type: (Workspace, dict[str, str]) -> None
    """Raise FleetError if the workspace is inside a directory that the trial would clone."""
    real_path = os.path.realpath(workspace.path)
    enclosing = [path_text(top) for top in dirs.values() if real_path.startswith(os.path.realpath(top) + os.sep)]
    if enclosing:
        raise FleetError(
            "The state directory is inside {0}".format(name_list(enclosing)),
            remedy="choose another one",
            reason="unsupported",
        )


def _memory_limit(params, workspace, production_memory):
    # type: (dict[str, t.Any], Workspace, int) -> int
    """Return the trial server's limit in bytes. Raises FleetError if the node has too little memory."""
    available, reserve = node_memory()
    if params["replace"] and not workspace.lock.is_free():  # the trial that is replaced gives its memory back
        available += resources.process_memory(workspace.server_pid())
    expected_use = 0 if params["force"] else production_memory
    return resources.memory_limit(params["memory_limit"] * resources.MIB, expected_use, available, reserve)


def _start(params, workspace):
    # type: (dict[str, t.Any], Workspace) -> None
    """Start a supervisor in the background, unless another call takes the lock first."""
    from .supervisor import Supervisor  # the calls that only check, follow or remove a trial do not compile it

    plan = _plan(params, workspace)
    make_dir(os.path.dirname(workspace.path))
    make_dir(workspace.path)
    if not workspace.lock.take({"run_id": params["run_id"]}):
        return
    workspace.remove_data()
    for stale in (workspace.status, workspace.result, workspace.log):
        remove_entry(stale)
    replace(workspace.lease, b"")
    detach(Supervisor(params, workspace, plan).run, workspace.log)
    workspace.lock.release()  # the supervisor has inherited it


def _follow(params, workspace):
    # type: (dict[str, t.Any], Workspace) -> dict[str, t.Any]
    """Return the trial's result or its progress. Remove a trial whose supervisor is gone, and raise FleetError."""
    result = follow(workspace, params["interval"])
    if result:
        return result

    def is_ours():
        # type: () -> bool
        """After a cancel there is no lock file, or that of the next trial. This call may have outlived its run."""
        return bool(workspace.lock.holder().get("run_id") == params["run_id"])

    wait_for_exit(workspace.server_pid() if is_ours() else None)
    if is_ours():  # again, because the next trial can begin during that wait
        workspace.remove()
    raise FleetError("The trial was interrupted on the node and has been removed", remedy="run again")
