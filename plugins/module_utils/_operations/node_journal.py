# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Appends an entry to a node's journal, and flushes it to disk. Each entry is a heartbeat for the node's lock.

started opens a phase, and fails if another run has taken the lock. ok, failed and skipped close it. note records
anything else. Check mode writes nothing.

former  the previous phase, which the same call records as successful
locked  this run has locked the node, so nothing is written unless it still holds the lock
once    do nothing if the journal ends with this event, as when a call is repeated after a lost connection
write   false only displays the line and updates the timeline, on the controller
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from .. import _annotations as t  # noqa: F401
from .._host import journal, lock
from .._packages.lock import of_host

SPEC = {"argument_spec": journal.ARGUMENTS}  # type: dict[str, t.Any]


def write(options, now, check_mode):
    # type: (dict[str, t.Any], float, bool) -> dict[str, t.Any]
    """Append a phase's entry to the journal, after the entry that closes the former phase if there is one."""
    if check_mode or not options["write"]:
        return {"changed": options["write"]}

    state_dir = options["state_dir"]
    run_id = options["run_id"]
    is_phase_start = options["state"] == "started"
    current_entry = journal.entry(run_id, options["phase"], options["state"], options["detail"], options["data"], now)
    is_repeated = options.get("once") and _is_last(state_dir, current_entry)
    # The phase's work may have begun. It must be followed, and may itself hold the package manager's lock.
    if is_repeated and is_phase_start:
        return {"changed": False, "entry": current_entry}
    if is_phase_start or options["locked"]:
        lock.require_held(state_dir, run_id, must_exist=options["locked"])
    if is_repeated:
        return {"changed": False, "entry": current_entry}

    entries = []
    former = options["former"]
    if former:
        entries.append(journal.entry(run_id, former["phase"], "ok", former["detail"], {}, now))
    entries.append(current_entry)

    lock.private_dir(state_dir)
    for entry in entries:
        journal.append(os.path.join(state_dir, journal.NAME), entry)

    result = {}  # type: dict[str, t.Any]
    if is_phase_start:
        holder = of_host().holder()
        if holder:
            result["package_lock"] = holder
    return dict(result, changed=True, entry=current_entry)


def _is_last(state_dir, entry):
    # type: (str, dict[str, t.Any]) -> bool
    """Return whether the journal ends with the same event."""
    entries = journal.read_journal(os.path.join(state_dir, journal.NAME))
    if not entries:
        return False
    return all(entries[-1].get(key) == entry[key] for key in ("run_id", "phase", "event", "status"))


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return write(params, time.time(), check_mode)
