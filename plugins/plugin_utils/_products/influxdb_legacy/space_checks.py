# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the shard spaces that a migration to InfluxDB 0.8 would create, before the server is changed.

Each list is checked in stages, and an error ends them: its structure, then its names and values, then the spaces in
combination. The last stage finds a space that no series reaches, data that would expire, and a missing catch-all space.
The replication factors of every well-formed list are compared with the cluster. The databases without requested spaces
all get the same derived ones, which are checked once. Expressions are compared with each other, not with the series.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ....module_utils._errors import FleetError
from ....module_utils._influxdb.legacy import shard_space
from ....module_utils._influxdb.legacy.client import segment
from ....module_utils._influxdb.legacy.shard_regex import EVERYTHING, check_regex, shape
from ....module_utils._text import plural
from ..._node.checks import finding, some
from ..._records import Finding, Severity
from .spaces import Space, as_module_result, check_structure, derived, replicas_of_0_7, with_defaults


class _Cluster(NamedTuple):
    servers: int
    replicas: int  # that 0.7 kept
    data_age: str | None  # as a duration; None if no shard starts in the past


class _Problem(NamedTuple):
    message: str
    remedy: str


class _FindingKind(NamedTuple):
    id: str
    severity: Severity
    remedy: str


_FINDINGS: Mapping[tuple[str, str], _FindingKind] = {
    ("unreachable", "error"): _FindingKind(
        "shard-space-unreachable",
        "error",
        "put the more specific space first in the list, or remove the unreachable one",
    ),
    ("overlap", "warning"): _FindingKind(
        "shard-space-overlap",
        "warning",
        "make the expressions disjoint, unless the overlap is intended",
    ),
    ("unknown", "info"): _FindingKind("shard-space-unknown", "info", "compare the two expressions manually"),
    ("expires", "error"): _FindingKind(
        "shard-space-expires",
        "blocker",
        "set a longer retentionPolicy, or inf; accept this finding if that data is not needed",
    ),
    ("lengths", "warning"): _FindingKind(
        "shard-space-lengths",
        "blocker",
        "give the spaces of a database one shardDuration; accept this finding if no query reads series of several spaces",
    ),
    ("no-catch-all", "warning"): _FindingKind(
        "shard-space-default",
        "blocker",
        "end the list with a space for /.*/; accept this finding if every series is matched for certain",
    ),
}
"""By kind and severity of a result of shard_space.findings().

A specific space before a general one is intended, and not listed.
"""

_CREATION_ADVICE = re.compile("[:.] [Cc]reate .*")
"""Advice about creation order, which does not apply to a list in evaluation order."""


def check_spaces(
    databases: Sequence[str],
    requested: Mapping[str, Any],
    settings: Mapping[str, Any],
    servers: int,
    oldest_start: int | None,
    now: int,
) -> list[Finding]:
    """Return the findings about the requested and the derived spaces.

    requested has the spaces by database, and servers is the size of the cluster. oldest_start is the Unix time at which
    the oldest shard starts, or None without shards.
    """
    data_age = None
    if oldest_start is not None and oldest_start < now:
        data_age = f"{now - oldest_start}s"
    cluster = _Cluster(servers, replicas_of_0_7(settings, servers), data_age)

    findings = list(_check_databases(databases, requested))
    for database in databases:
        if database not in requested:
            continue
        owner = f"Database {database}"
        if errors := check_structure(owner, requested[database]):
            findings += errors
        else:
            findings += _check_list(owner, with_defaults(requested[database], cluster.replicas), cluster)
    if any(database not in requested for database in databases):
        findings += _check_list("Databases with spaces derived from [sharding]", derived(settings), cluster)
    return findings


