# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The verification after a start: the server holds what the snapshots hold, and serves it.

Each shard of each unverified snapshot is compared with the files at the next start (comparison.py), and then queried
(sampling.py). The metadata is compared likewise (catalog.py). What the check before the change (the baseline) found
damaged or unserved does not count against the change.

The result is a record. At the level points, a record without differences and without skipped parts says that every
value at the stop was still stored when clients could connect. A snapshot or a baseline that this needs and that cannot
be read is a skipped part. The record says nothing about writes that the old version never stored, nor about what
clients and retention removed after the start, nor about shard directories that the metadata does not list.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list, problem_of
from ..._evidence import Remark, sentences_of, subjects_of
from ..._host import change_record
from ..._host.paths import os_path, path_text, status
from ..._host.store import read_json
from ..._text import all_of, plural
from ..._verdict import RESTORED
from ..api.timestamps import BILLION, parse_time
from ..formats import integrity, tsm_file
from ..formats.errors import Damaged
from ..formats.outline import AS_STORED, Outline
from ..formats.series_file import is_compacted
from ..formats.shard import names, set_aside
from ..snapshot import snapshot
from . import catalog, job, rounds, serving, tag_index
from .activity import Period
from .comparison import LOSSES, Comparison
from .sampling import Sampling
from .task import Task  # noqa: F401 (read by type comments)

MAX_DIFFERENCES = 50
NAMES_IN_NOTE = 5
SHARDS_WITH_PAUSES = 10
"""After so many shards with differences, the rounds that confirm further ones follow each other without a pause."""
FORMER_CAP = 100
"""Baselines without unserved_names have only the number of failures in each measurement, and stopped counting here."""
UNEXPLAINED = "shard {0}, which the server no longer lists: without {1}, it is unknown whether it has expired"
COMPACTED = (
    "The start script compacted the series file of {0}, so its tsi1 index will select wrong series; "
    "remove buildtsi -compact-series-file from the script, or run the script with bash"
)


