# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns module results into the new state, the comparison record (module_utils/_verdict.py) and messages."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ....module_utils._errors import MASK, FleetError, name_list
from ....module_utils._text import plural
from ....module_utils._verdict import ACCEPT_PARTIAL, accepted_ids, objection
from ..._records import Facts, Verification
from .batch import OCCUPIED, select
from .differences import (
    LATE,
    LOSS,
    REMEDIES,
    Assessment,
)
from .findings import access_findings
from .state import changes

IN_REPORT, IN_MESSAGE = 200, 10


def changed(result: Facts) -> list[str]:
    """Return the databases for which couchdb_replication had, or would have, something to copy."""
    return sorted(name for name, one in result["databases"].items() if one["changed"])


def rejected(result: Facts) -> list[str]:
    """Return the databases in which the new cluster rejected documents."""
    return sorted(name for name, one in result["databases"].items() if one["doc_write_failures"])


def incomplete(result: Facts) -> list[str]:
    """Return the databases in which couchdb_compare found missing documents or revisions."""
    counts = {name: one.get("differences", {}) for name, one in result["databases"].items()}
    return sorted(name for name, found in counts.items() if found.get("missing") or found.get("revisions"))


def losses(result: Facts) -> list[str]:
    """Describe what is missing, according to couchdb_compare."""
    found = (Assessment(name, result["databases"][name], {}, False, False) for name in incomplete(result))
    return _first([text for one in found for text in one.problems[LOSS]], IN_MESSAGE)


def copy_summary(batch: Facts, jobs: Facts, views: Facts) -> str:
    """Describe a copy phase. views is the new cluster's result of couchdb_views."""
    failed = [f"{name}/{design}" for name, one in sorted(views["databases"].items()) for design in one["failures"]]
    text = f"{plural(len(batch['databases']), 'database')} copied, {len(changed(jobs))} with changes"
    return f"{text}; views that could not be built: {name_list(failed)}" if failed else text


def assess(batch: Facts, result: Facts, accept: Any) -> dict[str, Any]:
    """Return the batch with the verified databases in its state, and the others in "failed"."""
    accept = set(accepted_ids(accept)) - {LOSS}
    entries, in_use, failed = dict(batch["state"]["databases"]), set(batch["in_use"]), {}
    recopied = set(result.get("recopied", ()))
    for name in batch["pending"]:
        entry, one = entries[name], result["databases"].get(name)
        merged = bool(entry.get("merged")) or OCCUPIED in accept
        found = Assessment(name, one, entry, name in in_use, merged)
        if name in recopied:
            found.notes.append(
                f"{name}: documents were missing in the new cluster, so it was replicated again from the start"
            )
        outcome = {"counts": document_counts(one), "notes": found.notes}
        # A result with a failed database is masked throughout, which can garble a sequence that contains the password.
        if set(found.problems) <= accept and one and "marks" in one and MASK not in str(one["marks"]):
            since = entry.get("since", 0) if name in in_use else one["marks"]["target"]["seq"]
            entries[name] = {
                **entry,
                **outcome,
                "accepted": found.problems,
                "marks": one["marks"],
                "engines": batch["engines"],
                "since": since,
                "written": False,
            }
        else:
            failed[name] = {**outcome, "problems": found.problems}
    return {**batch, "state": {**batch["state"], "databases": entries}, "failed": failed}


def document_counts(result: Facts | None) -> list[int]:
    """Return how many documents the source has, and how many of them the target has."""
    if not result or result.get("failed"):
        return [0, 0]
    total = result["documents"]["source"]
    return [total, total - result["differences"]["missing"] - result["differences"]["revisions"]]


