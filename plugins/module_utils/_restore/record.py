# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The progress of the latest restore: restore.json in the state directory.

    name, directory, path, manifest   the backup. Once it is prepared, nothing needs its storage
    places, works_inside              see survey.py
    in_the_way                        each lost+found that the server would take for a database
    done                              the states that were reached, in their order (states.py)
    follows_unfinished                it began on the remains of another restore, so there is nothing to return to
    mounts                            the mount points that hold the data
    former                            the server before the stop (Host.observe)
    suffix, failed_suffix             of what is moved aside; and of the restored data, in a return
    saved, kept, placed               the saved configuration, the part that stays, and the part from the backup
    kept_certificates, kept_links     the certificates and links that stay as they are
    destinations                      where former files go, also those of the restores that it follows
    landmarks                         the top entries of the data at the start
    identity                          what tells the restored data from a new server's (identity.py)
    former_state, restored_state      the retention and the logins before and after (outlook/outlook.py)
    keeps_expired                     a call has asked to keep expired data, which holds for a resumed restore too
    is_drill                          likewise, a call has asked to hold what the server would send
    taken, differing                  in a rebuild, the settings that came from the peers, and others that differ
    unbuilt                           in a rebuild, the design documents that are not known to be built
    failure                           the error because of which the node returns to what it had
    notes, aside, stopped_at, downtime, process   the result, and the restored server

A state counts only once it is on disk. So that a full disk cannot prevent that, a ballast file is removed when needed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._backup.job import is_full
from .._backup.without_data import REBUILD
from .._errors import FleetError
from .._host import files, latest, run_state
from .._host.duplicates import remove_if_empty
from .._host.store import read_json, replace, write_json
from .._product_names import LABELS
from .._swap.places import RESTORE_SUFFIX, Place
from .states import STARTED

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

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
        self.fields = self._latest.read()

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
        self.fields = self._latest.read()

    def __getitem__(self, key):
        # type: (str) -> Any
        return self.fields[key]

    def places(self):
        # type: () -> List[Place]
        return [Place(**fields) for fields in self.fields.get("places", ())]

    def bases(self):
        # type: () -> List[str]
        return [place.base for place in self.places()] + [self.base]

    def is_about(self, backup):
        # type: (Dict[str, Any]) -> bool
        """Return whether the record is of a backup, and uses it in the same way: for a rebuild, or for a restore."""
        if not self.fields or (REBUILD in self["manifest"]) != (REBUILD in backup["manifest"]):
            return False
        return bool(self["manifest"]["sha256"] == backup["manifest"]["sha256"])

    def has(self, state):
        # type: (str) -> bool
        """Return whether a state was reached, even if later ones were too."""
        return state in self.fields.get("done", ())

    def save(self, **fields):
        # type: (Any) -> None
        updated = dict(self.fields, **fields)
        try:
            self._latest.write(updated, durable=True)
        except EnvironmentError as error:
            if not is_full(error):
                raise
            files.remove_file(self._ballast)
            self._latest.write(updated, durable=True)
        self.fields = updated
        files.sync_path(self.state_dir)

    def add(self, state, **fields):
        # type: (str, Any) -> None
        self.save(done=self["done"] + [state], **fields)

    def note(self, text):
        # type: (str) -> None
        """Add a message for the user."""
        if text not in self["notes"]:
            self.save(notes=self["notes"] + [text])

    def is_unfinished(self):
        # type: () -> bool
        return os.path.exists(self._marker)

    def mark_unfinished(self):
        # type: () -> None
        """Make the other playbooks refuse the node."""
        replace(self._ballast, os.urandom(BALLAST_BYTES))
        former = {key: value for key, value in self["former"].items() if key in ("enabled", "answers")}
        handed_down = {"former": former, "destinations": self["destinations"]}
        marker = {"name": self["name"], "directory": self["directory"], "handed_down": handed_down}
        marker["host"] = self["manifest"]["host"]
        if REBUILD in self["manifest"]:
            marker[REBUILD] = True
        write_json(self._marker, marker, durable=True)
        files.sync_path(self.state_dir)

    def handed_down(self):
        # type: () -> Dict[str, Any]
        """Return what only an unfinished restore knows of the node before it. This outlasts discard()."""
        return read_json(self._marker).get("handed_down") or {"former": {}, "destinations": []}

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
            self.save(done=[])
        self.discard_copies()
        self._latest.remove()
        self.fields = {}
