# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ends the settings with which an upgrade keeps CouchDB's former formats (_couchdb/config/own_settings.py).

Their file only serves the rollback, so a cleanup empties it. It must not vanish under a running server: from 3.4, the
next deletion of any setting would crash the process that holds the configuration (config.erl, read_ini_file).
_couchdb/config/live_formats.py then ends the settings in that server.

Users' password hashes replicate. So the file stays while another member of the cluster runs, or can roll back to, a
version that cannot read the new ones. The controller decides that from each member's readers().
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os

from .. import _annotations as t  # noqa: F401
from .._errors import name_list
from .._host import files, run_state
from .._host.binding import Binding
from .._host.paths import os_path
from .._host.store import read_json
from .._packages import installed
from .._product_names import COUCHDB
from .._release import number
from .._runtime.layout import Layout
from . import container, leftovers
from .former_formats_terms import KIND, NAME, NEEDED

DEFAULT_ETC = "/opt/couchdb/etc"
OWN_LINES = (
    "write_xxhash_checksums = false",
    "upgrade_hash_on_auth = false",
    "pbkdf2_prf = sha",
    "iterations = 10",
)
EMPTIED_TEXT = b"; Emptied by dbfleet.upgrade. Delete this file only while CouchDB is stopped.\n"
EDITED = "it has settings of yours. Move them to another file in local.d, and run cleanup again"


def items(state_dir, needed_by):
    # type: (str, list[str]) -> list[leftovers.Item]
    """Return the files as items of a cleanup. needed_by: the other members that may need the former formats."""
    found = []
    for path in find(state_dir):
        item = leftovers.Item(KIND, path, parts=[])  # empty() ends it
        if needed_by:
            item.kept = NEEDED.format(name_list(needed_by))
        elif _is_edited(path):
            item.kept = EDITED
        found.append(item)
    return found


def empty(removable):
    # type: (list[leftovers.Item]) -> None
    """Remove the settings from the files among a cleanup's items."""
    for item in removable:
        if item.kind == KIND:
            owner = files.ownership(item.path)
            files.write_file(io.BytesIO(EMPTIED_TEXT), item.path, (owner["uid"], owner["gid"], owner["mode"]))


def _is_edited(path):
    # type: (str) -> bool
    with open(path, "rb") as source:
        lines = [line.strip() for line in source.read().decode("utf-8", "replace").splitlines()]
    settings = [line for line in lines if line and not line.startswith((";", "["))]
    return any(setting not in OWN_LINES for setting in settings)


def _is_emptied(path):
    # type: (str) -> bool
    with open(path, "rb") as source:
        return source.read() == EMPTIED_TEXT


def readers(state_dir, run):
    # type: (str, t.Callable[[list[str]], t.Any]) -> dict[str, t.Any]
    """Return the node's installed version of CouchDB, or "" if that is unknown, and those that it can roll back to."""
    backups = run_state.backups(os.path.join(state_dir, "backup"))
    sources = [name.split("-")[1] for name in backups if name.startswith(COUCHDB + "-")]
    version = container.state(state_dir, COUCHDB).version or installed.package(COUCHDB, run)["upstream"]
    return {"installed": number(version) if version else "", "rollbacks": sources}


def find(state_dir, root=""):
    # type: (str, str) -> list[str]
    """Return those of paths() that still have settings."""
    return [path for path in paths(state_dir, root) if not _is_emptied(path)]


def emptied(state_dir):
    # type: (str) -> list[str]
    return [path for path in paths(state_dir) if _is_emptied(path)]


def paths(state_dir, root=""):
    # type: (str, str) -> list[str]
    """Return the host's paths of the file. root prefixes the default directory in tests."""
    layout = Layout.of(Binding(state_dir, COUCHDB).read())
    candidates = read_json(os.path.join(state_dir, leftovers.RECORD)).get("former_formats", [])
    for subdirectory in ("default.d", "local.d"):
        candidates.append(layout.host_path(os.path.join(root + DEFAULT_ETC, subdirectory, NAME)))
        candidates += [os.path.join(etc, subdirectory, NAME) for etc in _backed_up_directories(state_dir)]
    real_paths = {os.path.realpath(os_path(path)) for path in candidates}
    return sorted(path for path in real_paths if os.path.isfile(path))


def _backed_up_directories(state_dir):
    # type: (str) -> list[str]
    """Return CouchDB's configuration directories. A backup has their files under the original paths."""
    directories = []
    for backup in leftovers.backups(state_dir):
        copies = os.path.join(backup, "files")
        for directory, _subdirectories, names in os.walk(copies):
            if "default.ini" in names:
                directories.append(directory[len(copies) :])
    return directories
