# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans and validates the shard spaces for InfluxDB 0.8: those requested, or the equivalent of 0.7's sharding.

Spaces use the server's field names. Lists are in evaluation order, the most specific space first.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from operator import itemgetter
from typing import Any

from ....module_utils._errors import FleetError, split_remedy
from ....module_utils._influxdb.legacy.client import segment
from ....module_utils._influxdb.legacy.shard_regex import EVERYTHING, check_regex, shape
from ....module_utils._influxdb.legacy.shard_space import (
    DEFAULTS,
    NAMES,
    VALUES,
    findings,
    from_server,
    normalized,
    retention,
    shard_duration,
)
from ....module_utils._text import plural
from ..._node.checks import finding, some
from ..._records import Finding, Severity
from .config import DEFAULT_SHARDING

Space = dict[str, Any]

_SERVER = dict(NAMES)
_DEFAULTS = {_SERVER[name]: value for name, value in DEFAULTS.items()}
_KINDS: dict[str, type] = {"name": str, "regex": str, **{field: type(value) for field, value in _DEFAULTS.items()}}
_SPACES_OF_0_7 = (("long_term", "/^[A-Z].*/"), ("short_term", "/.*/"))
_OTHERS = "Databases with spaces derived from [sharding]"
_FORM = "give a list of shard spaces, each with name and regex; leave the database out to derive them from [sharding]"

_ADVICE = re.compile("[:.] [Cc]reate .*")
"""Advice about creation order, which does not apply to a list in evaluation order."""

# Id, severity and remedy for the results of findings(). A specific space before a general one is intended, and not listed.
_FINDINGS: Mapping[tuple[str, str], tuple[str, Severity, str]] = {
    ("unreachable", "error"): (
        "shard-space-unreachable",
        "error",
        "put the more specific space first in the list, or remove the unreachable one",
    ),
    ("overlap", "warning"): (
        "shard-space-overlap",
        "warning",
        "make the expressions disjoint, unless the overlap is intended",
    ),
    ("unknown", "info"): ("shard-space-unknown", "info", "compare the two expressions manually"),
    ("expires", "error"): (
        "shard-space-expires",
        "blocker",
        "set a longer retentionPolicy, or inf; accept this finding if that data is not needed",
    ),
    ("lengths", "warning"): (
        "shard-space-lengths",
        "warning",
        "give the spaces of a database one shardDuration, or query one space at a time",
    ),
    ("no-catch-all", "warning"): (
        "shard-space-default",
        "blocker",
        "end the list with a space for /.*/; accept this finding if every series is matched for certain",
    ),
}


def derived(settings: Mapping[str, Any]) -> list[Space]:
    """Return the two spaces that correspond to 0.7's [sharding].

    Both get the longer shard duration, because queries across different durations miss shards (see same_length).
    """
    sharding = settings["sharding"] or DEFAULT_SHARDING
    lengths = [sharding[name]["duration"] for name, _regex in _SPACES_OF_0_7]
    if not any(_error(shard_duration, length) for length in lengths):
        lengths = [max(lengths, key=shard_duration)] * len(lengths)
    return [
        {
            "name": name,
            "regex": regex,
            "retentionPolicy": "inf",
            "shardDuration": length,
            "replicationFactor": sharding["replication_factor"],
            "split": sharding[name]["split"],
        }
        for (name, regex), length in zip(_SPACES_OF_0_7, lengths, strict=True)
    ]


def planned_spaces(
    databases: Iterable[str], given: Mapping[str, Any], settings: Mapping[str, Any]
) -> dict[str, list[Space]]:
    """Return each database's requested or derived spaces, with defaults filled in. Raises FleetError for a malformed list."""
    return {
        database: _completed(database, given[database]) if database in given else derived(settings)
        for database in databases
    }


def _completed(database: str, spaces: Any) -> list[Space]:
    for error in _check_structure(f"Database {database}", spaces):
        raise FleetError(error["message"], None, error["remedy"], reason=error["id"])
    return [{**_DEFAULTS, **space} for space in spaces]


