# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The verification after a start: the server holds what the snapshots hold, and serves it.

Each shard of each unverified snapshot is compared with the files at the next start, and then queried (sampling.py). The metadata is
compared likewise. What the check before the change (the baseline) found damaged or unserved does not count against the change.

A record without differences and without skipped parts says that every value at the stop was still stored when clients could connect.
A snapshot or a baseline that this needs and that cannot be read is a skipped part. The record says nothing about writes that the old
version never stored, nor about what clients and retention removed after the start.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import time

from ..._errors import FleetError, name_list, problem_of
from ..._host import change_record
from ..._host.paths import os_path, path_text, status
from ..._host.store import read_json
from ..._text import plural
from ..._verdict import RESTORED
from ..api.timestamps import BILLION, parse_time
from ..formats import integrity, tsm_file
from ..formats.errors import Damaged
from ..formats.outline import AS_STORED, Outline
from ..formats.series_file import is_compacted
from ..formats.shard import names, set_aside
from ..snapshot import snapshot
from . import catalog, job, serving
from .activity import Period
from .comparison import Comparison
from .probes import Probes
from .sampling import Sampling
from .unserved import Search

try:
    from typing import Any, Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MAX_DIFFERENCES = 50
FORMER_CAP = 100
"""Baselines without unserved_names have only the number of failures in each measurement, and stopped counting here."""
UNEXPLAINED = "shard {0}, which the server no longer lists: without {1}, it is unknown whether it has expired"


