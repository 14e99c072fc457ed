# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps an InfluxDB from sending, by the least invasive means that its installation allows.

                            with a place for variables   without one
    subscriptions of 1.x    [subscriber] enabled         disarmed
    tasks of 2.x            no-tasks                     disarmed
    scrapers, replications  disarmed                     disarmed
    usage reporting         reporting-disabled           the same, in the configuration file

A sender is disarmed through the API of a temporary server, and stays visible with a mark from senders.py. A file is
replaced only if its copy has the changes and the same logins. A task with an unfinished run is always disarmed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from .... import _annotations as t  # noqa: F401
from ...._errors import FleetError, name_list
from ...record import Record  # noqa: F401
from ...server_files import (
    ServerFiles,  # noqa: F401
    rewrite,
)
from ...variables import (
    MARK,
    MARK_VARIABLE,
    VariablePlace,  # noqa: F401
)
from ..product import Hold
from .senders import Sender  # noqa: F401

NO_REPORTING = "reporting-disabled"
COMMENT = "# " + MARK
_REPORTING_LINE = re.compile(r"""(?mi)^(?=[ \t]*["']?reporting-disabled["']?[ \t]*[=:])""")


class InfluxDBHold(Hold):
    """The hold of each version sets these attributes, and has the methods that raise NotImplementedError."""

    config = ""
    is_switched_off = False
    """Whether the setting for subscriptions or tasks holds them."""
    is_reporting = False
    reporting_variable = ""
    can_switch = True
    can_set_reporting = True
    """With can_switch: whether variables have an effect. They do not override the command line."""

    def __init__(self, files, place):
        # type: (ServerFiles, t.Optional[VariablePlace]) -> None
        self.files = files
        self._place = place
        self.senders = []  # type: list[Sender]
        self.switches = {}  # type: dict[str, str]
        """The variables of the hold, apart from its mark and that for usage reporting."""

    def obeys_switch(self, sender):
        # type: (Sender) -> bool
        raise NotImplementedError

    def disarm(self, due, workspace):
        # type: (list[Sender], str) -> None
        raise NotImplementedError

    def is_marked(self):
        # type: () -> bool
        if self.files.variables.get(MARK_VARIABLE) or COMMENT in self.files.text(self.config):
            return True
        return any(sender.is_disarmed for sender in self.senders)

    def named(self):
        # type: () -> list[str]
        return [sender.describe() for sender in self._working(self.is_switched_off) if sender.reaches_others]

    def gaps(self):
        # type: () -> list[str]
        names = [sender.name for sender in self._working(self.is_switched_off)]
        if self.is_reporting:
            names.append("usage reporting")
        return names

    def _working(self, is_switched_off):
        # type: (bool) -> list[Sender]
        armed = [sender for sender in self.senders if not sender.is_disarmed]
        if not is_switched_off:
            return armed
        return [sender for sender in armed if not self.obeys_switch(sender)]

    def to_disarm(self):
        # type: () -> list[Sender]
        will_be_switched_off = bool(self._place) and self.can_switch
        return self._working(self.is_switched_off or will_be_switched_off)

    def _variables(self):
        # type: () -> dict[str, str]
        return dict(self.switches, **{MARK_VARIABLE: "true", self.reporting_variable: "true"})

    def require_possible(self):
        # type: () -> None
        if self.is_reporting and not (self.can_set_reporting and (self._place or self._can_edit())):
            problem = "Usage reporting is on, and a drill has no place to turn it off for this server"
            remedy = "give the original {0}=true and no flag to the contrary, and take a new backup"
            raise FleetError(problem, remedy=remedy.format(self.reporting_variable))

    def _can_edit(self):
        # type: () -> bool
        if self.files.variables.get(self.reporting_variable) or not self.files.is_replaced(self.config):
            return False
        return not re.search(r"(?m)^\s*\{", self.files.text(self.config))  # JSON has no comments for the mark

    def is_applied(self):
        # type: () -> bool
        if self._place:
            return self._place.has(self._variables()) and not self.to_disarm()
        return not self.gaps()

    def apply(self, record):
        # type: (Record) -> None
        if self.to_disarm():
            self.disarm(self.to_disarm(), record.workspace)
        if self._place:
            self._place.give(self._variables(), record)
        elif self.is_reporting:
            rewrite(self.config, self._without_reporting())

    def _without_reporting(self):
        # type: () -> str
        text = _REPORTING_LINE.sub("# ", self.files.text(self.config))
        if self.config.lower().endswith((".yaml", ".yml")):
            return "{0}\n{1}\n{2}: true\n".format(text, COMMENT, NO_REPORTING)
        return "{0}\n{1} = true\n{2}".format(COMMENT, NO_REPORTING, text)  # before the first table


def require_disarmed(due, found, has_same_logins):
    # type: (list[Sender], list[Sender], bool) -> None
    """Check the copy of a temporary server. found: its senders."""
    disarmed = {sender.name for sender in found if sender.is_disarmed}
    missing = {sender.name for sender in due} - disarmed
    if missing:
        raise FleetError("The temporary server has not stored the change of the " + name_list(sorted(missing)))
    if not has_same_logins:
        raise FleetError("The temporary server has changed the logins")