class Verification(job.Job):
    """Implements influxdb_data_verify. The counts in its result are those of the oldest snapshot.

    checked: the baseline from before the upgrade; empty if there is none.
    baselines: that one, and the one from before a requested rollback, which is empty where it does not apply.
    snapshots: the unverified ones, oldest first. periods: the Period that follows each.
    """

    def __init__(self, params):
        # type: (dict[str, t.Any]) -> None
        self.checked = read_json(os.path.join(os_path(params["backup_dir"]), snapshot.CHECKED))
        # The level of the baseline holds, so that a later run with a lower one cannot clear a failed comparison.
        level = self.checked.get("level", params["level"])
        super(Verification, self).__init__(dict(params, level=level))

        self.snapshots = [taken for taken in snapshot.unverified(self.backup_dir) if taken.is_for(self.dirs)]
        self.periods = [Period(taken) for taken in self.snapshots]
        self.is_rollback = os.path.exists(os.path.join(self.backup_dir, snapshot.UPGRADE_VERDICT))

        before_rollback = self._baseline_before_rollback()
        self.baselines = [self.checked, before_rollback]
        if any(taken.manifest.get("converted") for taken in snapshot.finished(self.backup_dir)):
            self.baselines = [_with_current_paths(baseline, self.listed_shards()) for baseline in self.baselines]
        self._last_check = before_rollback if self.is_rollback else self.checked

        notes = self._last_check.get("served_shards", {})
        self._sampling = Sampling(self, notes)
        self._shards_with_removed_files = integrity.shards_with_removed_files(self.dirs)
        self._differing_shard_count = 0

    def _baseline_before_rollback(self):
        # type: () -> dict[str, t.Any]
        """Return the baseline of a rollback that keeps the current data, and otherwise an empty one."""
        is_restored = any(taken.manifest["purpose"] == snapshot.RESTORE for taken in self.snapshots)
        if not self.is_rollback or is_restored:
            return {}
        return read_json(os.path.join(self.backup_dir, snapshot.CHECKED_ROLLBACK))

    def subject(self):
        # type: () -> list[t.Any]
        return super(Verification, self).subject() + [taken.manifest["taken"] for taken in self.snapshots]

    def shards(self):
        # type: () -> list[str]
        listed = self.listed_shards()
        return [path for path in self._stored_shards() if path in listed]

    def _stored_shards(self):
        # type: () -> list[str]
        """Return the shards to verify: those of the snapshots, or without one those of the baseline."""
        if self.params["level"] == "metadata":
            return []
        paths = set()  # type: set[str]
        for taken in self.snapshots:
            paths.update(path for path in taken.manifest["shards"] if os.path.basename(path).isdigit())
        if not self.snapshots:
            paths.update(self.checked.get("files", ()))
        return sorted(path for path in paths if not integrity.is_internal(path))

    # The tasks

    def shard(self, task):
        # type: (Task) -> dict[str, t.Any]
        """Compare the files of a shard, count its values, and query it unless the files differ. The result has:

        differences: sentences. subjects: their keys.
        counts: those of the first snapshot's Comparison, with values and as_stored from _count_values().
        skipped, unqueryable, unqueried, deleted, deleted_example, is_sampled: those of the search (sampling.py).
        """
        problems = self._lasting_file_problems(task)
        first_comparison = task.memo["compared"].get("0", {})
        result = {"counts": dict(first_comparison.get("counts", {}))}  # type: dict[str, t.Any]
        try:
            problems = problems + self._count_and_query(task, result, needs_queries=not problems)
        except Damaged as error:
            if not problems:
                problems = [self._describe_damage(task.path, error)]
                task.memo["subjects"] = [error.subject]

        if problems:
            self._differing_shard_count += 1
            result["subjects"] = task.memo.get("subjects")
        self.pause = rounds.PAUSE if self._differing_shard_count < SHARDS_WITH_PAUSES else 0.0
        result["differences"] = ["Shard {0}: {1}".format(task.path, problem) for problem in problems]
        return result

    def _lasting_file_problems(self, task):
        # type: (Task) -> list[str]
        """Compare the files of a shard in up to rounds.ROUNDS rounds, and return the problems of the last one.

        A round that reads live files can catch a change halfway. A capture does not change, so one round is enough.
        """
        memo = task.memo
        while not memo.get("is_compared"):
            try:
                problems, is_final = self._compare_files(task)
            except Damaged as error:
                problems = [self._describe_damage(task.path, error)]
                memo["subjects"] = [error.subject]
                is_final = False
            memo["problems"] = problems
            memo["round"] = memo.get("round", 0) + 1
            memo["is_compared"] = is_final or not problems or memo["round"] == rounds.ROUNDS
            if not memo["is_compared"]:
                del memo["compared"]
                time.sleep(self.pause)
        return memo["problems"]

    def _describe_damage(self, path, error):
        # type: (str, Damaged) -> str
        rejected = set_aside(self.live_directory(path))
        if not rejected:
            return error.sentence
        return error.sentence + "; the server set {0} aside".format(name_list(rejected))

    def _compare_files(self, task):
        # type: (Task) -> tuple[list[str], bool]
        """Return the problems of the oldest snapshot that has any, and whether another round is needless."""
        states = task.memo.setdefault("compared", {})
        for position, period in enumerate(self.periods):
            if not period.snapshot.files(task.path):
                continue
            state = states.setdefault(str(position), {})
            comparison = Comparison(self.periods[position:], task, self.dirs, self.whole, state)
            is_captured = False
            if not self._has_lost_files(task.path, later_snapshots=self.snapshots[position + 1 :]):
                is_captured = comparison.use_capture()

            problems = comparison.run()
            if not problems:
                continue
            # A repair explains values that have changed or are back, but never missing ones.
            if comparison.counts.get("missing") or not self._was_repaired(task.path, period.snapshot):
                kinds = [kind for kind, _words in LOSSES if comparison.counts.get(kind)]
                task.memo["subjects"] = ["{0}|{1}".format(kind, task.path) for kind in kinds]
                return problems, is_captured
        return [], True

    def _has_lost_files(self, path, later_snapshots):
        # type: (str, list[snapshot.Snapshot]) -> bool
        """Return whether a shard has lost files since the capture in a way that no client or compaction explains."""
        if path in self._shards_with_removed_files:
            return True
        if any(path in later.manifest.get("removed", ()) for later in later_snapshots):
            return True
        return not os.path.isdir(self.live_directory(path))

    def _was_repaired(self, path, later):
        # type: (str, snapshot.Snapshot) -> bool
        """Return whether a file of the first snapshot that a later one lacks is back.

        Its values rightly replace those of the later snapshot.
        """
        first_files = self.snapshots[0].files(path)
        later_files = later.files(path)
        live_names = names(self.live_directory(path), tsm_file.SUFFIX)
        return any(name in first_files and name not in later_files for name in live_names)

    def _count_and_query(self, task, result, needs_queries):
        # type: (Task, dict[str, t.Any], bool) -> list[str]
        """Count a shard's values in the first snapshot, and query those in the last that has the shard.

        Fill the result, and return a sentence if data is not served. Without such a snapshot, use the live files.
        """
        with_shard = [taken for taken in self.snapshots if taken.files(task.path)]
        if not with_shard:
            return self._count_and_query_in(None, task, result, needs_queries)
        try:
            if len(with_shard) > 1 and self._needs_count(task):
                first = self.snapshots[0]
                with Outline(first.dirs, os_path(task.path)) as outline:
                    self._count_values(task, outline, first)
            return self._count_and_query_in(with_shard[-1], task, result, needs_queries)
        except Damaged:
            if not needs_queries:
                raise
            # The snapshot is damaged, but the comparison has passed, so the live files have what it had.
            return self._count_and_query_in(None, task, result, needs_queries)

    def _count_and_query_in(self, taken, task, result, needs_queries):
        # type: (t.Optional[snapshot.Snapshot], Task, dict[str, t.Any], bool) -> list[str]
        """Do what is left of _count_and_query() with the files of one snapshot, or for None with the live files."""
        dirs = taken.dirs if taken else self.dirs
        with Outline(dirs, os_path(task.path)) as outline:
            if self._needs_count(task):
                self._count_values(task, outline, taken)
            result["counts"].update(task.memo.get("count", {}))
            if not needs_queries:
                return []
            known_names = [baseline.get("unserved_names", {}).get(task.path, "") for baseline in self.baselines]
            search = self._sampling.search(task, outline, self.pause, serving.newly_unserved("".join(known_names)))
        for name in ("skipped", "unqueryable", "unqueried", "deleted", "deleted_example", "is_sampled"):
            result[name] = search.get(name)

        measurements = [name for name, count in search["counts"].items() if self._is_worse(task.path, name, count)]
        if not measurements:
            return []
        task.memo["subjects"] = ["unserved|{0}|{1}".format(task.path, name) for name in measurements]
        example = search["examples"][min(measurements)]
        sentence = "stored data of {0} is not served, first in {1}"
        return [sentence.format(plural(len(measurements), "measurement"), example)]

    def _is_worse(self, path, measurement, failure_count):
        # type: (str, str, int) -> bool
        """Return whether a measurement has more failures than each baseline that only counted them."""
        for baseline in self.baselines:
            if "unserved_names" in baseline:  # the search has already left out what this one names
                continue
            former_count = baseline.get("unserved", {}).get(path, {}).get(measurement, 0)
            if former_count >= min(failure_count, FORMER_CAP):
                return False
        return True

    def _needs_count(self, task):
        # type: (Task) -> bool
        """Return whether a shard's values are yet to be counted. A shard that the first snapshot lacks has no count."""
        if not self.whole or "count" in task.memo:
            return False
        return not self.snapshots or bool(self.snapshots[0].files(task.path))

    def _count_values(self, task, outline, taken):
        # type: (Task, Outline, t.Optional[snapshot.Snapshot]) -> None
        """Put the number of values in an outline's shard into the memo. as_stored is 1 if the count is not exact."""
        # The manifest has the counts of the files that were checked before the stop.
        manifest = {}  # type: dict[str, t.Any]
        if taken:
            manifest = taken.files(task.path)
        values_by_file = []
        for source in outline.files:
            entry = manifest.get(source.name, {})
            if "values" not in entry:
                entry = task.examine(source, True)
            values_by_file.append(entry["values"])
        values, is_exact = outline.count(values_by_file)
        task.memo["count"] = {"values": values, "as_stored": 0 if is_exact else 1}

    def policy(self, task):
        # type: (Task) -> dict[str, t.Any]
        """Query the tags of a retention policy. Each wrong tag key that no baseline knows is a difference."""
        # A tag selects foreign series if the series file has changed under the indexes. If that file has only grown,
        # the check's result holds.
        digests = self._last_check.get("series_files", {}).get(task.path, {})
        if self.index_files.is_series_file_unchanged(task.path, digests):
            return {}
        wrong_before = set()  # type: set[str]
        for baseline in self.baselines:
            wrong_before.update(baseline.get("unserved", {}).get(task.path, {}))

        result = self.wrong_tags(task)
        result["differences"] = []
        result["subjects"] = []
        for tag_key, example in sorted(result["tags"].items()):
            if tag_key not in wrong_before:
                result["differences"].append("The index of {0} is wrong: {1}".format(task.path, example))
                result["subjects"].append("tag|{0}|{1}".format(task.path, tag_key))
        return result

    # The record

    def end(self):
        # type: () -> dict[str, t.Any]
        """Return the record as comparison, and whether the caller must also compare a fingerprint."""
        has_baseline = bool(self.checked or self.is_rollback)
        if not self.snapshots and not has_baseline:  # the change is verified by query
            return {"comparison": {}, "needs_fingerprint": True}
        has_metadata = self.uses_meta_db() and all(catalog.exists(taken.dirs) for taken in self.snapshots)

        is_restored = self.snapshots and self.snapshots[0].manifest["purpose"] == snapshot.RESTORE
        record = {
            "level": self.params["level"],
            "method": RESTORED if is_restored else "snapshot",
            "notes": [],
            "before": {},
            "after": {},
            "differences": self._new_metadata_disagreements(),
            "skipped": self.gaps(),
            "snapshot": self.snapshots[-1].number if self.snapshots else 0,
        }  # type: dict[str, t.Any]
        if has_metadata:
            self._add_metadata(record)
        self._add_shards(record, has_metadata)
        record["differences"] += self._series_file_compactions()
        self._add_missing_snapshots(record)
        record["notes"] += self._notes_on_samples() + self._notes_on_unqueried_data()
        if self.results("is_sampled"):
            record["sampled_shards"] = len(self.results("is_sampled"))
        _split_remarks(record)
        record["sentence"] = _summary(record)
        del record["differences"][MAX_DIFFERENCES:]

        is_sufficient = has_metadata and has_baseline
        return {"comparison": record, "needs_fingerprint": not is_sufficient}

    def _in_baselines(self, problem):
        # type: (str) -> list[str]
        """Return the paths or names that any baseline lists as "damaged", "unserved" or "unlisted"."""
        known = set()  # type: set[str]
        for baseline in self.baselines:
            known.update(baseline.get(problem, ()))
        return sorted(known)

    def _new_metadata_disagreements(self):
        # type: () -> list[Remark]
        unlisted_before = self._in_baselines("unlisted")
        new = [found for found in self.metadata_disagreements() if found.unlisted_name not in unlisted_before]
        return [Remark(found.sentence, [found.subject]) for found in new]

    def _add_metadata(self, record):
        # type: (dict[str, t.Any]) -> None
        """Add the comparison of the metadata to the record. Metadata that cannot be read is a difference."""
        try:
            lost, changed = catalog.compare(self.snapshots, self.dirs)
            record["after"] = catalog.Catalog(self.dirs).counts
            # The other major version counts other objects.
            is_comparable = self.snapshots and not self.snapshots[0].manifest.get("converted")
            dirs_before = self.snapshots[0].dirs if is_comparable else self.dirs
            record["before"] = catalog.Catalog(dirs_before).counts
        except FleetError as error:
            record["differences"].append(Remark(problem_of(error), ["metadata"]))
            return
        record["differences"] += lost
        if changed:
            note = "Changed by clients or retention after the start: {0}"
            record["notes"].append(note.format(name_list(changed, NAMES_IN_NOTE)))

    def _add_shards(self, record, has_metadata):
        # type: (dict[str, t.Any], bool) -> None
        """Add the results of the tasks to the record."""
        listed = self.listed_shards()
        differences_by_path = self.results("differences")
        unlisted = [path for path in self._stored_shards() if path not in listed]
        # Earlier damage matters only where it shows as a difference. Such a shard is skipped instead.
        damaged = [path for path in self._in_baselines("damaged") if path in listed and path in differences_by_path]
        excluded = set(unlisted + damaged)

        for path in sorted(differences_by_path):
            if path not in excluded:
                record["differences"] += self.remarks("differences", path)
        if unlisted:
            self._add_unlisted_shards(record, unlisted, has_metadata)
        if damaged:
            record["partial_accepted"] = not record["skipped"]  # only if nothing else is skipped
            part = "shard {0}, which was damaged before the change"
            record["skipped"] += [Remark(part.format(path), ["damaged|" + path]) for path in damaged]

        results = {path: result for path, result in self.state["results"].items() if path not in excluded}
        self._add_counts(record, [result["counts"] for result in results.values() if "counts" in result])
        deleted_series = {path: result["deleted"] for path, result in results.items() if result.get("deleted")}
        if deleted_series:
            first_path = min(deleted_series)
            example = results[first_path]["deleted_example"]
            note = 'Deleted after the start, and so not queried: {0} series, such as "{1}" in shard {2}'
            record["notes"].append(note.format(sum(deleted_series.values()), example, first_path))

    def _add_unlisted_shards(self, record, paths, has_metadata):
        # type: (dict[str, t.Any], list[str], bool) -> None
        """Add the shards that the server no longer lists: they were dropped, have expired, or are lost."""
        # With metadata, its comparison has decided whether one is lost.
        if not has_metadata:
            for path in paths:
                if "expiry" not in self.checked:
                    record["skipped"].append(Remark(UNEXPLAINED.format(path, snapshot.CHECKED), ["unlisted|" + path]))
                elif self._should_be_listed(path):
                    record["differences"].append(
                        Remark("Shard {0} is gone from the metadata".format(path), ["gone|" + path])
                    )
        note = "Not compared, because expired, dropped or not in the metadata: {0}"
        record["notes"].append(note.format(name_list(paths, NAMES_IN_NOTE)))

    def _should_be_listed(self, path):
        # type: (str) -> bool
        """Return whether a shard was listed before the change, and has neither expired nor been dropped."""
        if path not in self.checked["expiry"]:
            return False
        # Retention removes the directory some time after the shard is no longer listed.
        expiry = self.checked["expiry"][path]
        if expiry is not None and parse_time(expiry) <= time.time() * BILLION:
            return False
        # Dropping a shard removes its directory.
        return os.path.isdir(self.live_directory(path))

    def _add_counts(self, record, counts_by_shard):
        # type: (dict[str, t.Any], list[dict[str, int]]) -> None
        """Add the numbers of shards and values to the record, with the notes that explain them."""
        total = collections.Counter()  # type: t.Any
        for counts in counts_by_shard:
            total.update(counts)
        shard_count = len(counts_by_shard)

        if self.params["level"] != "metadata":
            record["before"]["shards"] = shard_count
            record["after"]["shards"] = shard_count
        if self.whole:
            record["before"]["values"] = total["values"]
            record["after"]["values"] = total["values"] - total["deleted"] - total["missing"]
        if self.whole and self.snapshots:
            note = "{0} matched by checksum, {1} compared value by value"
            record["notes"].append(note.format(plural(shard_count - total["by_value"], "shard"), total["by_value"]))
        if total["as_stored"]:
            record["notes"].append(AS_STORED.format(plural(total["as_stored"], "large shard")))
        if total["deleted"] or total["overwritten"]:
            note = "While the server started, clients deleted {0} and overwrote {1}"
            record["notes"].append(note.format(plural(total["deleted"], "value"), total["overwritten"]))

    def _series_file_compactions(self):
        # type: () -> list[Remark]
        """Return a remark for each database with tsi1 shards whose series file the last start has compacted.

        The guard against that works only in bash, and the harm shows only when clients create new series.
        """
        if not self.snapshots or self.params["cluster"]:
            return []
        last = self.snapshots[-1]
        if last.manifest.get("converted"):
            return []
        shards = [os_path(path) for path in self.listed_shards()]
        databases = {shard.split(os.sep)[0] for shard in shards if self.has_series_ids(shard)}

        remarks = []
        for database in sorted(databases):
            now = os.path.join(self.dirs["data"], database)
            at_stop = os.path.join(last.dirs["data"], database)
            if is_compacted(now) and not is_compacted(at_stop):
                remarks.append(Remark(COMPACTED.format(path_text(database)), ["compacted|" + path_text(database)]))
        return remarks

    def _add_missing_snapshots(self, record):
        # type: (dict[str, t.Any]) -> None
        """Add a skipped part for a restart without any snapshot, and for each snapshot that cannot be read."""
        skipped = []
        if not self.snapshots:
            if self._has_only_old_version_run():
                record["notes"].append("The new version never started, so the old version has only been restarted")
            elif self._was_restarted():
                part = "the data from before the restart, because {0} has no snapshot"
                skipped.append(Remark(part.format(path_text(self.backup_dir)), ["snapshot"]))
            else:
                record["notes"].append("The server was not restarted")
        for taken in snapshot.unusable(self.backup_dir):
            part = "the data from before a restart, because {0} cannot be read"
            skipped.append(Remark(part.format(path_text(taken.manifest_path)), ["snapshot|{0}".format(taken.number)]))
        if skipped:
            record["skipped"] += skipped
            record["partial_accepted"] = False

    def _has_only_old_version_run(self):
        # type: () -> bool
        """Return whether the upgrade failed before its start, as it does if the disk is too full for the snapshot."""
        return not self.is_rollback and change_record.has_new_version_never_run(self.backup_dir)

    def _was_restarted(self):
        # type: () -> bool
        """Return whether the server was or may have been restarted as part of the change."""
        if self.is_rollback or change_record.was_stopped(self.backup_dir):
            return True
        # Once the metadata of 2.x is saved, the installation follows, so a restart by anyone changes the version.
        if not os.path.isdir(os.path.join(self.backup_dir, "metadata")):
            return False
        baseline_status = status(os.path.join(self.backup_dir, snapshot.CHECKED), True)
        started = self.api.started()
        if not baseline_status or not started or not started[0]:  # nothing shows that the process is still the same
            return True
        return bool(parse_time(started[0]) > baseline_status.st_mtime * BILLION)

    def _notes_on_samples(self):
        # type: () -> list[str]
        """Return the notes about what the queries have only sampled."""
        notes = []
        sampled_shards = self.results("is_sampled")
        if sampled_shards:
            note = "In {0}, a sample of the series was queried, and the others were accounted for in the index"
            notes.append(note.format(plural(len(sampled_shards), "shard")))
        policies = [path for path in self.planned_policies() if self._has_sampled_tags(path)]
        if policies:
            note = (
                "Of a tag with {0} or more values in one measurement,"
                " only a sample was checked for selecting other series in: {1}"
            )
            notes.append(note.format(tag_index.SAMPLED_VALUES, name_list(policies, NAMES_IN_NOTE)))
        return notes

    def _has_sampled_tags(self, policy):
        # type: (str) -> bool
        shards = self.shards_of(policy)
        if any(self.state["results"][path].get("unqueried") for path in shards):  # another note says that
            return False
        return tag_index.is_large_policy(self.dirs, shards)

    def _notes_on_unqueried_data(self):
        # type: () -> list[str]
        """Return the notes about data that was compared in the files, but not with what the server returns."""
        notes = []
        unserved_before = self._in_baselines("unserved")
        if unserved_before:
            note = "Data that was already not served before the change is compared in the files only: {0}"
            notes.append(note.format(name_list(unserved_before, NAMES_IN_NOTE)))
        if self.results("unqueryable"):
            notes.append("Series and fields whose names InfluxQL cannot express are compared in the files only")
        if self.results("unqueried"):
            note = (
                "Without a DBRP mapping for the token, and so compared only in the files, which the server has open: "
            )
            notes.append(note + name_list(self.unqueried_buckets(), NAMES_IN_NOTE))
        return notes