def _check_databases(databases: Sequence[str], requested: Mapping[str, Any]) -> Iterator[Finding]:
    """Yield errors for databases whose names the API cannot address, and for requested ones that do not exist."""
    for database in databases:
        if problem := _problem_with(database, segment):
            message = f"Cannot create shard spaces for this database: {problem.message}"
            remedy = "copy its data into a database of another name and drop it before the upgrade"
            yield finding("shard-space-database", "error", message, remedy)
    existing = some(sorted(databases)) or "none"
    for database in sorted(set(requested) - set(databases)):
        message = f"Shard spaces are given for the database {database}, which the server does not have"
        remedy = f"correct its name, or leave it out. Databases of the server: {existing}"
        yield finding("shard-space-database", "error", message, remedy)


def _check_list(owner: str, spaces: list[Space], cluster: _Cluster) -> list[Finding]:
    """Return the findings about a well-formed list of spaces. owner begins each message."""
    findings = list(_check_names(owner, spaces))
    for space in spaces:
        findings += _check_values(owner, space)
    if not findings:
        findings += _check_combination(owner, spaces, cluster.data_age)
    for space in spaces:
        findings += _check_replication(owner, space, cluster)
    return findings


def _check_names(owner: str, spaces: list[Space]) -> Iterator[Finding]:
    names = [space["name"] for space in spaces]
    for name in sorted(set(names)):
        if names.count(name) > 1:
            message = f"{owner}: {names.count(name)} shard spaces are named {name}"
            yield finding("shard-space-name", "error", message, "give each a unique name")


def _check_values(owner: str, space: Space) -> Iterator[Finding]:
    validators: dict[str, Callable[[str], object]] = {
        "name": segment,
        "regex": check_regex,
        "retentionPolicy": shard_space.retention,
        "shardDuration": shard_space.shard_duration,
    }
    is_valid = True
    for field, validate in validators.items():
        if problem := _problem_with(space[field], validate):
            is_valid = False
            message = f"{owner}, shard space {space['name']}: {problem.message}"
            yield finding("shard-space-value", "error", message, problem.remedy)
    if is_valid and space["name"] == "default" and shape(space["regex"]) != EVERYTHING:
        message = (
            f"{owner}: the shard space named default receives all unmatched series, but its regex is {space['regex']}"
        )
        yield finding("shard-space-name", "error", message, "give it another name")


def _problem_with(value: str, validate: Callable[[str], object]) -> _Problem | None:
    """Return the error that a validator of the modules raises for a value, with the server's field names."""
    try:
        validate(value)
    except FleetError as error:
        return _Problem(_with_server_names(error.description), _with_server_names(error.remedy))
    return None


def _with_server_names(text: str) -> str:
    for module_name, server_name in shard_space.NAMES:
        text = text.replace(module_name, server_name)
    return text


def _check_combination(owner: str, spaces: list[Space], data_age: str | None) -> Iterator[Finding]:
    """Yield the findings about the order, the overlaps and the retention of spaces with valid values."""
    for result in shard_space.findings(as_module_result(owner, spaces), [owner], data_age):
        kind = _FINDINGS.get((result["kind"], result["severity"]))
        if kind:
            text = _CREATION_ADVICE.sub("", result["text"])
            subjects = [owner, *_definition(result["space"], spaces)]
            yield finding(kind.id, kind.severity, f"{owner}: {text}", kind.remedy, subjects=subjects)


def _definition(name: str | None, spaces: list[Space]) -> list[str]:
    """Return what decides which points a space keeps."""
    return [f"{name}|{space['regex']}|{space['retentionPolicy']}" for space in spaces if space["name"] == name]


def _check_replication(owner: str, space: Space, cluster: _Cluster) -> Iterator[Finding]:
    factor = space["replicationFactor"]
    setting = f"{owner}, shard space {space['name']}: replicationFactor is {factor}"
    if factor > cluster.servers:
        message = f"{setting}, and the cluster has {plural(cluster.servers, 'server')}"
        remedy = "lower it, or bring the other servers into the cluster first"
        yield finding("shard-space-replication", "error", message, remedy)
    elif factor < cluster.replicas:
        message = f"{setting}, and 0.7 kept {cluster.replicas} replicas"
        remedy = f"set it to {cluster.replicas}, unless fewer replicas are intended"
        yield finding("shard-space-fewer-copies", "warning", message, remedy)