def verdict(batch: Facts, old: Facts, new: Facts, accept: Any) -> dict[str, Any]:
    """Return the comparison record of an assessed batch, why it does not pass ("" if it does), and a summary.

    old is the source's couchdb_info after the comparison, which shows writes and databases that came too late.
    """
    for info in (old, new):
        if "version" not in info:
            raise FleetError(f"The final check for changes failed: {info['msg']}")
    entries = {name: batch["failed"].get(name) or batch["state"]["databases"][name] for name in batch["databases"]}
    late = [name for name, entry in entries.items() if changes(entry, "source", old["details"].get(name))]
    problems = [pair for entry in entries.values() for pair in _pairs(entry.get("problems", {}))]
    problems += [
        (ACCEPT_PARTIAL, f"database {name}, created during the run")
        for name in select(old, batch["patterns"])[0]
        if name not in entries
    ]
    problems += [(LATE, f"{name}: changed in the old cluster during the run") for name in late]
    problems += [(one["id"], one["message"]) for one in access_findings(batch, old, new)]
    allowed = set(accepted_ids(accept)) - {LOSS, LATE}
    blocking = [pair for pair in problems if pair[0] not in allowed]
    accepted = [pair for pair in problems if pair[0] in allowed] + [
        pair for entry in entries.values() for pair in _pairs(entry.get("accepted", {}))
    ]
    record = _record(batch, entries, blocking, accepted)
    detail = [
        record["sentence"],
        *_first([f"accepted: {text}" for _id, text in accepted] + record["notes"], IN_MESSAGE),
    ]
    state = f"verified with {plural(len(accepted), 'accepted exception')}" if accepted else "verified"
    return {
        "record": record,
        "objection": _failure([pair for pair in blocking if pair[0] != ACCEPT_PARTIAL]) or objection(record),
        "detail": "; ".join(detail),
        "headline": f"{plural(len(entries), 'database')} {state} in the new cluster",
    }


def _record(
    batch: Facts, entries: Facts, blocking: list[tuple[str, str]], accepted: list[tuple[str, str]]
) -> Verification:
    before, after = (sum(entry["counts"][side] for entry in entries.values()) for side in (0, 1))
    differences = [text for id_, text in blocking + accepted if id_ != ACCEPT_PARTIAL]
    skipped = [text for id_, text in blocking + accepted if id_ == ACCEPT_PARTIAL]
    notes = [f"not in this batch and not migrated yet: {name_list(batch['remaining'])}"] if batch["remaining"] else []
    notes += [
        f"{name}: deleted in the old cluster; the migration does not delete its copy" for name in batch["deleted"]
    ]
    if any(entry["marks"]["source"]["local"] is None for entry in entries.values() if "marks" in entry):
        notes.append("the old cluster cannot list _local documents, so they were not migrated")
    left = {"unselected": batch["unselected"]} if batch["unselected"] else {}
    return {
        "level": "documents",
        "method": "revisions",
        "before": {"databases": len(entries), "documents": before, **left},
        "after": {"databases": len(entries), "documents": after, **left},
        "sentence": f"compared the revisions of {plural(before, 'document')} in {plural(len(entries), 'database')},"
        " sampled content, properties, security, and the results of indexes and functions",
        "differences": _first(differences, IN_REPORT),
        "skipped": _first(skipped, IN_REPORT),
        "notes": _first(notes + [text for entry in entries.values() for text in entry["notes"]], IN_REPORT),
        "differences_accepted": bool(differences) and all(id_ == ACCEPT_PARTIAL for id_, _text in blocking),
        "partial_accepted": bool(skipped) and all(id_ != ACCEPT_PARTIAL for id_, _text in blocking),
    }


def _failure(differences: Sequence[tuple[str, str]]) -> str:
    if not differences:
        return ""
    remedies = [
        REMEDIES.get(id_, "run again to see the finding")
        + ("" if id_ in (LOSS, LATE) else f", or add {id_} to fleet_accept")
        for id_ in dict(differences)
    ]
    shown = _first([text for _id, text in differences], IN_MESSAGE)
    return f"The clusters differ. {'; '.join(shown)}. What to do: {'; '.join(remedies)}. Then run again."


def _pairs(problems: Facts) -> list[tuple[str, str]]:
    return [(id_, text) for id_, texts in problems.items() for text in texts]


def _first(texts: list[str], most: int) -> list[str]:
    return [*texts[:most], f"and {len(texts) - most} more"] if len(texts) > most else texts
