# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The names of a swap's steps. They are stored in swap.json and returned by node_swap, so their values must stay."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# Before the swap detaches.
INSPECT = "look"
VALIDATE = "verify"

# In both directions.
INSTALL = "install"
RESTORE_SERVICE = "service"
RELOAD = "reload"
STOP = "stop"
START = "start"
WAIT_READY = "ready"
CHECK_STABLE = "stay"
CHANGE_DATA = "data"
"""Marks the place of the product's data changes in an order. Each is recorded under its own name."""

# In an upgrade.
REFUSE_STALE = "fresh"
BACK_UP_FILES = "keep_files"
PREPARE_SNAPSHOT = "snapshot"
PLACE_FILES = "place_files"
BEGIN_KEEP_COPY = "copy_ahead"
FINISH_KEEP_COPY = "copy_keep"

# In a rollback.
REMOVE_SUCCESSOR = "remove"
RESTORE_FILES = "files"
RESTORE_KEEP_COPY = "keep"
MOVE_NEW_FILES_ASIDE = "left"

# In the reversal of a failed rollback.
RETURN_FILES = "return_files"

# In a restart.
TAKE_SNAPSHOT = "take_snapshot"

UNDO = "undo_"
"""The prefix of every step of a rollback."""
REDO = "redo_"
"""The prefix of every step that reverses a failed rollback."""

READ_ONLY = (INSPECT, VALIDATE, REFUSE_STALE)
"""Steps that change nothing."""
