# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns module results into the new state, the comparison record (module_utils/_verdict.py) and messages.

There are two decisions. assess records a database as verified only if it was compared, and each of its problems is in
fleet_accept. verdict then judges the whole batch, after a last query of both clusters. It objects to every problem that
is not accepted, which now includes changes of the old cluster during the run, databases that were created meanwhile,
and different access in the new cluster. Lost data (LOSS) and late changes (LATE) can never be accepted.

A write to the old cluster after that last query is seen only by the next run.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from ....module_utils._errors import MASK, FleetError, name_list
from ....module_utils._text import plural
from ....module_utils._verdict import ACCEPT_PARTIAL, accepted_ids, objection
from ..._records import Facts, Result
from ..._records.change import Verification
from .access import access_findings
from .batch import OCCUPIED, select
from .differences import LATE, LOSS, REMEDIES, Assessment
from .state import changes

SHOWN_IN_REPORT = 200
SHOWN_IN_MESSAGE = 10


class Problem(NamedTuple):
    id: str  # the finding id that accepts it, or LOSS or LATE
    text: str

    @property
    def is_gap(self) -> bool:
        """Whether something was not compared. Every other problem is a difference."""
        return self.id == ACCEPT_PARTIAL


def changed(result: Facts) -> list[str]:
    """Return the databases for which couchdb_replication had, or would have, something to copy."""
    return sorted(name for name, job in result["databases"].items() if job["changed"])


def rejected(result: Facts) -> list[str]:
    """Return the databases in which the new cluster rejected documents, according to couchdb_replication."""
    return sorted(name for name, job in result["databases"].items() if job["doc_write_failures"])


def incomplete(result: Facts) -> list[str]:
    """Return the databases in which couchdb_compare found missing documents or revisions."""
    names = []
    for name, comparison in result["databases"].items():
        counts = comparison.get("differences", {})
        if counts.get("missing") or counts.get("revisions"):
            names.append(name)
    return sorted(names)


def losses(result: Facts) -> list[str]:
    """Describe what is missing, according to couchdb_compare."""
    texts = []
    for name in incomplete(result):
        assessment = Assessment(name, result["databases"][name], entry={}, in_use=False, merged=False)
        texts.extend(assessment.problems[LOSS])
    return _at_most(texts, SHOWN_IN_MESSAGE)


def copy_summary(batch: Facts, jobs: Facts, views: Facts) -> str:
    """Describe a copy phase, given the result of couchdb_replication and the new cluster's of couchdb_views."""
    failed_designs = []
    for name, build in sorted(views["databases"].items()):
        failed_designs += [f"{name}/{design}" for design in build["failures"]]
    text = f"{plural(len(batch['databases']), 'database')} copied, {len(changed(jobs))} with changes"
    if failed_designs:
        text += f"; views that could not be built: {name_list(failed_designs)}"
    return text


def assess(batch: Facts, result: Facts, accept: str | Sequence[str]) -> Result:
    """Return the batch with the verified databases in its state, and the other pending ones in "failed".

    result is that of couchdb_compare, and lists in "recopied" the databases that were replicated a second time.
    A failed database keeps the entry that it had in the state.
    """
    accepted = set(accepted_ids(accept)) - {LOSS}
    in_use = set(batch["in_use"])
    recopied = set(result.get("recopied", ()))
    entries = dict(batch["state"]["databases"])
    failed = {}
    for name in batch["pending"]:
        entry = entries[name]
        comparison = result["databases"].get(name)
        is_merged = bool(entry.get("merged")) or OCCUPIED in accepted
        assessment = Assessment(name, comparison, entry, in_use=name in in_use, merged=is_merged)
        notes = assessment.notes
        if name in recopied:
            notes.append(
                f"{name}: documents were missing in the new cluster, so it was replicated again from the start"
            )
        counts = document_counts(comparison)
        are_problems_accepted = set(assessment.problems) <= accepted
        if not are_problems_accepted or not _has_usable_marks(comparison):
            failed[name] = {"counts": counts, "notes": notes, "problems": assessment.problems}
            continue
        if name in in_use:  # the clients' writes count from the last verification before the switch
            since = entry.get("since", 0)
        else:
            since = comparison["marks"]["target"]["seq"]
        entries[name] = {
            **entry,
            "counts": counts,
            "notes": notes,
            "accepted": assessment.problems,
            "marks": comparison["marks"],
            "engines": batch["engines"],
            "since": since,
            "written": False,
            "reopened": False,
        }
    return {**batch, "state": {**batch["state"], "databases": entries}, "failed": failed}


def _has_usable_marks(comparison: Facts | None) -> bool:
    """Return whether a comparison has the marks by which later runs detect changes."""
    if not comparison or "marks" not in comparison:
        return False
    # A result with a failed database is masked throughout, which can garble a sequence that contains the password.
    return MASK not in str(comparison["marks"])


def document_counts(result: Facts | None) -> list[int]:
    """Return how many documents the source has, and how many of them the target has with all their revisions."""
    if not result or result.get("failed"):
        return [0, 0]
    total = result["documents"]["source"]
    return [total, total - result["differences"]["missing"] - result["differences"]["revisions"]]


