# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives a server further environment variables, which override its configuration file and its own variables.

A unit gets a drop-in. A container that nothing else defines is created with them. An init script, a Compose file and a
unit that creates a container have no such place: their owner's next command would start the server without them.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._host import files
from .._host.procfs import read_text
from . import listing
from .record import Record  # noqa: F401
from .server_files import rewrite

MARK = "dbfleet-drill"
MARK_VARIABLE = "DBFLEET_DRILL"
DROP_IN = """# This server is a drill copy, and sends nothing to others. See docs/drill.md of dbfleet.upgrade.
[Service]
EnvironmentFile={0}
"""


class VariablePlace(object):
    def pending(self):
        # type: () -> dict[str, str]
        """Return the variables of the next start that no file of the service has."""
        return {}

    def has(self, variables):
        # type: (dict[str, str]) -> bool
        pending = self.pending()
        return all(pending.get(name) == value for name, value in variables.items())

    def give(self, variables, record):
        # type: (dict[str, str], Record) -> None
        raise NotImplementedError


class OfUnit(VariablePlace):
    """directory: that of the unit's drop-ins. Only an environment file overrides the unit's other ones, if it is the last."""

    def __init__(self, directory):
        # type: (str) -> None
        self._directory = directory
        self._drop_in = os.path.join(directory, "zz-" + MARK + ".conf")
        self._environment = os.path.join(directory, "zz-" + MARK + ".env")

    def _texts(self, variables):
        # type: (dict[str, str]) -> list[t.Any]
        assignments = "".join("{0}={1}\n".format(*variable) for variable in sorted(variables.items()))
        return [(self._environment, assignments), (self._drop_in, DROP_IN.format(self._environment.replace("%", "%%")))]

    def has(self, variables):
        # type: (dict[str, str]) -> bool
        return all(read_text(path) == text for path, text in self._texts(variables))

    def give(self, variables, record):
        # type: (dict[str, str], Record) -> None
        # As saved paths, they get their former state back in a return after a failure, and in an undo.
        saved = record.fields["saved"]
        unsaved = [path for path in (self._drop_in, self._environment) if not listing.is_covered(path, saved)]
        record.save({"saved": saved + unsaved})
        for path, text in self._texts(variables):
            rewrite(path, text)

    def tidy(self):
        # type: () -> None
        """Remove the environment file of a drill whose drop-in a restore has removed."""
        if os.path.exists(self._environment) and not os.path.exists(self._drop_in):
            files.remove_file(self._environment)
