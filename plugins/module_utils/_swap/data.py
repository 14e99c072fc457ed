# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Interfaces for product-specific data changes and snapshots during a swap's downtime."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401


class DataChange(object):
    """A data change between the old version's stop and the new version's start. This base class does nothing.

    Every method must be safe to repeat after a kill. note reports a message to the user.
    """

    step = "data"
    """The step's name; a rollback prefixes it with undo_."""
    is_reversible = False
    """Whether the new version still reads the data after undo()."""
    edits_in_place = False
    """Whether undo() edits the current files, and so must follow the snapshot. Other changes put earlier files back."""
    renames_package = False
    """Whether the new package has another name than the old one."""

    def refuse(self):
        # type: () -> None
        """Raise FleetError if perform() cannot succeed. Called before any change."""

    def refuse_undo(self):
        # type: () -> None
        """Raise FleetError if undo() cannot succeed. Called before any change."""

    def refuse_stale(self):
        # type: () -> None
        """Raise FleetError if the data changed since preparation. Called before the installation and after the stop."""

    def before_install(self):
        # type: () -> None
        """Prepare for the installation, after which a reboot would start the new version."""

    def before_stop(self):
        # type: () -> None
        """Do as much of perform() as is possible while the old version serves."""

    def discard_preparations(self):
        # type: () -> None
        """Remove what before_install() and before_stop() made, in a rollback whose old version has never stopped."""

    def is_unfinished(self):
        # type: () -> bool
        """Return whether the change began and is not known to be complete."""
        return False

    def needs_undo(self):
        # type: () -> bool
        """Return whether a rollback has anything to undo."""
        return False

    def needs_copy(self):
        # type: () -> bool
        """Return whether the old version cannot read the data, so that the backup must be restored."""
        return False

    def has_later_changes(self):
        # type: () -> bool
        """Return whether a rollback would undo changes that clients have made since perform()."""
        return False

    def replaced_data(self):
        # type: () -> bool
        """Return whether undo() has replaced all data with the old version's, so that no new files are left."""
        return False

    def perform(self, note):
        # type: (t.Callable[[str], None]) -> bool
        """Make the change; return whether there was anything to do."""
        raise NotImplementedError

    def undo(self, note):
        # type: (t.Callable[[str], None]) -> bool
        """Undo the change, before the backup is restored; return whether there was anything to do."""
        raise NotImplementedError


class Snapshots(object):
    """A product's snapshots of its data, one before each start of the service. This base class takes none."""

    def prepare(self):
        # type: () -> None
        """Do as much as possible while the service still runs. May be called several times."""

    def take(self):
        # type: () -> None
        """Complete the snapshot. The service is stopped."""

    def begin_rollback(self, note):
        # type: (t.Callable[[str], None]) -> None
        """From now on, report failures with note instead of raising them."""

    def seal(self):
        # type: () -> None
        """Flush the snapshots to disk, and discard an unfinished one."""


NO_SNAPSHOTS = Snapshots()
