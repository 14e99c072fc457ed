# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds and reads the configuration of a CouchDB, in its backup or on the node."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._couchdb.api.api import api_version
from ..._couchdb.config import erlang, ini
from ..._couchdb.node import erlang_cookie
from ..._errors import FleetError
from ..._host.paths import list_dir, os_path
from ..._host.procfs import flag_value
from ..records import Outlook  # noqa: F401
from ..server_files import BackupFiles, ServerFiles  # noqa: F401


def _etc(files):
    # type: (ServerFiles) -> str
    return files.layout.server_path(os_path(files.manifest["server"]["etc_dir"]))


def _arguments(files):
    # type: (ServerFiles) -> list[str]
    """Return the arguments of the Erlang machine, as bin/couchdb passes them."""
    vm_args = files.layout.host_path(files.variables.get("COUCHDB_ARGS_FILE") or os.path.join(_etc(files), "vm.args"))
    return files.arguments + ["--"] + erlang.next_arguments(files.text(vm_args), files.variables)


def ini_files(files):
    # type: (ServerFiles) -> list[str]
    """Return the ini files that the server reads, in the order of their precedence."""
    paths = []
    for source in erlang.ini_sources(_arguments(files)) or files.variables.get("COUCHDB_INI_FILES", "").split():
        path = files.layout.host_path(os.path.join(os.path.dirname(_etc(files)), source))
        if os.path.isdir(files.located(path)):
            names = sorted(name for name in list_dir(files.located(path)) if name.endswith(".ini"))
            paths += [os.path.join(path, name) for name in names]
        else:
            paths.append(path)
    return paths or _usual_ini_files(files)


def _usual_ini_files(files):
    # type: (ServerFiles) -> list[str]
    """Leave out those that only a container has, because they do not outlast it."""
    etc = _etc(files)
    names = []
    for kind in ("default", "local"):
        names.append(kind + ".ini")
        directory = files.layout.host_path(os.path.join(etc, kind + ".d"))
        entries = set(list_dir(files.located(directory)))
        for mount in files.layout.mounts:
            if os.path.dirname(mount["target"]) == os.path.join(etc, kind + ".d"):
                entries.add(os.path.basename(mount["target"]))
        names += [os.path.join(kind + ".d", entry) for entry in sorted(entries) if entry.endswith(".ini")]
    paths = [files.layout.host_path(os.path.join(etc, name)) for name in names]
    paths = [path for path in paths if files.layout.is_mounted(path)]
    return paths + [path for path in files.listed((".ini",)) if path not in paths]  # which -couch_ini has named


def settings(files):
    # type: (ServerFiles) -> dict[tuple[str, str], str]
    return ini.effective([files.text(path) for path in ini_files(files)], api_version(files.manifest))


def editable(files):
    # type: (ServerFiles) -> list[str]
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
    # type: (BackupFiles, list[str]) -> Outlook
    """Return whether each peer accepts the backup's Erlang cookie. None: that could not be tried."""
    cookie = _cookie(files)
    if not cookie:
        return {"cookie": dict.fromkeys(peers)}
    epmd_port = int(files.variables.get("ERL_EPMD_PORT") or erlang_cookie.EPMD_PORT)
    return {"cookie": {peer: erlang_cookie.is_accepted(cookie, peer, epmd_port) for peer in peers}}


def _cookie(files):
    # type: (BackupFiles) -> str
    given = flag_value(_arguments(files), "setcookie") or files.variables.get("COUCHDB_ERLANG_COOKIE")
    if given:
        return given
    for path in files.manifest["configuration"] + files.manifest["supporting"]:
        if os.path.basename(path) == ".erlang.cookie":
            return files.text(os_path(path)).strip()
    return ""
