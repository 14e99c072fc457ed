# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The verification after a start: the server holds what the snapshots hold, and serves it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import time

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError, name_list, problem_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.paths import os_path, path_text
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import read_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage.series_file import is_compacted
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.timestamps import BILLION, parse_time
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data import (
    catalog,
    integrity,
    job,
    serving,
    snapshot,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.activity import Period
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.comparison import Comparison, count_values
from ansible_collections.dbfleet.upgrade.plugins.module_utils._text import plural
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm.errors import Damaged
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm.shard import Shard, names
from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import RESTORED

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MAX_DIFFERENCES = 50
FORMER_CAP = 100
"""Baselines without unserved_names have only the number of failures in each measurement, and stopped counting here."""


class Verification(job.Job):
    """Implements influxdb_data_verify. The counts in its result are those of the oldest snapshot."""

    def __init__(self, params):
        # type: (Dict[str, Any]) -> None
        self.checked = read_json(os.path.join(os_path(params["backup_dir"]), snapshot.CHECKED))
        # The level of the baseline holds, so that a later run with a lower one cannot clear a failed comparison.
        super(Verification, self).__init__(dict(params, level=self.checked.get("level", params["level"])))
        self.snapshots = snapshot.unverified(self.backup_dir)
        self.periods = [Period(one) for one in self.snapshots]
        self.is_rollback = os.path.exists(os.path.join(self.backup_dir, snapshot.UPGRADE_VERDICT))
        is_restored = any(one.manifest["purpose"] == snapshot.RESTORE for one in self.snapshots)
        later = read_json(os.path.join(self.backup_dir, snapshot.CHECKED_ROLLBACK)) if self.is_rollback and not is_restored else {}
        self.baselines = [self.checked, later]

    def begin(self):
        # type: () -> List[str]
        self.state.update(differences={}, counts={}, shards=[])
        if self.snapshots:
            paths = {path for one in self.snapshots for path in one.manifest["shards"] if os.path.basename(path).isdigit()}
        else:
            paths = set(self.checked.get("files", ()))
        if self.params["level"] != "metadata":
            self.state["shards"] = sorted(path for path in paths if not integrity.is_internal(path))
        listed = self.listed_shards()
        return [path for path in self.state["shards"] if path in listed]

    def shard(self, path):
        # type: (str) -> None
        """A difference counts if the last round still finds one: the evidence of a client's change can lag behind the change."""
        for attempt in range(job.ROUNDS):
            time.sleep(self.pause if attempt else 0)
            try:
                with Shard(self.dirs, os_path(path)) as live:
                    problems = self._compare(path, live)
                    if not problems:
                        problems = self._check_serving(path, live)
                        break
            except Damaged as error:
                problems = [self._damage(path, error)]
        if problems:
            self.state["differences"][path] = ["Shard {0}: {1}".format(path, problem) for problem in problems]
            self.pause = job.PAUSE if len(self.state["differences"]) < 10 else 0.0

    def _damage(self, path, error):
        # type: (str, Damaged) -> str
        directory = os.path.join(self.dirs["data"], os_path(path))
        rejected = [path_text(os.path.join(directory, name)) for name in names(directory, ".tsm.bad")]
        return error.sentence + ("; the server set {0} aside".format(name_list(rejected)) if rejected else "")

    def _compare(self, path, live):
        # type: (str, Shard) -> List[str]
        if not self.periods:
            self.state["counts"][path] = {"values": count_values(live, {}) if self.whole else 0}
        for position, period in enumerate(self.periods):
            if period.snapshot.files(path):
                comparison = Comparison(self.periods[position:], os_path(path), live, self.whole)
                problems = comparison.run()
                if position == 0:
                    self.state["counts"][path] = comparison.counts
                if problems and (comparison.counts["missing"] or not self._was_repaired(path, period.snapshot, live)):
                    return problems
        return []

    def _was_repaired(self, path, later, live):
        # type: (str, snapshot.Snapshot, Shard) -> bool
        """Return whether a file of the first snapshot that a later one lacks is back. Its values rightly replace those of the later one."""
        return any(source.name in self.snapshots[0].files(path) and source.name not in later.files(path) for source in live.files)

    def _check_serving(self, path, live):
        # type: (str, Shard) -> List[str]
        worse = self.unserved(path, live)
        for baseline in self.baselines:
            if "unserved_names" in baseline:
                worse = serving.newly_unserved(worse, baseline["unserved_names"].get(path, ""))
            else:
                counts = baseline.get("unserved", {}).get(path, {})
                worse = {name: found for name, found in worse.items() if counts.get(name, 0) < min(len(found), FORMER_CAP)}
        if not worse:
            return []
        first = serving.describe(worse[min(worse)][0])
        return ["stored data of {0} is not served, first in {1}".format(plural(len(worse), "measurement"), first)]

    def policy(self, path):
        # type: (str) -> None
        before = {name for baseline in self.baselines for name in baseline.get("unserved", {}).get(path, {})}
        examples = [example for name, example in sorted(self.wrong_tags(path).items()) if name not in before]
        self.state["differences"][path] = ["The index of {0} is wrong: {1}".format(path, example) for example in examples]

    def end(self):
        # type: () -> Dict[str, Any]
        has_baseline = bool(self.checked or self.is_rollback)
        if not self.snapshots and not has_baseline:
            return {"comparison": {}, "needs_fingerprint": True}
        has_metadata = self.uses_meta_db() and all(catalog.exists(one.dirs["meta"]) for one in self.snapshots)
        record = {"level": self.params["level"], "method": "snapshot", "notes": [], "before": {}, "after": {}}  # type: Dict[str, Any]
        record.update(differences=self.metadata_disagreements(), skipped=self.state["skipped"])
        record["snapshot"] = self.snapshots[-1].number if self.snapshots else 0
        if self.snapshots and self.snapshots[0].manifest["purpose"] == snapshot.RESTORE:
            record["method"] = RESTORED
        if has_metadata:
            self._add_metadata(record)
        self._add_shards(record, has_metadata)
        record["differences"] += self._compactions()
        self._add_caveats(record)
        record["sentence"] = _sentence(record)
        del record["differences"][MAX_DIFFERENCES:]
        return {"comparison": record, "needs_fingerprint": not (has_metadata and has_baseline)}

    def _known(self, problem):
        # type: (str) -> List[str]
        return sorted({path for baseline in self.baselines for path in baseline.get(problem, ())})

    def _compactions(self):
        # type: () -> List[str]
        """The guard works only in bash, and the harm of a compaction shows only when clients create new series."""
        if not self.snapshots or self.params["cluster"]:
            return []
        indexed = {path.split(os.sep)[0] for path in map(os_path, self.listed_shards()) if self.has_series_ids(path)}
        return [
            "The start script compacted the series file of {0}, so its tsi1 index will select wrong series; "
            "remove buildtsi -compact-series-file from the script, or run the script with bash".format(path_text(name))
            for name in sorted(indexed)
            if is_compacted(os.path.join(self.dirs["data"], name)) and not is_compacted(os.path.join(self.snapshots[-1].dirs["data"], name))
        ]

    def _add_metadata(self, record):
        # type: (Dict[str, Any]) -> None
        try:
            lost, changed = catalog.compare(self.snapshots, self.dirs["meta"])
            record["after"] = catalog.Catalog(self.dirs["meta"]).counts
            record["before"] = catalog.Catalog((self.snapshots[0].dirs if self.snapshots else self.dirs)["meta"]).counts
        except FleetError as error:
            lost, changed = [problem_of(error)], []
        record["differences"] += lost
        if changed:
            record["notes"].append("Changed by clients or retention after the start: {0}".format(name_list(changed, 5)))

    def _add_shards(self, record, has_metadata):
        # type: (Dict[str, Any], bool) -> None
        """A shard that the server no longer lists was dropped or has expired. The metadata comparison decides whether that is a loss."""
        listed = self.listed_shards()
        unlisted = [path for path in self.state["shards"] if path not in listed]
        damaged = [path for path in self._known("damaged") if path in listed and path in self.state["differences"]]
        excluded = set(unlisted + damaged)
        record["differences"] += [one for path, found in sorted(self.state["differences"].items()) if path not in excluded for one in found]
        if not has_metadata:
            record["differences"] += ["Shard {0} is gone from the metadata".format(one) for one in unlisted if self._is_forgotten(one)]
        if unlisted:
            record["notes"].append("Not compared, because expired, dropped or not in the metadata: {0}".format(name_list(unlisted, 5)))
        if damaged:
            record["partial_accepted"] = not record["skipped"]
            record["skipped"] += ["shard {0}, which was damaged before the change".format(path) for path in damaged]
        self._add_counts(record, [counts for path, counts in self.state["counts"].items() if path not in excluded])

    def _is_forgotten(self, path):
        # type: (str) -> bool
        """Dropping a shard removes its directory. Retention removes it some time after the shard is no longer listed."""
        expiries = self.checked.get("expiry", {})
        is_current = path in expiries and (expiries[path] is None or parse_time(expiries[path]) > time.time() * BILLION)
        return is_current and os.path.isdir(os.path.join(self.dirs["data"], os_path(path)))

    def _add_counts(self, record, shards):
        # type: (Dict[str, Any], List[Dict[str, int]]) -> None
        total = collections.Counter()  # type: Any
        for counts in shards:
            total.update(counts)
        if self.params["level"] != "metadata":
            record["before"]["shards"] = record["after"]["shards"] = len(shards)
        if self.whole:
            record["before"]["values"] = total["values"]
            record["after"]["values"] = total["values"] - total["deleted"] - total["missing"]
        if self.whole and self.snapshots:
            unchanged = plural(len(shards) - total["by_value"], "shard")
            record["notes"].append("{0} matched by checksum, {1} compared value by value".format(unchanged, total["by_value"]))
        if total["deleted"] or total["overwritten"]:
            deleted = plural(total["deleted"], "value")
            record["notes"].append("After the start, clients deleted {0} and overwrote {1}".format(deleted, total["overwritten"]))

    def _add_caveats(self, record):
        # type: (Dict[str, Any]) -> None
        if not self.snapshots and (self.is_rollback or os.path.isdir(os.path.join(self.backup_dir, "swap", "keep"))):
            record["skipped"].append("the data from before the restart, because {0} has no snapshot".format(path_text(self.backup_dir)))
            record["partial_accepted"] = False
        elif not self.snapshots:
            record["notes"].append("The server was not restarted")
        if self._known("unserved"):
            places = name_list(self._known("unserved"), 5)
            record["notes"].append("Data that was already not served before the change is compared in the files only: {0}".format(places))
        if self.state["unqueryable"]:
            record["notes"].append("Series and fields whose names InfluxQL cannot express are compared in the files only")


def _sentence(record):
    # type: (Dict[str, Any]) -> str
    if record["differences"]:
        return plural(len(record["differences"]), "difference")
    if record["level"] == "metadata":
        return "metadata verified; series and values were not compared"
    extent, shards = "" if record["skipped"] else "all ", plural(record["before"]["shards"], "shard")
    if record["level"] == "series":
        return "{0}series and fields in {1} verified; values were not compared".format(extent, shards)
    return "{0}{1} in {2} verified".format(extent, plural(record["before"]["values"], "value"), shards)
