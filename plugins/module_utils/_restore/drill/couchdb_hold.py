# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps a CouchDB from replicating, by settings in its last ini file.

max_jobs = 0 starts no job. But the replicator still logs in to the source of a filtered job, and fetches the filter to
compute the job's id (couch_replicator_ids.erl). So it is also told to wait for years before it reads any _replicator
database (couch_replicator_clustering.erl; since 3.4, couch_replicator_doc_processor.erl).

The jobs are in the vendor's data files, so only the manifest's record shows them.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._couchdb.api.api import api_version
from ..._couchdb.config import erlang, ini
from ..._errors import FleetError
from ..._host.paths import list_dir, os_path
from ..._version_rules.couchdb import SCHEDULER
from ..outlook import couchdb_state
from .editing import rewrite

try:
    from typing import List  # noqa: F401 (read by type comments)

    from ..outlook.server_files import ServerFiles  # noqa: F401
    from ..record import Record  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

TEN_YEARS = str(10 * 365 * 86400)
MARK = ("dbfleet", "drill")
SETTINGS = {
    ("replicator", "max_jobs"): "0",
    ("replicator", "cluster_start_period"): TEN_YEARS,
    ("replicator", "cluster_quiet_period"): TEN_YEARS,
    MARK: "true",
}


class CouchDBHold(object):
    """Has the methods of InfluxDBHold."""

    def __init__(self, files):
        # type: (ServerFiles) -> None
        self._files = files
        self._version = api_version({"version": files.manifest["version"]})
        paths = ini_files(files)
        self._settings = ini.effective([files.text(path) for path in paths], self._version)
        self._editable = [path for path in paths if files.is_replaced(path)]

    def is_marked(self):
        # type: () -> bool
        return MARK in self._settings

    def named(self):
        # type: () -> List[str]
        return []

    def gaps(self):
        # type: () -> List[str]
        if self._has_nothing_to_hold():
            return []
        return [ini.label(name) for name, value in sorted(SETTINGS.items()) if self._settings.get(name) != value]

    def _has_nothing_to_hold(self):
        # type: () -> bool
        """Return whether a server whose settings cannot be changed is known to have no job."""
        known = self._files.manifest["server"].get("replications")
        if self._editable or not known:
            return False
        return not (known["job_count"] or known.get("internal_count") or known["own_ids"])

    def require_possible(self):
        # type: () -> None
        if not SCHEDULER.applies_to(self._version):
            problem = "CouchDB before 2.1 has no setting that holds its replications"
            raise FleetError(problem, remedy="restore without a drill, on a host behind a firewall")
        if not self._editable and self.gaps():
            problem = "The backup has no mounted ini file, in which a drill could hold the replications"
            raise FleetError(problem, remedy="mount the original's etc/local.d, and take a new backup")

    def is_applied(self):
        # type: () -> bool
        return not self.gaps()

    def apply(self, record):
        # type: (Record) -> None
        path = self._editable[-1]
        before = self._files.text(path)
        text = before
        for name, value in sorted(SETTINGS.items()):
            text = ini.put(text, name, value)
        ini.require_same(path, before, text, SETTINGS)
        rewrite(path, text)


def ini_files(files):
    # type: (ServerFiles) -> List[str]
    """Return the ini files that the server reads, in the order of their precedence."""
    etc = files.layout.server_path(os_path(files.manifest["server"]["etc_dir"]))
    paths = []
    for source in _ini_sources(files, etc):
        path = files.layout.host_path(os.path.join(os.path.dirname(etc), source))
        if os.path.isdir(files.located(path)):
            paths += [
                os.path.join(path, name) for name in sorted(list_dir(files.located(path))) if name.endswith(".ini")
            ]
        else:
            paths.append(path)
    return paths or couchdb_state.ini_files(files)


def _ini_sources(files, etc):
    # type: (ServerFiles, str) -> List[str]
    """Return the files and directories that replace the usual ones, as bin/couchdb passes them."""
    vm_args = files.layout.host_path(files.variables.get("COUCHDB_ARGS_FILE") or os.path.join(etc, "vm.args"))
    arguments = files.arguments + ["--"] + erlang.next_arguments(files.text(vm_args), files.variables)
    return erlang.ini_sources(arguments) or files.variables.get("COUCHDB_INI_FILES", "").split()
