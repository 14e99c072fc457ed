# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The states of a restore, an undo and a member's rebuild, and the conditions that several files derive from them.

Three things on the node hold the state (record.py):

    done         the record's list of the states that were reached, in their order. Each is added after its work
    the marker   the file restore-unfinished.json. While it exists, the other playbooks refuse the node
    failure      the record's field that is set while the node returns to what it had

The values below are stored, and released versions have written them, so none may change. _host/undo_points.py,
_host/run_state.py and _backup/damage.py read some of them too.

Forward (restore.py). A caller of node_restore can ask for the states with a star.

    (no record)   no restore was made, or the last one has returned or was abandoned
    (done = [])   the backup is being copied to the node, or the record is being discarded
  * prepared      the backup is checked and on the node. The server has not been touched
    begun         the server is described in the field "former", for a return. The marker is written next
  * stopped       the service cannot start, even after a reboot
    saved         the current configuration is copied. From here on, the node's files change
    set_aside     the current data is moved aside, or copied there if it cannot be renamed
    cleared       what was left of it is out of the data directories
    filled        the backup's data is in place
    installed     the backup's package is installed
  * replaced      the backup's configuration is in place, and all files have their owners
    starting      recorded before the start. From here on, the server may have acknowledged writes
  * started       the backup's version has responded. Only the history and the removal of the copies remain
    (finished)    started, and the marker is removed

An undo (undo.py) has the same states, with the server from before the restore as its backup.

Return, after a failure of a single node or when an undo is abandoned. These states follow the last forward one, each
only under its condition. Before "saved" there is nothing to put back, and none is recorded. Only until then can a
restore be abandoned, which is such a return without the field "failure".

    unfilled      in an undo between "cleared" and "filled": the partial copies are removed
    kept          after "starting", or in an undo after "cleared": the data in place is moved or copied aside
    emptied       after "set_aside": the data directories are empty again
    put_back      the data that the node had is in place
    returned      so are its package and configuration. Then its server is started, and the marker and the record go

A rebuild (rebuild.py) never returns. Its call for "started" records only "starting": the member runs empty, in
maintenance mode, and closed to clients. Three more states follow. They are not in "done", and each run repeats them.

  * joined        it has its peers' administrators and other login settings. The record has the field "taken"
  * indexed       the wait for its views has ended. The record has the field "unbuilt"
  * rebuilt       the controller has seen it catch up, and has released it. Only this records "started", and finishes

Where a repeated run continues:

    no record, done = []    it copies the backup
    prepared                it uses the copies if they are still whole, and begins
    begun, but no marker    at "prepared", because the server may have changed since
    begun to installed      it stops the service again, and goes on after the last state
    replaced, starting      it starts the server
    started                 it finishes
    finished                it begins a new restore only if the data is gone again, or by a decision (serving.py).
                            An undo is never repeated
    failure and marker      it ends the return, and then begins a new restore

A restore or rebuild gets a new record instead if another backup is chosen, if its copies are no longer whole before
"saved", if restored files have gone after "replaced", or if the option "again" is set after "starting". A record that
is made while the marker exists has the field "follows_unfinished". It cannot return: it began on the remains of another.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

try:
    from typing import TYPE_CHECKING, Any, Dict  # noqa: F401 (read by type comments)

    if TYPE_CHECKING:  # record.py imports this file
        from .record import Record  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

# Forward
PREPARED = "prepared"
BEGUN = "begun"
STOPPED = "stopped"
SAVED = "saved"
SET_ASIDE = "set_aside"
CLEARED = "cleared"
FILLED = "filled"
INSTALLED = "installed"
REPLACED = "replaced"
STARTING = "starting"
STARTED = "started"

# Return
UNFILLED = "unfilled"
KEPT = "kept"
EMPTIED = "emptied"
PUT_BACK = "put_back"
RETURNED = "returned"

# Rebuild
JOINED = "joined"
INDEXED = "indexed"
REBUILT = "rebuilt"
REBUILD_STATES = (JOINED, INDEXED, REBUILT)


def is_under_way(record):
    # type: (Record) -> bool
    """Return whether this record has begun and not ended. The marker alone may be that of an earlier record."""
    return record.has(BEGUN) and record.is_unfinished()


def is_resumed(record, backup):
    # type: (Record, Dict[str, Any]) -> bool
    """Return whether a run with this backup continues an unfinished one."""
    return record.is_unfinished() and record.is_about(backup)


def may_have_replaced_files(record):
    # type: (Record) -> bool
    """Return whether this restore, or the unfinished one that it follows, may have changed the node's files."""
    return record.has(SAVED) or bool(record["follows_unfinished"])


def awaits_start(record):
    # type: (Record) -> bool
    """Return whether all files were put in place, and no start has been recorded as successful."""
    return record.has(REPLACED) and not record.has(STARTED)


def has_joined(record):
    # type: (Record) -> bool
    """Return whether a rebuilt member has taken its peers' settings. The list of those that differed may be empty."""
    return "taken" in record.fields


def is_finished(record):
    # type: (Record) -> bool
    """Return whether the server was started, and nothing remains to be done."""
    return record.has(STARTED) and not record.is_unfinished()


def is_returning(record):
    # type: (Record) -> bool
    """Return whether the node has begun to return to what it had, and has not got there."""
    return record.is_unfinished() and bool(record.fields.get("failure"))


def reported_state(record):
    # type: (Record) -> str
    """Return the state that node_restore reports for an unfinished restore, or "" if it is not prepared."""
    # Never STARTED: until the marker is removed, a started node still needs the call for that state.
    for state in (REPLACED, STOPPED, PREPARED):
        if record.has(state):
            return state
    return ""
