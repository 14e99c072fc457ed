# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Translates the continuous queries of a server into tasks, none of which is verified yet.

1.x executes its queries one after another, but tasks run at the same time. So a task that reads the output of another
waits longer than that one. Nothing shows how long a run will take, but a task that keeps up ends within its period.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from .....module_utils._errors import FleetError, problem_of
from .....module_utils._influxdb.schedule.continuous import ContinuousQuery
from .....module_utils._influxdb.schedule.job import Place, may_overlap
from ...._records import Facts
from ...._records.influxdb import StoppedQuery, Translation, Translations
from .parse import Call, Pattern, PlainQuery, comparisons, parse
from .samples import sample_points, sample_time
from .schema import Schema, may_match
from .script import Script

SHORTEST_WAIT = 30
LONGEST_WAIT = 300
"""Seconds. Between the two, a task waits for one period of each task that it reads."""
MASK = "********"
"""Ansible puts this in place of a secret in a module's result."""


class _Candidate(NamedTuple):
    entry: Facts
    query: PlainQuery
    schema: Schema
    source: str
    target: str


def translate(entries: Sequence[Facts], buckets: Mapping[str, str]) -> Translations:
    """Return the tasks, each after those that it reads, and the other queries.

    entries: the result of query_sources.survey(). buckets: the name of the bucket for each DATABASE/POLICY.
    """
    definitions = {}
    candidates = {}
    stopped = []
    for entry in entries:
        name = entry["query"]
        try:
            definitions[name] = ContinuousQuery(None, name, entry["database"], entry["text"])
            candidates[name] = _candidate(entry, buckets)
        except FleetError as error:
            stopped.append(stop(entry, problem_of(error)))
    inputs = {name: _inputs(candidate.query, definitions, candidates) for name, candidate in candidates.items()}
    name_counts = Counter(entry["name"] for entry in entries)

    tasks = []
    # A task also waits for a query that gets none, because the operator will write that one.
    waits = {name: 0 for name in definitions if name not in candidates}
    depth = 0
    while ready := [name for name in candidates if name not in waits and inputs[name] <= waits.keys()]:
        for name in ready:
            candidate = candidates[name]
            ends = [waits[source] + _wait_for(definitions[source]) for source in inputs[name]]
            waits[name] = max(ends, default=0)
            has_unique_name = name_counts[candidate.entry["name"]] == 1
            try:
                tasks.append(_task(candidate, has_unique_name, inputs[name], waits[name], depth))
            except FleetError as error:
                stopped.append(stop(candidate.entry, problem_of(error)))
        depth += 1
    reason = "it may read its own output, or that of a query which does"
    stopped += [stop(candidate.entry, reason) for name, candidate in candidates.items() if name not in waits]
    return {"tasks": tasks, "stopped": stopped}


def stop(entry: Facts, reason: str) -> StoppedQuery:
    """Return the record of a continuous query, or of its translation, that gets no task."""
    return {"query": entry["query"], "text": entry["text"], "reason": reason}


def _candidate(entry: Facts, buckets: Mapping[str, str]) -> _Candidate:
    if MASK in entry["text"]:
        raise FleetError("its text contains influxdb_admin_password, which Ansible hides")
    query = parse(entry["query"], entry["database"], entry["text"])
    source = _bucket(query.definition.sources[0], buckets)
    target = _bucket(query.definition.target, buckets)
    if "schema" not in entry:
        raise FleetError(f"the fields of its source are unknown: {entry['error']}")
    schema = Schema(entry["schema"])
    schema.require_translatable(query)
    return _Candidate(entry, query, schema, source, target)


def _bucket(place: Place, buckets: Mapping[str, str]) -> str:
    policy = f"{place.database}/{place.policy}"
    if policy not in buckets:
        raise FleetError(f"2.x will have no bucket for {policy}")
    return buckets[policy]


def _inputs(
    query: PlainQuery, definitions: Mapping[str, ContinuousQuery], candidates: Mapping[str, _Candidate]
) -> set[str]:
    """Return the queries whose output a query may read. That can include itself."""
    read = [call.field for call in query.calls] + [comparison.name for comparison in comparisons(query.condition)]
    names = set()
    for name, other in definitions.items():
        if not may_overlap(query.definition.sources, other.targets):
            continue
        if name not in candidates:  # its fields are unknown
            names.add(name)
        elif any(_may_write(call, field) for call in candidates[name].query.calls for field in read):
            names.add(name)
    return names


def _may_write(call: Call, field: str | Pattern) -> bool:
    if isinstance(call.field, str):
        return may_match(field, call.output)
    return isinstance(field, Pattern) or field.startswith(call.output)


def _wait_for(query: ContinuousQuery) -> int:
    return min(max(query.every, SHORTEST_WAIT), LONGEST_WAIT)


def _task(candidate: _Candidate, has_unique_name: bool, inputs: set[str], wait: int, depth: int) -> Translation:
    entry = candidate.entry
    name = entry["name"] if has_unique_name else f"{entry['name']} on {entry['database']}"
    script = Script(candidate.query, candidate.schema, candidate.source, candidate.target, wait)
    moment = sample_time(candidate.query, depth)
    return {
        "query": entry["query"],
        "database": entry["database"],
        "text": entry["text"],
        "name": name,
        "flux": script.task(name),
        "wait": wait,
        "stored": script.stored(),
        "inputs": sorted(inputs),
        "sample_time": moment,
        "samples": sample_points(candidate.query, candidate.schema, moment),
    }
