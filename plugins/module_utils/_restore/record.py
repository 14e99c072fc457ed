# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The progress of the latest restore: restore.json in the state directory, whose fields records.py declares.

A state counts only once it is on disk. So that a full disk cannot prevent that, a ballast file is removed when needed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._backup.without_data import REBUILD
from .._errors import FleetError, is_full
from .._host import files, latest, run_state
from .._host.duplicates import remove_if_empty
from .._host.paths import path_text
from .._host.store import read_json, replace, write_json
from .._product_names import LABELS
from .._swap.places import RESTORE_SUFFIX, Place, with_further
from .records import Backup, HandedDown, Installation, Stored, Unfinished  # noqa: F401
from .states import BEGUN, REPLACED, STARTED

BALLAST_BYTES = 1 << 20


class Record(object):
    """base: the BASE of the configuration, as in _swap/places.py. workspace: has its copy, the package and the entries."""

    def __init__(self, state_dir):
        # type: (str) -> None
        self.state_dir = state_dir
        self.base = os.path.join(state_dir, "configuration")
        self.workspace = self.base + RESTORE_SUFFIX
        self._latest = latest.restore(state_dir, "")
        self._marker = os.path.join(state_dir, run_state.UNFINISHED_RESTORE)
        self._ballast = os.path.join(self.workspace, "ballast")
        self.fields = self._read()

    def select(self, product):
        # type: (str) -> None
        """Switch to a product's record, if the host's latest restore is a finished one of another product."""
        owner = latest.restored_product(self.fields)
        is_foreign = owner not in ("", product)
        if is_foreign and self.is_unfinished():
            problem = "The restore of {0} on this host is unfinished".format(LABELS[owner])
            remedy = "finish it first, with -e fleet_product={0} and without fleet_backup_name".format(owner)
            raise FleetError(problem, remedy=remedy, reason="unfinished")
        if is_foreign and not self.has(STARTED):  # its copies must be discarded like any others
            return
        self._latest = latest.restore(self.state_dir, product)
        self.fields = self._read()

    def _read(self):
        # type: () -> Stored
        stored = self._latest.read()  # type: t.Any
        return stored

    def backup(self):
        # type: () -> Backup
        """Return the record's backup. Once that is prepared, nothing needs its storage."""
        fields = self.fields
        backup = {"name": fields["name"], "directory": fields["directory"], "path": fields["path"]}  # type: Backup
        backup.update(
            {"manifest": fields["manifest"], "backups": fields["backups"], "incomplete": fields["incomplete"]}
        )
        return backup

    def places(self):
        # type: () -> list[Place]
        return [Place(**fields) for fields in self.fields.get("places", ())]

    def bases(self):
        # type: () -> list[str]
        return [place.base for place in self.places()] + [self.base]

    def aside(self):
        # type: () -> list[str]
        """Return the directories that have former files now."""
        paths = []  # type: list[str]
        for destination in self.fields["destinations"]:
            paths += with_further(destination)
        configuration = self.base + self.fields["suffix"]
        if configuration in paths and not any(names for _top, _directories, names in os.walk(configuration)):
            paths.remove(configuration)  # the machine had none
        return [path_text(path) for path in paths]

    def started_process(self):
        # type: () -> list[int]
        """Return what Host.process() returned after the start. The stored list has the version before it."""
        return self.fields["process"][1:]

    def is_about(self, backup):
        # type: (Backup) -> bool
        """Return whether the record is of a backup, and uses it in the same way: for a rebuild, or for a restore."""
        if not self.fields or (REBUILD in self.fields["manifest"]) != (REBUILD in backup["manifest"]):
            return False
        return bool(self.fields["manifest"]["sha256"] == backup["manifest"]["sha256"])

    def has(self, state):
        # type: (str) -> bool
        """Return whether a state was reached, even if later ones were too."""
        return state in self.fields.get("done", ())

    def save(self, fields):
        # type: (Stored) -> None
        updated = self.fields.copy()
        updated.update(fields)
        try:
            self._latest.write(dict(updated), durable=True)
        except EnvironmentError as error:
            if not is_full(error):
                raise
            files.remove_file(self._ballast)
            self._latest.write(dict(updated), durable=True)
        self.fields = updated
        files.sync_path(self.state_dir)

    def add(self, state):
        # type: (str) -> None
        self.save({"done": self.fields["done"] + [state]})

    def note(self, text):
        # type: (str) -> None
        """Add a message for the user."""
        if text not in self.fields["notes"]:
            self.save({"notes": self.fields["notes"] + [text]})

    def is_unfinished(self):
        # type: () -> bool
        return os.path.exists(self._marker)

    def is_under_way(self):
        # type: () -> bool
        """Return whether this record has begun and not ended. The marker alone may be that of an earlier record."""
        return self.has(BEGUN) and self.is_unfinished()

    def is_resumed_by(self, backup):
        # type: (Backup) -> bool
        return self.is_unfinished() and self.is_about(backup)

    def awaits_start(self):
        # type: () -> bool
        return self.has(REPLACED) and not self.has(STARTED)

    def is_finished(self):
        # type: () -> bool
        return self.has(STARTED) and not self.is_unfinished()

    def is_returning(self):
        # type: () -> bool
        return self.is_unfinished() and bool(self.fields.get("failure"))

    def mark_unfinished(self):
        # type: () -> None
        """Make the other playbooks refuse the node."""
        replace(self._ballast, os.urandom(BALLAST_BYTES))
        former = self.fields["former"]
        overwritten = {}  # type: Installation
        if "enabled" in former:  # a container has neither
            overwritten = {"enabled": former["enabled"], "answers": former["answers"]}
        marker = {
            "name": self.fields["name"],
            "directory": self.fields["directory"],
            "host": self.fields["manifest"]["host"],
        }  # type: Unfinished
        marker["handed_down"] = {"former": overwritten, "destinations": self.fields["destinations"]}
        if REBUILD in self.fields["manifest"]:
            marker["rebuild"] = True
        write_json(self._marker, dict(marker), durable=True)
        files.sync_path(self.state_dir)

    def handed_down(self):
        # type: () -> HandedDown
        """Return what only an unfinished restore knows of the node before it. This outlasts discard()."""
        nothing = {"former": {}, "destinations": []}  # type: HandedDown
        return read_json(self._marker).get("handed_down", nothing)

    def mark_finished(self):
        # type: () -> None
        files.remove_file(self._marker)

    def discard_copies(self):
        # type: () -> None
        """Remove what was copied from the backup and is not in place."""
        self.discard_staged_data()
        files.remove_entry(self.workspace)

    def discard_staged_data(self):
        # type: () -> None
        for place in self.places():
            files.remove_entry(place.base + RESTORE_SUFFIX)
        for directory in self.fields.get("in_the_way", ()):
            remove_if_empty(directory)

    def discard(self):
        # type: () -> None
        """Forget the restore. What it has moved aside stays."""
        if self.fields:
            self.save({"done": []})
        self.discard_copies()
        self._latest.remove()
        self.fields = {}
