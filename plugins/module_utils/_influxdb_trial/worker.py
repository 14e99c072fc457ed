# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a trial: check production's files, take a snapshot, start the new version on a clone of it, and verify that server."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError, name_list
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.paths import path_text
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import replace, write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import Probe
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data import job, snapshot
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.check import Check
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.mirror import Mirror
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.verify import Verification
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_trial.server import Server
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import staging

try:
    from typing import Any, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PROCESS_NAME = "trial-influxd"
"""Monitoring and init scripts must not take the trial server for the service."""
CRASH_SECONDS = 1
"""How long a server that has stopped responding may take to exit."""


class Worker(object):
    """Reports through the workspace's status file, which ends with a comparison or a problem."""

    def __init__(self, params, workspace, limit):
        # type: (Dict[str, Any], Any, int) -> None
        self._params = dict(params, backup_dir=path_text(workspace.storage), cluster=False, resume=None)  # type: Dict[str, Any]
        self._workspace = workspace
        self._limit = limit
        self._dirs = snapshot.directories(params)
        self._status = {}  # type: Dict[str, Any]

    def run(self):
        # type: () -> None
        job.lower_io_priority()
        try:
            self._workspace.create_storage(self._dirs["data"])
            server = Server(self._params, os.path.join(self._workspace.storage, "server"), self._limit)
            program = self._unpack()
            self._check()
            self._clone(server.dirs)
            server.start(program)
            self._report(phase="start-up", pid=server.process.pid)
            self._report(**server.wait())
            self._verify(server)
        except FleetError as error:
            self._report(problem=str(error))
        except EnvironmentError as error:
            self._report(problem="The trial could not be set up: {0}.".format(error))

    def _report(self, **facts):
        # type: (**Any) -> None
        self._status.update(facts)
        write_json(self._workspace.status, self._status)

    def _complete(self, phase, work):
        # type: (str, job.Job) -> Dict[str, Any]
        self._report(phase=phase)
        result = work.run()
        while "resume" in result:
            self._report(progress=result["progress"])
            result = work.run()
        self._report(progress={})
        return result

    def _unpack(self):
        # type: () -> str
        if not self._params["package"]:
            return self._params["program"]
        staging.unpack(self._params["package"], self._workspace.package, self._params["program"])
        packaged = self._workspace.package + self._params["program"]
        if not os.path.isfile(packaged):
            raise FleetError("The package does not contain {0}".format(self._params["program"]))
        program = os.path.join(os.path.dirname(packaged), PROCESS_NAME)
        os.rename(packaged, program)
        return program

    def _check(self):
        # type: () -> None
        checked = self._complete("data check", Check(self._params))
        if checked["damage"] and not self._params["accept_damage"]:
            raise FleetError("Production's files are damaged: " + name_list(checked["damage"], 3), remedy="repair them before any restart")
        write_json(os.path.join(self._workspace.storage, snapshot.CHECKED), checked["baseline"])

    def _clone(self, dirs):
        # type: (Dict[str, str]) -> None
        """The trial server has no clients, so the record of their activity is complete and empty."""
        self._report(phase="snapshot")
        builder = snapshot.Builder(self._dirs, self._workspace.storage)
        builder.prepare()
        builder.check_new_files()
        builder.prepare()
        taken = builder.finish(snapshot.UPGRADE, live=True)
        replace(os.path.join(taken.activity, "complete"), b"")
        for part in snapshot.PARTS:
            Mirror(taken.dirs[part], dirs[part]).sync()

    def _verify(self, server):
        # type: (Server) -> None
        params = dict(self._params, url=self._status["url"], **{part + "_dir": path_text(path) for part, path in server.dirs.items()})
        self._report(version=Probe(params["url"] + "/ping", certificate=params["certificate"]).ask(self._params["timeout"]).version)
        try:
            comparison = self._complete("verification", Verification(params))["comparison"]
        except FleetError:
            server.ensure_running(CRASH_SECONDS)
            raise
        server.ensure_running(0)
        self._report(comparison=comparison)