def check_spaces(
    databases: Sequence[str],
    given: Mapping[str, Any],
    settings: Mapping[str, Any],
    servers: int,
    oldest: int | None,
    now: int,
) -> list[Finding]:
    """Return the findings about the requested spaces.

    given: spaces by database; servers: cluster size; oldest: Unix time at which the oldest shard starts, or None.
    """
    age = f"{now - oldest}s" if oldest is not None and now > oldest else None
    replicas = min((settings["sharding"] or DEFAULT_SHARDING)["replication_factor"], servers)
    found = list(_check_databases(databases, given))
    for database in (one for one in databases if one in given):
        owner = f"Database {database}"
        errors = list(_check_structure(owner, given[database]))
        found += errors or _check_spaces(owner, _completed(database, given[database]), servers, replicas, age)
    if any(database not in given for database in databases):
        found += _check_spaces(_OTHERS, derived(settings), servers, replicas, age)
    return found


def _check_databases(databases: Sequence[str], given: Mapping[str, Any]) -> Iterator[Finding]:
    for message, _remedy in filter(None, (_error(segment, database) for database in databases)):
        remedy = "copy its data into a database of another name and drop it before the upgrade"
        yield finding(
            "shard-space-database", "error", f"Cannot create shard spaces for this database: {message}", remedy
        )
    remedy = f"correct its name, or leave it out. Databases of the server: {some(sorted(databases)) or 'none'}"
    for database in sorted(set(given) - set(databases)):
        message = f"Shard spaces are given for the database {database}, which the server does not have"
        yield finding("shard-space-database", "error", message, remedy)


# Structure


def _check_structure(owner: str, spaces: Any) -> Iterator[Finding]:
    if not (isinstance(spaces, list) and spaces and all(isinstance(space, Mapping) for space in spaces)):
        yield finding("shard-space-form", "error", f"{owner}: there is no list of shard spaces", _FORM)
        return
    for number, space in enumerate(spaces, 1):
        where = f"{owner}, shard space {space.get('name') or f'number {number}'}"
        yield from _unknown_fields(where, space)
        yield from _invalid_fields(where, space)


def _unknown_fields(where: str, space: Mapping[str, Any]) -> Iterator[Finding]:
    right = {_bare(field): field for field in _KINDS}
    for field in sorted(set(space) - set(_KINDS), key=str):
        remedy = f"write {right[_bare(field)]}" if _bare(field) in right else f"use only {', '.join(_KINDS)}"
        yield finding("shard-space-field", "error", f"{where}: the server has no field {field}", remedy)


def _bare(field: Any) -> str:
    return str(field).replace("_", "").replace("-", "").lower()


def _invalid_fields(where: str, space: Mapping[str, Any]) -> Iterator[Finding]:
    for field, kind in _KINDS.items():
        value = space.get(field, _DEFAULTS.get(field, ""))
        if value == "" and field not in _DEFAULTS:
            yield finding("shard-space-field", "error", f"{where}: {field} is missing", f"give {field}")
        elif not _fits(value, kind):
            expected = "text" if kind is str else "a whole number, 1 or more"
            yield finding("shard-space-field", "error", f"{where}: {field} is {value!r}", f"make it {expected}")


def _fits(value: Any, kind: type) -> bool:
    if kind is str:
        return isinstance(value, str)
    return isinstance(value, int) and not isinstance(value, bool) and value > 0


# Values


def _check_spaces(owner: str, spaces: list[Space], servers: int, replicas: int, age: str | None) -> list[Finding]:
    """Validate each space, then their order. replicas: 0.7's replication factor."""
    errors = [*_check_names(owner, spaces), *(error for space in spaces for error in _check_values(owner, space))]
    found = errors or list(_check_order(owner, spaces, age))
    return found + [one for space in spaces for one in _check_replication(owner, space, servers, replicas)]


def _check_names(owner: str, spaces: list[Space]) -> Iterator[Finding]:
    names = [space["name"] for space in spaces]
    for name in sorted({name for name in names if names.count(name) > 1}):
        message = f"{owner}: {names.count(name)} shard spaces are named {name}"
        yield finding("shard-space-name", "error", message, "give each a unique name")


