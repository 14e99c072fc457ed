# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The part of the check (check.py) that needs no request, for a server that is down or refuses the login.

The shards are those of the metadata's file. Not seen are a missing WAL segment, and what the server fails to serve.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..._evidence import Remark, sentences_of, subjects_of
from ..._host.paths import os_path, path_text
from ..formats import integrity
from ..formats import shard as shards
from ..formats.outline import Outline
from . import catalog, memory, rounds
from .check import Check
from .task import Task  # noqa: F401


class FileCheck(Check):
    """Implements influxdb_data_check with files_only."""

    def connect(self):
        # type: () -> t.Any
        return None

    def subject(self):
        # type: () -> list[t.Any]
        return ["files", self.state["since"]]  # no later run continues this one

    def shards(self):
        # type: () -> list[str]
        items = catalog.Catalog(self.dirs).items
        stored = [path_text(path) for path in shards.find(self.dirs["data"])]
        return [path for path in stored if "Shard " + path in items]

    def _check_shard(self, task, result, truncations):
        # type: (Task, dict[str, t.Any], set[str]) -> None
        """Read a shard. A WAL that ends inside an entry is no damage here, because a kill leaves it so."""
        self._examine_files(task)
        with Outline(self.dirs, os_path(task.path)) as outline:
            outline.count_series()
        integrity.check_index(self.live_directory(task.path))

    def policy(self, task):
        # type: (Task) -> dict[str, t.Any]
        return {}

    def end(self):
        # type: () -> dict[str, t.Any]
        damage = rounds.persistent(lambda: integrity.removed_while_open(self.dirs))
        for problem in rounds.persistent(lambda: memory.short_files(self.dirs, self.planned_shards())):
            damage.append(Remark(problem.sentence, (problem.subject,)))
        damage += self._damaged_series_files()
        for path in sorted(self.results("damage")):
            damage += self.remarks("damage", path)
        return {"damage": sentences_of(damage), "damage_subjects": subjects_of(damage)}
