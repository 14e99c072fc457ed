# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts the units again that systemd has stopped together with a service.

systemctl restart does that by itself, but a stop and a later start do not. The names are kept in a file below /run,
because another process may start the service, as after a kill.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from . import files, links, procfs
from .command import Result  # noqa: F401
from .unit_files import words

STOPPED_WITH_IT = "RequiredBy,RequisiteOf,BoundBy,ConsistsOf"
"""The properties of a unit that name those to which a stop propagates."""


class Dependents(object):
    """The dependent units of one service. path: the file for their names."""

    def __init__(self, unit, path, run):
        # type: (str, str, t.Callable[..., Result]) -> None
        self._unit = unit
        self._path = path
        self._run = run

    def remember(self):
        # type: () -> None
        """Add the dependent units that are active now, including indirect ones, to those that start() starts."""
        active = [unit for unit in self._all() if self._is_active(unit)]
        if not active:
            return
        names = sorted(set(active + self.remembered()))
        links.make_dirs(os.path.dirname(self._path), 0o755)
        with links.create(self._path, 0o644) as stream:
            stream.write("\n".join(names).encode("ascii"))

    def start(self):
        # type: () -> None
        """Start the remembered units without waiting for them, unless that would also start the service."""
        names = self.remembered()
        if names and self._is_active(self._unit):
            self._run(["systemctl", "start", "--no-block", "--"] + names)
            files.remove_file(self._path)

    def remembered(self):
        # type: () -> list[str]
        """Return the units that start() will start."""
        return procfs.read_text(self._path).split()

    def _is_active(self, unit):
        # type: (str) -> bool
        return self._run(["systemctl", "is-active", "--", unit]).rc == 0

    def _all(self):
        # type: () -> set[str]
        found = set()  # type: set[str]
        pending = [self._unit]
        while pending:
            shown = self._run(["systemctl", "show", "--property", STOPPED_WITH_IT, "--", pending.pop()]).out
            for line in shown.splitlines():
                _property, _equals, value = line.partition("=")
                new = set(words(value)) - found - {self._unit}
                found.update(new)
                pending.extend(new)
        return found
