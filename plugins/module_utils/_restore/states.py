# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The states of a restore, an undo and a rebuild, and their transitions.

Three things on the node hold the state (record.py):

    done         the record's list of the states that were reached, in their order. Each is added after its steps
    the marker   the file restore-unfinished.json. While it exists, the other playbooks refuse the node
    failure      the record's field that is set while the node returns to what it had

Released versions have stored these values, so none may change. _host/undo_points.py, _host/run_state.py and
_backup/damage.py read some of them too.

A repeated run continues after the last state, except in these cases:

    begun, but no marker    it continues at "prepared", because the server may have changed since
    started, and no marker  it starts over only if the data is gone again, or by a decision (serving.py)
    failure and marker      it ends the return, and then starts over

A restore or rebuild also starts over if another backup is chosen, if its copies are no longer whole before "saved", if
restored files have gone after "replaced", or if the option "again" is set after "starting".
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

PREPARED = "prepared"  # the backup is checked and on the node. The server has not been touched
BEGUN = "begun"  # the server is described for a return. The marker is written next
STOPPED = "stopped"  # the service cannot start, even after a reboot
SAVED = "saved"  # the current configuration is copied. From here on, the node's files change
SET_ASIDE = "set_aside"  # the current data is moved aside, or copied there if it cannot be renamed
CLEARED = "cleared"  # what was left of it is out of the data directories
FILLED = "filled"  # the backup's data is in place
INSTALLED = "installed"  # the backup's package is installed
REPLACED = "replaced"  # the backup's configuration is in place, and all files have their owners
STARTING = "starting"  # from here on, the server may have acknowledged writes
STARTED = "started"  # it has responded. Only the history and the removal of the copies remain
FORWARD = (PREPARED, BEGUN, STOPPED, SAVED, SET_ASIDE, CLEARED, FILLED, INSTALLED, REPLACED, STARTING, STARTED)
"""Every procedure stores these states, in this order."""
REPEATED_UNTIL = {STOPPED: REPLACED}
"""The steps of these states run in each process until a later one. Someone may have started the server meanwhile."""

# A rebuild passes these between "starting" and "started". They are not stored, so each run repeats them.
RUNNING = "running"  # the member runs empty, in maintenance mode. A call for "started" ends here
JOINED = "joined"  # it has its peers' administrators and other login settings
INDEXED = "indexed"  # the wait for its views has ended
REBUILT = "rebuilt"  # the controller has seen it catch up, and has released it

# The rollback. Before "saved", there is nothing to put back. After "returned", the marker and the record go.
UNFILLED = "unfilled"  # the partial copies of an undo are removed
KEPT = "kept"  # the data in place, which may be more than a copy, is moved or copied aside
EMPTIED = "emptied"  # the data directories are empty again
PUT_BACK = "put_back"  # the data that the node had is in place
RETURNED = "returned"  # so are its package and configuration
_BACK = {
    SAVED: PUT_BACK,
    SET_ASIDE: EMPTIED,
    STARTING: KEPT,
    STARTED: KEPT,
    UNFILLED: KEPT,
    KEPT: EMPTIED,
    EMPTIED: PUT_BACK,
    PUT_BACK: RETURNED,
}
BACK_FROM_RESTORE = {CLEARED: EMPTIED, FILLED: EMPTIED, INSTALLED: EMPTIED, REPLACED: EMPTIED}
"""The state that follows each in a rollback. Until the start, the data in place is only a copy of the backup."""
BACK_FROM_RESTORE.update(_BACK)
BACK_FROM_UNDO = {CLEARED: UNFILLED, FILLED: KEPT, INSTALLED: KEPT, REPLACED: KEPT}
"""Likewise. The data that an undo places has no other copy."""
BACK_FROM_UNDO.update(_BACK)