def _check_values(owner: str, space: Space) -> Iterator[Finding]:
    checks = (
        (segment, space["name"]),
        (check_regex, space["regex"]),
        (retention, space["retentionPolicy"]),
        (shard_duration, space["shardDuration"]),
    )
    errors = [error for check, value in checks if (error := _error(check, value))]
    for message, remedy in errors:
        yield finding("shard-space-value", "error", f"{owner}, shard space {space['name']}: {message}", remedy)
    if not errors and space["name"] == "default" and shape(space["regex"]) != EVERYTHING:
        message = (
            f"{owner}: the shard space named default receives all unmatched series, but its regex is {space['regex']}"
        )
        yield finding("shard-space-name", "error", message, "give it another name")


def _error(check: Any, value: str) -> tuple[str, str] | None:
    """Return a check's message and remedy, with the server's field names."""
    try:
        check(value)
    except FleetError as error:
        text = str(error)
        for name, server in NAMES:
            text = text.replace(name, server)
        message, remedy = split_remedy(text)
        return message, remedy
    return None


def _check_order(owner: str, spaces: list[Space], age: str | None) -> Iterator[Finding]:
    for found in findings(_as_module_result(owner, spaces), [owner], age):
        if known := _FINDINGS.get((found["kind"], found["severity"])):
            id_, severity, remedy = known
            yield finding(id_, severity, f"{owner}: {_ADVICE.sub('', found['text'])}", remedy)


def _check_replication(owner: str, space: Space, servers: int, replicas: int) -> Iterator[Finding]:
    wanted = space["replicationFactor"]
    message = f"{owner}, shard space {space['name']}: replicationFactor is {wanted}"
    if wanted > servers:
        remedy = "lower it, or bring the other servers into the cluster first"
        yield finding(
            "shard-space-replication",
            "error",
            f"{message}, and the cluster has {plural(servers, 'server')}",
            remedy,
        )
    elif wanted < replicas:
        remedy = f"set it to {replicas}, unless fewer replicas are intended"
        yield finding("shard-space-fewer-copies", "warning", f"{message}, and 0.7 kept {replicas} replicas", remedy)


# Creation and verification


def in_order_of_creation(requested: Mapping[str, Sequence[Space]]) -> list[Space]:
    """Return the spaces to create, least specific first, because the server evaluates the newest first.

    Databases with the same space at the same position share an entry, and so a module call.
    """
    sharing: dict[tuple[int, tuple[tuple[str, Any], ...]], list[str]] = {}
    for database, spaces in requested.items():
        for place, space in enumerate(reversed(spaces)):
            sharing.setdefault((place, tuple(sorted(space.items()))), []).append(database)
    return [{**dict(space), "databases": sharing[place, space]} for place, space in sorted(sharing, key=itemgetter(0))]


def space_differences(requested: Mapping[str, Sequence[Space]], shown: Sequence[Mapping[str, Any]]) -> list[str]:
    """Describe how the spaces from influxdb_shard_space_info differ from the requested ones. 7d equals 168h."""
    return [
        f"Database {database}: {difference}"
        for database, spaces in requested.items()
        for difference in _differences(
            _as_module_result(database, spaces), [space for space in shown if space["database"] == database]
        )
    ]


def _differences(wanted: Sequence[Mapping[str, Any]], actual: Sequence[Mapping[str, Any]]) -> Iterator[str]:
    names, found = [space["name"] for space in wanted], {space["name"]: space for space in actual}
    yield from (f"there is no shard space {name}" for name in names if name not in found)
    yield from (f"unexpected shard space {name} ({found[name]['regex']})" for name in found if name not in names)
    for space in wanted:
        yield from _other_values(space, found.get(space["name"], space))
    order, expected = [name for name in found if name in names], [name for name in names if name in found]
    if order != expected:
        yield f"its shard spaces are evaluated in the order {', '.join(order)}, not {', '.join(expected)}"


def _other_values(wanted: Mapping[str, Any], actual: Mapping[str, Any]) -> Iterator[str]:
    for name, one, other in zip(VALUES, normalized(dict(wanted)), normalized(dict(actual)), strict=True):
        if one != other:
            yield f"{_SERVER[name]} of the shard space {wanted['name']} is {actual[name]}, not {wanted[name]}"


def _as_module_result(database: str, spaces: Iterable[Space]) -> list[dict[str, Any]]:
    """Return spaces in the format of influxdb_shard_space_info."""
    return [from_server({"database": database, **space}) for space in spaces]
