# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The check before a change: are the files intact, and does the running version serve them?"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.paths import list_dir, os_path, path_text
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage import field_index
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data import (
    integrity,
    job,
    memory,
    placement,
    serving,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.probes import ScreeningProbes
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm import shard as shards
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm.errors import Damaged

try:
    from typing import Any, Callable, Dict, List, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


class Check(job.Job):
    """Implements influxdb_data_check. Its baseline lets the verification recognize problems that predate the change."""

    def __init__(self, params):
        # type: (Dict[str, Any]) -> None
        super(Check, self).__init__(params)
        self._served = set()  # type: Set[Any]

    def begin(self):
        # type: () -> List[str]
        listed = self.listed_shards()
        paths = [path for path in map(path_text, shards.find(self.dirs["data"]).values()) if path in listed]
        self.state.update(unserved=[], conflicts={}, damage=self.metadata_disagreements())
        removed = job.persistent(lambda: integrity.removed_while_open(self.dirs))
        in_memory = job.persistent(lambda: memory.problems(self.api, self.dirs, paths))
        damaged = {path for path, _sentence in in_memory}
        damaged.update(path for path in paths if any(os.sep + path + os.sep in sentence for sentence in removed))
        self.state["baseline"] = {
            "level": self.params["level"],
            "expiry": {path: listed[path] for path in paths},
            "removed": removed,
            "files": {},
            "damaged": sorted(damaged),
            "unserved": {},
            "unserved_names": {},
        }
        self.state["damage"] += removed + sorted({sentence for _path, sentence in in_memory})
        # A start opens the series file of every directory, also those of _internal and of dropped databases.
        for database in [os.path.join(self.dirs["data"], name) for name in list_dir(self.dirs["data"])]:
            self.state["damage"] += self._damage(integrity.check_series_file, database) if os.path.isdir(database) else []
        return paths

    def _damage(self, check, path):
        # type: (Callable[[str], None], str) -> List[str]
        def look():
            # type: () -> List[str]
            try:
                check(path)
            except Damaged as error:
                return [error.sentence]
            return []

        return job.persistent(look, self.pause)

    def shard(self, path):
        # type: (str) -> None
        damage = self._damage(self._check_shard, path)
        self.state["damage"] += damage
        if damage and path not in self.state["baseline"]["damaged"]:
            self.state["baseline"]["damaged"].append(path)

    def _check_shard(self, path):
        # type: (str) -> None
        with shards.Shard(self.dirs, os_path(path)) as live:
            self.state["baseline"]["files"][path] = {source.name: integrity.examine(source, self.whole) for source in live.files}
            integrity.check_index(live.data_dir)
            if live.incomplete:
                raise live.incomplete[0]
            self._check_types(path, live)
            for name in shards.names(live.data_dir, ".tsm.bad"):
                self.state["unserved"].append("The server set {0} aside as corrupt".format(path_text(os.path.join(live.data_dir, name))))
            unserved = self.unserved(path, live) if self._may_be_unserved(path, live) else {}
        if unserved:
            self.state["baseline"]["unserved"][path] = {name: len(failures) for name, failures in unserved.items()}
            self.state["baseline"]["unserved_names"][path] = serving.pack_names(unserved)
            self.state["unserved"].append("Shard {0}, {1}".format(path, serving.describe(unserved[min(unserved)][0])))

    def _check_types(self, path, live):
        # type: (str, shards.Shard) -> None
        """Every start rebuilds the field index of an inmem shard. A shard that is closed already has nothing to lose."""

        def look():
            # type: () -> List[str]
            with shards.Shard(self.dirs, os_path(path)) as fresh:
                return integrity.type_conflicts(fresh)

        conflicts = job.persistent(look, self.pause) if integrity.type_conflicts(live) else []
        if not conflicts or path not in (memory.open_shards(self.api) or ()):
            return
        present = set(list_dir(live.data_dir))
        if "index" not in present or not present & {field_index.INDEX, field_index.LOG}:
            raise Damaged(live.data_dir, "a restart does not open it, because " + conflicts[0])
        self.state["conflicts"][path] = conflicts[0]

    def _may_be_unserved(self, path, live):
        # type: (str, shards.Shard) -> bool
        if self.params["level"] == "metadata":
            return False
        if self.params.get("query_all") or self.params["cluster"]:  # a data node may answer from another replica
            return True
        probes = ScreeningProbes(live, self._served)
        queries = self.queries(path).run(probes)
        if queries.failures or queries.limited:
            return True
        self._served |= probes.names
        return False

    def policy(self, path):
        # type: (str) -> None
        wrong = self.wrong_tags(path) if self.params["level"] != "metadata" else {}
        if wrong:
            self.state["baseline"]["unserved"][path] = dict.fromkeys(wrong, 1)
            self.state["unserved"].append("In {0}, {1}".format(path, wrong[min(wrong)]))

    def end(self):
        # type: () -> Dict[str, Any]
        result = {name: self.state[name] for name in ("damage", "unserved", "conflicts", "baseline")}
        result["not_compared"] = self.state["skipped"]
        return dict(result, snapshot=placement.plan(self.dirs, self.backup_dir))