def _split_remarks(record):
    # type: (dict[str, t.Any]) -> None
    """Replace the remarks that a record has collected with their sentences, and put their subjects beside them."""
    for name, subjects_name in (("differences", "difference_subjects"), ("skipped", "gap_subjects")):
        if record[name]:
            record[subjects_name] = subjects_of(record[name])
            record[name] = sentences_of(record[name])


def _with_current_paths(baseline, paths):
    # type: (dict[str, t.Any], t.Iterable[str]) -> dict[str, t.Any]
    """Return a baseline whose problems have the paths that their shards have now. Ids stay between 1.x and 2.x."""
    path_by_id = {os.path.basename(path): path for path in paths}

    def current(path):
        # type: (str) -> str
        return path_by_id.get(os.path.basename(path), path)

    moved = dict(baseline)
    moved["damaged"] = [current(path) for path in baseline.get("damaged", ())]
    for problem in ("unserved", "unserved_names"):
        if problem in baseline:
            moved[problem] = {current(path): value for path, value in baseline[problem].items()}
    return moved


def _summary(record):
    # type: (dict[str, t.Any]) -> str
    """Return the sentence that sums up a record. It says "all" only if nothing was skipped."""
    if record["differences"]:
        return plural(len(record["differences"]), "difference")
    if record["level"] == "metadata":
        return "metadata verified; series and values were not compared"
    extent = "" if record["skipped"] else "all "
    shards = plural(record["before"]["shards"], "shard")
    if record["level"] == "series":
        return "{0}series and fields in {1} verified; values were not compared".format(extent, shards)
    total = record["before"]["values"]
    values = plural(total, "value") if record["skipped"] else all_of(total, "value")
    return "{0} in {1} verified".format(values, shards)
