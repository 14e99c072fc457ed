# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a product has to do to its data while its service is down: handed to the swap, which knows no product."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

try:
    from typing import Callable  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


class DataChange(object):
    """One change of the data, made between the stop of the old release and the start of the new one. This one changes nothing.

    Each method may be called again after a kill at any moment, and goes by what it finds on the disk. note: tells the user a sentence.
    """

    step = "data"
    """Its name among the steps of the swap; on the way back with undo_ before it."""

    def refuse(self):
        # type: () -> None
        """Raise FleetError for what is bound to fail. Nothing is changed yet."""

    def refuse_undo(self):
        # type: () -> None
        """Raise FleetError if undo is bound to fail. Nothing is changed yet."""

    def refuse_stale(self):
        # type: () -> None
        """Raise FleetError if the data has changed since this was prepared. Asked before the installation, and once more after the stop."""

    def is_unfinished(self):
        # type: () -> bool
        """Was it begun, and is not known to be whole?"""
        return False

    def is_to_be_undone(self):
        # type: () -> bool
        """Is there anything that the way back has to undo?"""
        return False

    def needs_copy(self):
        # type: () -> bool
        """Is the data in a form that the old release does not know, so that the copy of the kept paths has to be put back?"""
        return False

    def replaced_data(self):
        # type: () -> bool
        """Whether undo has replaced all data with that of the old version, so that the new version's files are gone."""
        return False

    def perform(self, note):
        # type: (Callable[[str], None]) -> bool
        """Make the change; whether there was anything to do."""
        raise NotImplementedError

    def undo(self, note):
        # type: (Callable[[str], None]) -> bool
        """Undo it, before the copy of the kept paths is put back; whether there was anything to do."""
        raise NotImplementedError


class Snapshots(object):
    """A product's snapshots of its data, one before each start of the service. This base class takes none."""

    def prepare(self):
        # type: () -> None
        """Do as much as possible while the service still runs. May be called several times."""

    def take(self):
        # type: () -> None
        """Complete the snapshot. The service is stopped and about to start."""

    def begin_rollback(self, note):
        # type: (Callable[[str], None]) -> None
        """From now on, report failures with note instead of raising them."""

    def seal(self):
        # type: () -> None
        """Flush the snapshots to disk, and discard an unfinished one."""


NO_SNAPSHOTS = Snapshots()