class Verification(job.Job):
    """Implements influxdb_data_verify. The counts in its result are those of the oldest snapshot."""

    def __init__(self, params):
        # type: (Dict[str, Any]) -> None
        self.checked = read_json(os.path.join(os_path(params["backup_dir"]), snapshot.CHECKED))
        # The level of the baseline holds, so that a later run with a lower one cannot clear a failed comparison.
        super(Verification, self).__init__(dict(params, level=self.checked.get("level", params["level"])))
        self.snapshots = [one for one in snapshot.unverified(self.backup_dir) if one.is_for(self.dirs)]
        self.periods = [Period(one) for one in self.snapshots]
        self.is_rollback = os.path.exists(os.path.join(self.backup_dir, snapshot.UPGRADE_VERDICT))
        is_restored = any(one.manifest["purpose"] == snapshot.RESTORE for one in self.snapshots)
        before_rollback = {}  # type: Dict[str, Any]
        if self.is_rollback and not is_restored:
            before_rollback = read_json(os.path.join(self.backup_dir, snapshot.CHECKED_ROLLBACK))
        self.baselines = [self.checked, before_rollback]
        if any(taken.manifest.get("converted") for taken in snapshot.finished(self.backup_dir)):
            self.baselines = [_moved(baseline, list(self.listed_shards())) for baseline in self.baselines]
        self._last_check = before_rollback if self.is_rollback else self.checked
        self._sampling = Sampling(self.api, self.dirs, self.index_files, self._last_check.get("served_shards", {}))
        self._removed = integrity.shards_with_removed_files(self.dirs)
        self._differing = 0

    def subject(self):
        # type: () -> List[Any]
        return super(Verification, self).subject() + [one.manifest["taken"] for one in self.snapshots]

    def shards(self):
        # type: () -> List[str]
        listed = self.listed_shards()
        return [path for path in self._stored_shards() if path in listed]

    def _stored_shards(self):
        # type: () -> List[str]
        """Return the shards to verify: those of the snapshots, or without one those of the baseline."""
        if self.params["level"] == "metadata":
            return []
        paths = set()  # type: Set[str]
        for taken in self.snapshots:
            paths.update(path for path in taken.manifest["shards"] if os.path.basename(path).isdigit())
        if not self.snapshots:
            paths.update(self.checked.get("files", ()))
        return sorted(path for path in paths if not integrity.is_internal(path))

    def shard(self, task):
        # type: (Any) -> Dict[str, Any]
        """A difference in live files counts if the last round still finds one, because a round can catch a change halfway."""
        memo = task.memo
        while not memo.get("is_compared"):
            try:
                memo["problems"], is_final = self._compare(task)
            except Damaged as error:
                memo["problems"], is_final = [self._damage(task.path, error)], False
            memo["round"] = memo.get("round", 0) + 1
            memo["is_compared"] = is_final or not memo["problems"] or memo["round"] == job.ROUNDS
            if not memo["is_compared"]:
                del memo["compared"]
                time.sleep(self.pause)
        result = {"counts": dict(memo["compared"].get("0", {}).get("counts", {}))}  # type: Dict[str, Any]
        problems = memo["problems"]
        try:
            problems = problems + self._count_and_query(task, result, not problems)
        except Damaged as error:
            problems = problems or [self._damage(task.path, error)]
        self._differing += bool(problems)
        self.pause = job.PAUSE if self._differing < 10 else 0.0
        return dict(result, differences=["Shard {0}: {1}".format(task.path, problem) for problem in problems])

    def _damage(self, path, error):
        # type: (str, Damaged) -> str
        rejected = set_aside(os.path.join(self.dirs["data"], os_path(path)))
        return error.sentence + ("; the server set {0} aside".format(name_list(rejected)) if rejected else "")

    def _compare(self, task):
        # type: (Any) -> Tuple[List[str], bool]
        """Return the problems, and whether they were found in a capture."""
        states = task.memo.setdefault("compared", {})
        for position, period in enumerate(self.periods):
            if period.snapshot.files(task.path):
                comparison = Comparison(
                    self.periods[position:], task, self.dirs, self.whole, states.setdefault(str(position), {})
                )
                is_captured = (
                    not self._lost_files(task.path, self.snapshots[position + 1 :]) and comparison.use_capture()
                )
                problems = comparison.run()
                if problems and (
                    comparison.counts.get("missing") or not self._was_repaired(task.path, period.snapshot)
                ):
                    return problems, is_captured
        return [], True

    def _lost_files(self, path, later):
        # type: (str, List[snapshot.Snapshot]) -> bool
        """Return whether a shard has lost files since the capture in a way that no client or compaction explains."""
        removed = self._removed + [shard for one in later for shard in one.manifest.get("removed", ())]
        return path in removed or not os.path.isdir(os.path.join(self.dirs["data"], os_path(path)))

    def _was_repaired(self, path, later):
        # type: (str, snapshot.Snapshot) -> bool
        """Return whether a file of the first snapshot that a later one lacks is back. Its values rightly replace those of the later one."""
        live = names(os.path.join(self.dirs["data"], os_path(path)), tsm_file.SUFFIX)
        return any(name in self.snapshots[0].files(path) and name not in later.files(path) for name in live)

    def _count_and_query(self, task, result, queries):
        # type: (Any, Dict[str, Any], bool) -> List[str]
        """Count the values of the first snapshot, and query those of the last. Where that is damaged, the live files equal it."""
        holders = [one for one in self.snapshots if one.files(task.path)]
        try:
            if len(holders) > 1 and holders[0] is self.snapshots[0] and self.whole and "count" not in task.memo:
                with Outline(holders[0].dirs, os_path(task.path)) as first:
                    self._count(task, first, holders[0])
            return self._query(task, result, holders[-1] if holders else None, queries)
        except Damaged:
            if not queries or not holders:
                raise
            return self._query(task, result, None, queries)

    def _query(self, task, result, holder, queries):
        # type: (Any, Dict[str, Any], Optional[snapshot.Snapshot], bool) -> List[str]
        with Outline(holder.dirs if holder else self.dirs, os_path(task.path)) as outline:
            if self.whole and "count" not in task.memo and (not self.snapshots or self.snapshots[0].files(task.path)):
                self._count(task, outline, holder)
            result["counts"].update(task.memo.get("count", {}))
            if not queries:
                return []
            known = "".join(baseline.get("unserved_names", {}).get(task.path, "") for baseline in self.baselines)
            relevant = serving.newly_unserved(known)
            if self.params["cluster"]:  # a data node may answer from another replica
                found = Search(self.api, self.dirs, task, self.pause).run(Probes(outline), relevant)
            else:
                found = self._sampling.search(task, outline, self.pause, relevant)
        result.update(
            (name, found.get(name)) for name in ("skipped", "unqueryable", "unqueried", "deleted", "deleted_example")
        )
        worse = found["counts"]
        for counts in [
            one.get("unserved", {}).get(task.path, {}) for one in self.baselines if "unserved_names" not in one
        ]:
            worse = {name: count for name, count in worse.items() if counts.get(name, 0) < min(count, FORMER_CAP)}
        if not worse:
            return []
        return [
            "stored data of {0} is not served, first in {1}".format(
                plural(len(worse), "measurement"), found["examples"][min(worse)]
            )
        ]

    def _count(self, task, outline, holder):
        # type: (Any, Outline, Optional[snapshot.Snapshot]) -> None
        """Count a shard's values. The manifest has the counts of the files that were checked before the stop."""
        manifest = {}  # type: Dict[str, Any]
        if holder:
            manifest = holder.files(task.path)
        counts = []
        for source in outline.files:
            entry = manifest.get(source.name, {})
            if "values" not in entry:
                entry = task.examine(source, True)
            counts.append(entry["values"])
        values, is_exact = outline.count(counts)
        task.memo["count"] = {"values": values, "as_stored": int(not is_exact)}

    def policy(self, task):
        # type: (Any) -> Dict[str, Any]
        """A tag selects foreign series if the series file has changed under the indexes. If it has only grown, the check's result holds."""
        digests = self._last_check.get("series_files", {}).get(task.path, {})
        if self.index_files.is_series_file_unchanged(task.path, digests):
            return {}
        before = {name for baseline in self.baselines for name in baseline.get("unserved", {}).get(task.path, {})}
        found = self.wrong_tags(task)
        examples = [example for name, example in sorted(found["tags"].items()) if name not in before]
        return dict(
            found, differences=["The index of {0} is wrong: {1}".format(task.path, example) for example in examples]
        )

    def end(self):
        # type: () -> Dict[str, Any]
        has_baseline = bool(self.checked or self.is_rollback)
        if not self.snapshots and not has_baseline:  # the change is verified by query
            return {"comparison": {}, "needs_fingerprint": True}
        has_metadata = self.uses_meta_db() and all(catalog.exists(one.dirs) for one in self.snapshots)
        record = {
            "level": self.params["level"],
            "method": "snapshot",
            "notes": [],
            "before": {},
            "after": {},
        }  # type: Dict[str, Any]
        known = self._known("unlisted")
        disagreements = [sentence for name, sentence in self.metadata_disagreements() if name not in known]
        record.update(differences=disagreements, skipped=self.sentences("skipped"))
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
        if not self.snapshots or self.params["cluster"] or self.snapshots[-1].manifest.get("converted"):
            return []
        indexed = {path.split(os.sep)[0] for path in map(os_path, self.listed_shards()) if self.has_series_ids(path)}
        return [
            "The start script compacted the series file of {0}, so its tsi1 index will select wrong series; "
            "remove buildtsi -compact-series-file from the script, or run the script with bash".format(path_text(name))
            for name in sorted(indexed)
            if is_compacted(os.path.join(self.dirs["data"], name))
            and not is_compacted(os.path.join(self.snapshots[-1].dirs["data"], name))
        ]

    def _add_metadata(self, record):
        # type: (Dict[str, Any]) -> None
        try:
            lost, changed = catalog.compare(self.snapshots, self.dirs)
            record["after"] = catalog.Catalog(self.dirs).counts
            is_comparable = self.snapshots and not self.snapshots[0].manifest.get("converted")
            record["before"] = catalog.Catalog(self.snapshots[0].dirs if is_comparable else self.dirs).counts
        except FleetError as error:
            lost, changed = [problem_of(error)], []
        record["differences"] += lost
        if changed:
            record["notes"].append("Changed by clients or retention after the start: {0}".format(name_list(changed, 5)))

    def _add_shards(self, record, has_metadata):
        # type: (Dict[str, Any], bool) -> None
        """Add the results of the shards to the record."""
        listed = self.listed_shards()
        differing = self.results("differences")
        unlisted = [path for path in self._stored_shards() if path not in listed]
        damaged = [path for path in self._known("damaged") if path in listed and path in differing]
        excluded = set(unlisted + damaged)
        for path in sorted(set(differing) - excluded):
            record["differences"] += differing[path]
        # A shard that the server no longer lists was dropped or has expired. The metadata comparison decides whether that is a loss.
        if not has_metadata:
            record["differences"] += [
                "Shard {0} is gone from the metadata".format(path) for path in unlisted if self._is_forgotten(path)
            ]
        if not has_metadata and "expiry" not in self.checked:
            record["skipped"] += [UNEXPLAINED.format(path, snapshot.CHECKED) for path in unlisted]
        if unlisted:
            record["notes"].append(
                "Not compared, because expired, dropped or not in the metadata: {0}".format(name_list(unlisted, 5))
            )
        if damaged:
            record["partial_accepted"] = not record["skipped"]
            record["skipped"] += ["shard {0}, which was damaged before the change".format(path) for path in damaged]
        results = self.state["results"]
        self._add_counts(
            record, [one["counts"] for path, one in results.items() if "counts" in one and path not in excluded]
        )
        deleted = {path: count for path, count in self.results("deleted").items() if path not in excluded}
        if deleted:
            note = 'Deleted after the start, and so not queried: {0} series, such as "{1}" in shard {2}'
            record["notes"].append(
                note.format(sum(deleted.values()), results[min(deleted)]["deleted_example"], min(deleted))
            )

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
            record["notes"].append(
                "{0} matched by checksum, {1} compared value by value".format(unchanged, total["by_value"])
            )
        if total["as_stored"]:
            record["notes"].append(AS_STORED.format(plural(total["as_stored"], "large shard")))
        if total["deleted"] or total["overwritten"]:
            deleted = plural(total["deleted"], "value")
            record["notes"].append(
                "While the server started, clients deleted {0} and overwrote {1}".format(deleted, total["overwritten"])
            )

    def _was_restarted_from_outside(self):
        # type: () -> bool
        """Once the metadata of 2.x is saved, the installation follows, so any restart changes the version."""
        if not os.path.isdir(os.path.join(self.backup_dir, "metadata")):
            return False
        baseline = status(os.path.join(self.backup_dir, snapshot.CHECKED), True)
        started = self.api.started()
        if not baseline or not started or not started[0]:  # nothing shows that the process is still the same
            return True
        return bool(parse_time(started[0]) > baseline.st_mtime * BILLION)

    def _add_caveats(self, record):
        # type: (Dict[str, Any]) -> None
        if not self.snapshots and (
            self.is_rollback or change_record.was_stopped(self.backup_dir) or self._was_restarted_from_outside()
        ):
            record["skipped"].append(
                "the data from before the restart, because {0} has no snapshot".format(path_text(self.backup_dir))
            )
            record["partial_accepted"] = False
        elif not self.snapshots:
            record["notes"].append("The server was not restarted")
        for taken in snapshot.unusable(self.backup_dir):
            record["skipped"].append(
                "the data from before a restart, because {0} cannot be read".format(path_text(taken.manifest_path))
            )
            record["partial_accepted"] = False
        if self._known("unserved"):
            places = name_list(self._known("unserved"), 5)
            record["notes"].append(
                "Data that was already not served before the change is compared in the files only: {0}".format(places)
            )
        if self.results("unqueryable"):
            record["notes"].append(
                "Series and fields whose names InfluxQL cannot express are compared in the files only"
            )
        if self.results("unqueried"):
            note = (
                "Without a DBRP mapping for the token, and so compared only in the files, which the server has open: "
            )
            record["notes"].append(note + name_list(self.unqueried_buckets(), 5))


def _moved(baseline, paths):
    # type: (Dict[str, Any], List[str]) -> Dict[str, Any]
    """Return a baseline for the paths that its shards have now. They keep their ids between 1.x and 2.x."""
    by_id = {os.path.basename(path): path for path in paths}
    found = dict(baseline, damaged=[by_id.get(os.path.basename(path), path) for path in baseline.get("damaged", ())])
    for key in [one for one in ("unserved", "unserved_names") if one in baseline]:
        found[key] = {by_id.get(os.path.basename(path), path): value for path, value in baseline[key].items()}
    return found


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
