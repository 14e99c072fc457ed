# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The backup directory of a downgrade, which stands for an upgrade that this collection did not make.

It has what a rollback needs of a verified upgrade that replaced no file, so the swap, its resumption and the
verification are those of any rollback. MARKER tells it from a real backup, which a rollback would use unasked.
The directory appears atomically, so a killed run never leaves it without the marker.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ansible.module_utils.common.text.converters import to_bytes

from .. import _annotations as t  # noqa: F401
from .copies import retire_attempt
from .files import remove_entry
from .store import make_dir, read_json, replace, write_json

MARKER = "downgrade.json"


def version_of(backup_dir):
    # type: (str) -> str
    """Return the version that a backup directory's downgrade installs, or "" if it is that of an upgrade."""
    return str(read_json(os.path.join(backup_dir, MARKER)).get("version", ""))


def begin(state_dir, downgrade):
    # type: (str, dict[str, t.Any]) -> None
    """Create the directory, and retire an earlier one of the same versions. downgrade: that option of node_record."""
    directory = os.path.join(state_dir, "backup", downgrade["id"])
    partial = directory + ".partial"
    remove_entry(partial)
    make_dir(os.path.join(partial, "swap"))
    records = {
        MARKER: {"version": downgrade["version"]},
        "proved.json": {"level": "metadata", "differences": [], "sentence": "installed from outside"},
        # _swap/backup.py describes these three.
        "swap/before.json": _before(downgrade),
        "swap/served": {"served": True},
        "swap/started": {"started": True},
    }  # type: dict[str, t.Any]
    for name, record in records.items():
        write_json(os.path.join(partial, name), record, durable=True)
    for name, text in downgrade["notes"].items():
        path = os.path.join(partial, name)
        make_dir(os.path.dirname(path))
        replace(path, to_bytes(text), durable=True)
    retire_attempt(directory, downgrade["attempt"])
    os.rename(partial, directory)


def _before(downgrade):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    return {
        "taken": 0,  # no running process is from before the upgrade
        "package": downgrade["package"],
        "server": {"service": downgrade["service"]},
        "put_back": "if_needed",
        "tracks_edits": True,
        "files": [],
        "beside": [],
        "service": [],
        "keep": [],
    }