def verdict(batch: Facts, old: Facts, new: Facts, accept: str | Sequence[str]) -> Result:
    """Judge an assessed batch. Return its comparison record, the objection ("" if it passes), a detail and a headline.

    old and new are results of couchdb_info after the comparison. Raises FleetError if either has failed.
    """
    for info in (old, new):
        if "version" not in info:
            raise FleetError(f"The final check for changes failed: {info['msg']}")
    entries = {name: batch["failed"].get(name) or batch["state"]["databases"][name] for name in batch["databases"]}
    problems = _listed_problems(entries, "problems") + _final_problems(batch, entries, old, new)
    allowed = set(accepted_ids(accept)) - {LOSS, LATE}
    blocking = [problem for problem in problems if problem.id not in allowed]
    accepted = [problem for problem in problems if problem.id in allowed]
    accepted += _listed_problems(entries, "accepted")
    record = _comparison_record(batch, entries, blocking, accepted)

    blocking_differences = [problem for problem in blocking if not problem.is_gap]
    remarks = [f"accepted: {problem.text}" for problem in accepted] + record["notes"]
    outcome = "verified"
    if accepted:
        outcome += f" with {plural(len(accepted), 'accepted exception')}"
    return {
        "record": record,
        "acceptable": sorted({problem.id for problem in blocking} - {LOSS, LATE}),
        "objection": _difference_message(blocking_differences) if blocking_differences else objection(record),
        "detail": "; ".join([record["sentence"], *_at_most(remarks, SHOWN_IN_MESSAGE)]),
        "headline": f"{plural(len(entries), 'database')} {outcome} in the new cluster",
    }


def _listed_problems(entries: Facts, key: str) -> list[Problem]:
    """Return what the entries list under a key: "problems" of failed databases, or "accepted" of verified ones."""
    problems = []
    for entry in entries.values():
        for id_, texts in entry.get(key, {}).items():
            problems += [Problem(id_, text) for text in texts]
    return problems


def _final_problems(batch: Facts, entries: Facts, old: Facts, new: Facts) -> list[Problem]:
    """Return what the last query of both clusters shows: databases and writes that came too late, and access."""
    problems = []
    for name in select(old, batch["patterns"]).databases:
        if name not in entries:
            problems.append(Problem(ACCEPT_PARTIAL, f"database {name}, created during the run"))
    for name, entry in entries.items():
        if not _is_left_alone(name, batch) and changes(entry, "source", old["details"].get(name)):
            problems.append(Problem(LATE, f"{name}: changed in the old cluster during the run"))
    for finding in access_findings(batch, old, new):
        problems.append(Problem(finding["id"], finding["message"]))
    return problems


def _is_left_alone(name: str, batch: Facts) -> bool:
    """Return whether an earlier run has finished a database, and this one does not copy it again."""
    return bool(batch["state"]["databases"][name].get("finished")) and name not in batch["pending"]


def _comparison_record(batch: Facts, entries: Facts, blocking: list[Problem], accepted: list[Problem]) -> Verification:
    source_documents = 0
    target_documents = 0
    for entry in entries.values():
        in_source, in_target = entry["counts"]
        source_documents += in_source
        target_documents += in_target
    before = {"databases": len(entries), "documents": source_documents}
    after = {"databases": len(entries), "documents": target_documents}
    if batch["unselected"]:
        before["unselected"] = batch["unselected"]
        after["unselected"] = batch["unselected"]
    differences = [problem.text for problem in blocking + accepted if not problem.is_gap]
    gaps = [problem.text for problem in blocking + accepted if problem.is_gap]
    has_blocking_difference = any(not problem.is_gap for problem in blocking)
    has_blocking_gap = any(problem.is_gap for problem in blocking)
    return {
        "level": "documents",
        "method": "revisions",
        "before": before,
        "after": after,
        "sentence": f"compared the revisions of {plural(source_documents, 'document')} in {plural(len(entries), 'database')},"
        " sampled content, properties, security, and the results of indexes and functions",
        "differences": _at_most(differences, SHOWN_IN_REPORT),
        "skipped": _at_most(gaps, SHOWN_IN_REPORT),
        "notes": _at_most(_notes(batch, entries), SHOWN_IN_REPORT),
        "differences_accepted": bool(differences) and not has_blocking_difference,
        "partial_accepted": bool(gaps) and not has_blocking_gap,
    }


def _notes(batch: Facts, entries: Facts) -> list[str]:
    """Return the notes on the batch, followed by those on each database."""
    notes = []
    if batch["remaining"]:
        notes.append(f"not in this batch and not migrated yet: {name_list(batch['remaining'])}")
    if left_alone := [name for name in entries if _is_left_alone(name, batch)]:
        notes.append(f"finished earlier, and neither copied nor compared again: {name_list(left_alone)}")
    for name in batch["orphaned"]:
        notes.append(f"{name}: deleted in the old cluster; the migration does not delete its copy")
    source_marks = [entry["marks"]["source"] for entry in entries.values() if "marks" in entry]
    if any(mark["local"] is None for mark in source_marks):
        notes.append("the old cluster cannot list _local documents, so they were not migrated")
    for entry in entries.values():
        notes.extend(entry.get("notes", ()))
    return notes


def _difference_message(differences: Sequence[Problem]) -> str:
    """Return the error message for differences, with one remedy for each id."""
    distinct_ids = dict.fromkeys(difference.id for difference in differences)
    remedies = [_remedy(id_) for id_ in distinct_ids]
    shown = _at_most([difference.text for difference in differences], SHOWN_IN_MESSAGE)
    return f"The clusters differ. {'; '.join(shown)}. What to do: {'; '.join(remedies)}. Then run again."


def _remedy(id_: str) -> str:
    remedy = REMEDIES.get(id_, "run again to see the finding")
    if id_ in (LOSS, LATE):
        return remedy
    return f"{remedy}, or add {id_} to fleet_accept"


def _at_most(texts: list[str], limit: int) -> list[str]:
    """Return the first texts, and one more that counts the rest."""
    if len(texts) <= limit:
        return texts
    return [*texts[:limit], f"and {len(texts) - limit} more"]
