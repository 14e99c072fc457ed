# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of the Flux tasks that replace continuous queries in a conversion.

The controller writes BACKUP_DIR/tasks.json with the backup, so that a resumed run needs no trial. It has format and:

    tasks        the verified translations: name, flux, wait (the seconds by which each run is later than the query's),
                 stored (a query for the task's output without a range), and query (the name in messages), database and
                 text of the continuous query. Sources come first.
    stopped      query, text and reason of each continuous query that gets no task
    done_until   by query, the last of its missed runs that was backfilled
    is_finished  the tasks were created, and are never created again
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import path_text
from ..._host.store import read_json, write_json

NAME = "tasks.json"
FORMAT = 1
UNFORESEEN = "it was created or changed during the run"
"""The reason of a stopped query about which the operator has not been asked."""
RANGE = u"range(start: START, stop: STOP)"
"""Stands for the time range in the query for a task's output."""


class Replacements(object):
    """A conversion by release 0.7.0 or earlier has no record, and so no tasks."""

    def __init__(self, backup_dir):
        # type: (str) -> None
        self.path = os.path.join(backup_dir, NAME)
        self._record = read_json(self.path)
        if self._record.get("format", FORMAT) != FORMAT:
            raise FleetError("{0} has an unknown format".format(path_text(self.path)), remedy="update the collection")
        self.tasks = self._record.get("tasks", [])  # type: list[dict[str, t.Any]]
        self.stopped = self._record.get("stopped", [])  # type: list[dict[str, str]]
        self.done_until = self._record.get("done_until", {})  # type: dict[str, int]
        self.is_finished = bool(self._record.get("is_finished"))

    def is_pending(self):
        # type: () -> bool
        """Return whether tasks are still to be created. Raises FleetError if the record is damaged."""
        if not self._record and os.path.exists(self.path):
            remedy = "roll back and convert again; or create the tasks yourself, and remove the file"
            raise FleetError("{0} cannot be read".format(path_text(self.path)), remedy=remedy)
        return bool(self._record) and not self.is_finished

    def save(self):
        # type: () -> None
        self._record.update(
            tasks=self.tasks, stopped=self.stopped, done_until=self.done_until, is_finished=self.is_finished
        )
        write_json(self.path, self._record, durable=True)
