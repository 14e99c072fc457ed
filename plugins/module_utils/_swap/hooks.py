# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Points at which a product extends the swap's own steps."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401


class Hooks(object):
    """A product's hooks. This base class does nothing.

    Every hook is idempotent and returns whether it changed the node. note() adds a line to the report.
    """

    def needs_sigint(self):
        # type: () -> bool
        """Return whether to stop the running server with SIGINT. This may wait for the server's work."""
        return False

    def has_unsaved_state(self):
        # type: () -> bool
        """Return whether it would do harm now to end the server's shutdown with SIGTERM."""
        return True

    def before_sigint(self):
        # type: () -> None
        """Let the server finish work that a clean stop would cancel. It still serves its clients."""

    def configure_service(self, note):
        # type: (t.Callable[[str], None]) -> bool
        """Prepare the service definition for the new version. Runs before and after the installation."""
        return False

    def restore_service(self, restarts):
        # type: (bool) -> bool
        """Prepare the service definition for the old version. restarts: the original process no longer serves."""
        return False

    def downgrade_data(self, note):
        # type: (t.Callable[[str], None]) -> bool
        """Make data that the new version has opened readable for the old one. The service is stopped."""
        return False

    def before_stop(self, journal):
        # type: (t.Any) -> bool
        """Take a last look at a running service, just before it stops."""
        return False
