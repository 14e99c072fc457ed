# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps an InfluxDB from sending, by the least invasive means that its installation allows.

                            with a place for variables   without one
    subscriptions of 1.x    [subscriber] enabled         disarmed
    tasks of 2.x            no-tasks                     disarmed
    scrapers, replications  disarmed                     disarmed
    usage reporting         reporting-disabled           the same, in the configuration file

variables.py has the places, and disarming.py changes the metadata. A task with an unfinished run is always disarmed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ..._couchdb.backup.trial_server import can_isolate
from ..._errors import FleetError, name_list
from ..._influxdb.api.metadata import version_tuple
from ..._influxdb.v2 import settings, store
from ..._version_rules.influxdb import RECOVERY_COMMAND, SUBSCRIBER_SWITCH
from ..outlook import influxdb_state, temporary_server
from ..outlook.influxdb_state import TRUE, variable_of_1x
from . import disarming, senders
from .editing import rewrite
from .variables import MARK_VARIABLE

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)

    from ..outlook.server_files import ServerFiles  # noqa: F401
    from ..record import Record  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

NO_REPORTING = "reporting-disabled"
NO_TASKS = "no-tasks"
COMMENT = "# " + senders.MARK
WITHOUT_HTTP = re.compile("sql|mqtt|kafka|socket|bigtable|iox")
"""Finds the Flux packages whose connections no HTTP proxy gets."""
_REPORTING_LINE = re.compile(r"""(?mi)^(?=[ \t]*["']?reporting-disabled["']?[ \t]*[=:])""")


class InfluxDBHold(object):
    """place: a result of variables.place_for()."""

    def __init__(self, files, place):
        # type: (ServerFiles, Any) -> None
        self._files = files
        self._place = place
        self._is_v2 = "bolt" in files.data
        self._version = version_tuple(files.manifest["version"])
        self._config = influxdb_state.config_of_2x(files) if self._is_v2 else influxdb_state.config_of_1x(files)
        self._senders = senders.read(files)

    # As the files are

    def is_marked(self):
        # type: () -> bool
        """Return whether a drill has left its hold here."""
        if self._files.variables.get(MARK_VARIABLE) or COMMENT in self._files.text(self._config):
            return True
        return any(sender.is_disarmed for sender in self._senders)

    def named(self):
        # type: () -> List[str]
        """Describe what would reach others."""
        return [sender.describe() for sender in self._active() if sender.reaches_others]

    def gaps(self):
        # type: () -> List[str]
        """Name all that is not held."""
        names = [sender.name for sender in self._active()]
        if not self._is_on("", NO_REPORTING):
            names.append("usage reporting")
        return names

    def _is_on(self, section, key, default=""):
        # type: (str, str, str) -> bool
        if self._is_v2:
            return influxdb_state.setting_of_2x(self._files, key).lower() in TRUE
        configured = influxdb_state.Settings1x(self._files.text(self._config), self._files.variables)
        return configured.get(section, key, default).lower() in TRUE

    def _active(self):
        # type: () -> List[senders.Sender]
        if self._is_v2:
            is_switched_off = self._is_on("", NO_TASKS)
        else:
            is_switched_off = not self._is_on("subscriber", "enabled", default="true")
        return self._beyond_switch(is_switched_off)

    def _beyond_switch(self, is_switched_off):
        # type: (bool) -> List[senders.Sender]
        """Return the senders that work, given the state of the setting for subscriptions or tasks."""
        armed = [sender for sender in self._senders if not sender.is_disarmed]
        if not is_switched_off:
            return armed
        return [sender for sender in armed if not self._obeys_switch(sender)]

    def _obeys_switch(self, sender):
        # type: (senders.Sender) -> bool
        if sender.kind == senders.SUBSCRIPTION:
            return SUBSCRIBER_SWITCH.applies_to(self._version)
        return sender.kind == senders.TASK and sender.unfinished_imports is None

    # The plan

    def _has_flag(self, key):
        # type: (str) -> bool
        """Return whether the command line has a setting, which no variable overrides then."""
        return self._is_v2 and settings.variable(key) in settings.complete({}, self._files.arguments, os.sep)

    def _variables(self):
        # type: () -> Dict[str, str]
        variables = {MARK_VARIABLE: "true", self._reporting_variable(): "true"}
        if self._is_v2:
            variables[settings.variable(NO_TASKS)] = "true"
        else:
            variables[variable_of_1x("subscriber", "enabled")] = "false"
            variables[variable_of_1x("", "reporting-enabled")] = "false"  # the setting of Debian's builds
        return variables

    def _reporting_variable(self):
        # type: () -> str
        if self._is_v2:
            return settings.variable(NO_REPORTING)
        return variable_of_1x("", NO_REPORTING)

    def _to_disarm(self):
        # type: () -> List[senders.Sender]
        if self._place and not self._has_flag(NO_TASKS):
            return self._beyond_switch(is_switched_off=True)
        return self._active()

    def _needs_edit(self):
        # type: () -> bool
        return not self._place and not self._is_on("", NO_REPORTING)

    def require_possible(self):
        # type: () -> None
        """Raise FleetError if apply() could not hold everything."""
        if not self._is_on("", NO_REPORTING) and not self._can_stop_reporting():
            problem = "Usage reporting is on, and a drill has no place to turn it off for this server"
            remedy = "give the original {0}=true and no flag to the contrary, and take a new backup"
            raise FleetError(problem, remedy=remedy.format(self._reporting_variable()))
        due = self._to_disarm()
        if not due or not self._is_v2:
            return
        subjects = name_list([sender.name for sender in due])
        bolt = store.Store(self._files.located(self._files.data["bolt"]))
        if not RECOVERY_COMMAND.applies_to(self._version) or not influxdb_state.token_owner(bolt):
            problem = "Holding the {0} takes influxd recovery, which needs InfluxDB 2.1 and an active user"
            raise FleetError(problem.format(subjects), remedy="restore without a drill, on a host behind a firewall")
        for sender in due:
            if WITHOUT_HTTP.search(" ".join(sender.unfinished_imports or ())) and not can_isolate():
                problem = "The backup has caught a run of the {0}, and this host cannot create a network to confine it"
                raise FleetError(problem.format(sender.name), remedy="choose another backup or another host")

    def _can_stop_reporting(self):
        # type: () -> bool
        if self._has_flag(NO_REPORTING):
            return False
        if self._place:
            return True
        if self._files.variables.get(self._reporting_variable()) or not self._files.is_replaced(self._config):
            return False
        return not re.search(r"(?m)^\s*\{", self._files.text(self._config))  # JSON has no comments for the mark

    # The change

    def is_applied(self):
        # type: () -> bool
        if self._place and not self._place.has(self._variables()):
            return False
        return not self._to_disarm() and not self._needs_edit()

    def apply(self, record):
        # type: (Record) -> None
        """Hold a stopped server. This can be repeated."""
        due = self._to_disarm()
        if due:
            disarming.disarm(self._files.data, due, temporary_server.launcher_for(self._files, record.workspace))
        if self._needs_edit():
            rewrite(self._config, self._without_reporting())
        if self._place:
            self._place.give(self._variables(), record)

    def _without_reporting(self):
        # type: () -> str
        text = _REPORTING_LINE.sub("# ", self._files.text(self._config))
        if self._is_v2 and self._config.lower().endswith((".yaml", ".yml")):
            return "{0}\n{1}\n{2}: true\n".format(text, COMMENT, NO_REPORTING)
        return "{0}\n{1} = true\n{2}".format(COMMENT, NO_REPORTING, text)  # before the first table
