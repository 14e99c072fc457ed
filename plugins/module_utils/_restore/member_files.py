# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the configuration of a CouchDB member that is rebuilt, in its backup or on the node."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._couchdb.api.api import api_version
from .._couchdb.config import erlang, ini
from .._couchdb.node import erlang_cookie
from .._errors import FleetError
from .._host.paths import os_path
from .._host.procfs import flag_value
from .drill.couchdb_hold import ini_files
from .outlook.server_files import BackupFiles, ServerFiles  # noqa: F401 (BackupFiles is read by type comments)

try:
    from typing import Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def placed(backup_files):
    # type: (BackupFiles) -> ServerFiles
    """Return the node's files once those of a backup are in place, whether or not the server runs."""
    files = ServerFiles(backup_files.manifest, [])
    files.variables = backup_files.variables
    files.arguments = backup_files.arguments
    return files


def settings(files):
    # type: (ServerFiles) -> Dict[Tuple[str, str], str]
    return ini.effective([files.text(path) for path in ini_files(files)], api_version(files.manifest))


def editable(files):
    # type: (ServerFiles) -> List[str]
    """Return the ini files that a rebuild may edit. Raises FleetError if there is none."""
    existing = [path for path in ini_files(files) if os.path.isfile(files.located(path))]
    paths = [path for path in existing if os.path.basename(path) != "default.ini" and files.layout.is_mounted(path)]
    if not paths:
        raise FleetError(
            "The member has no ini file of its own on the host, so it could not start in maintenance mode",
            remedy="rebuild it by hand, as docs/couchdb_rebuild.md says",
            reason="config",
        )
    return paths


def try_cookie(files, peers):
    # type: (BackupFiles, List[str]) -> Dict[str, Optional[bool]]
    """Return whether each peer accepts the backup's Erlang cookie. None: that could not be tried."""
    cookie = _cookie(files)
    if not cookie:
        return dict.fromkeys(peers)
    epmd_port = int(files.variables.get("ERL_EPMD_PORT") or erlang_cookie.EPMD_PORT)
    return {peer: erlang_cookie.is_accepted(cookie, peer, epmd_port) for peer in peers}


def _cookie(files):
    # type: (BackupFiles) -> str
    etc = files.layout.server_path(os_path(files.manifest["server"]["etc_dir"]))
    vm_args = files.layout.host_path(files.variables.get("COUCHDB_ARGS_FILE") or os.path.join(etc, "vm.args"))
    arguments = files.arguments + erlang.next_arguments(files.text(vm_args), files.variables)
    given = flag_value(arguments, "setcookie") or files.variables.get("COUCHDB_ERLANG_COOKIE")
    if given:
        return given
    for path in files.manifest["configuration"] + files.manifest["supporting"]:
        if os.path.basename(path) == ".erlang.cookie":
            return files.text(os_path(path)).strip()
    return ""
