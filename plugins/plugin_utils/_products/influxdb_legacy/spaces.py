# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans the shard spaces for InfluxDB 0.8, and compares them with those that the server has.

A database gets the spaces that the operator requests for it, or else the equivalent of 0.7's [sharding]. Spaces use the
server's field names. Lists are in evaluation order, the most specific space first.
Only the structure of a requested list is checked here: its fields and their types. space_checks.py checks the values.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ....module_utils._errors import FleetError
from ....module_utils._influxdb.legacy.shard_space import (
    DEFAULTS,
    NAMES,
    VALUES,
    from_server,
    normalized,
    shard_duration,
)
from ..._node.checks import finding
from ..._records import Finding
from .config import DEFAULT_SHARDING

Space = dict[str, Any]

_SERVER_NAMES = dict(NAMES)
"""The server's name for each field of the modules."""

_DEFAULTS = {_SERVER_NAMES[name]: value for name, value in DEFAULTS.items()}
_FIELD_TYPES: dict[str, type] = {"name": str, "regex": str} | {field: type(value) for field, value in _DEFAULTS.items()}

_TERMS_OF_0_7 = {"long_term": "/^[A-Z].*/", "short_term": "/.*/"}
"""The series that 0.7 puts into each of its two kinds of shard."""


class _Placement(NamedTuple):
    """A space at a position in the order of creation."""

    position: int
    fields: tuple[tuple[str, Any], ...]


# Planning


def planned_spaces(
    databases: Iterable[str], requested: Mapping[str, Any], settings: Mapping[str, Any], servers: int = 1
) -> dict[str, list[Space]]:
    """Return each database's requested or derived spaces, with defaults. Raises FleetError for a malformed list."""
    spaces = {}
    for database in databases:
        if database in requested:
            _require_structure(database, requested[database])
            spaces[database] = with_defaults(requested[database], replicas_of_0_7(settings, servers))
        else:
            spaces[database] = derived(settings)
    return spaces


def with_defaults(spaces: Iterable[Mapping[str, Any]], replicas: int) -> list[Space]:
    """Complete the spaces. The server's own default of one replica would drop those that 0.7 kept."""
    return [{**_DEFAULTS, "replicationFactor": replicas, **space} for space in spaces]


def replicas_of_0_7(settings: Mapping[str, Any], servers: int) -> int:
    sharding = settings["sharding"] or DEFAULT_SHARDING
    return min(int(sharding["replication_factor"]), servers)


def derived(settings: Mapping[str, Any]) -> list[Space]:
    """Return the two spaces that correspond to 0.7's [sharding].

    Both get the longer shard duration, because queries across different durations miss shards (see same_length).
    """
    sharding = settings["sharding"] or DEFAULT_SHARDING
    durations = {term: sharding[term]["duration"] for term in _TERMS_OF_0_7}
    try:
        longest = max(durations.values(), key=shard_duration)
    except FleetError:
        pass  # each space keeps its own duration, and preflight reports the invalid one
    else:
        durations = dict.fromkeys(durations, longest)
    return [
        {
            "name": term,
            "regex": regex,
            "retentionPolicy": "inf",
            "shardDuration": durations[term],
            "replicationFactor": sharding["replication_factor"],
            "split": sharding[term]["split"],
        }
        for term, regex in _TERMS_OF_0_7.items()
    ]


def in_order_of_creation(planned: Mapping[str, Sequence[Space]]) -> list[Space]:
    """Return the spaces to create, least specific first, because the server evaluates the newest first.

    Databases with the same space at the same position share an entry, and so a module call. Its key databases has them.
    """
    databases_by_placement: dict[_Placement, list[str]] = {}
    for database, spaces in planned.items():
        for position, space in enumerate(reversed(spaces)):
            placement = _Placement(position, tuple(sorted(space.items())))
            databases_by_placement.setdefault(placement, []).append(database)
    placements = sorted(databases_by_placement, key=lambda placement: placement.position)
    return [{**dict(placement.fields), "databases": databases_by_placement[placement]} for placement in placements]


# Structure


def _require_structure(database: str, spaces: object) -> None:
    errors = check_structure(f"Database {database}", spaces)
    if errors:
        raise FleetError(errors[0]["message"], remedy=errors[0]["remedy"], reason=errors[0]["id"])


def check_structure(owner: str, spaces: object) -> list[Finding]:
    """Return errors unless spaces is a list of one or more spaces with valid fields. owner begins each message."""
    if not isinstance(spaces, list) or not spaces or not all(isinstance(space, Mapping) for space in spaces):
        remedy = "give a list of shard spaces, each with name and regex; leave the database out to derive them from [sharding]"
        return [finding("shard-space-form", "error", f"{owner}: there is no list of shard spaces", remedy)]
    errors: list[Finding] = []
    for number, space in enumerate(spaces, 1):
        name = space.get("name") or f"number {number}"
        label = f"{owner}, shard space {name}"
        errors += _unknown_fields(label, space)
        errors += _invalid_fields(label, space)
    return errors


def _unknown_fields(label: str, space: Mapping[str, Any]) -> Iterator[Finding]:
    field_by_letters = {_letters(field): field for field in _FIELD_TYPES}
    for field in sorted(set(space) - set(_FIELD_TYPES), key=str):
        intended = field_by_letters.get(_letters(field))
        remedy = f"write {intended}" if intended else f"use only {', '.join(_FIELD_TYPES)}"
        yield finding("shard-space-field", "error", f"{label}: the server has no field {field}", remedy)


def _letters(field: object) -> str:
    """Return a field's name in a form that is equal for retention_policy, retention-policy and retentionPolicy."""
    return str(field).replace("_", "").replace("-", "").lower()


def _invalid_fields(label: str, space: Mapping[str, Any]) -> Iterator[Finding]:
    complete_space = {**_DEFAULTS, **space}
    for field, field_type in _FIELD_TYPES.items():
        value = complete_space.get(field, "")
        is_required = field not in _DEFAULTS
        if is_required and value == "":
            yield finding("shard-space-field", "error", f"{label}: {field} is missing", f"give {field}")
        elif not _has_type(value, field_type):
            expected = "text" if field_type is str else "a whole number, 1 or more"
            yield finding("shard-space-field", "error", f"{label}: {field} is {value!r}", f"make it {expected}")


def _has_type(value: object, field_type: type) -> bool:
    """Return whether a value is text, or else a positive whole number, as the field requires."""
    if field_type is str:
        return isinstance(value, str)
    return isinstance(value, int) and not isinstance(value, bool) and value > 0


# Verification


def space_differences(planned: Mapping[str, Sequence[Space]], shown: Sequence[Mapping[str, Any]]) -> list[str]:
    """Describe how the spaces from influxdb_shard_space_info differ from the planned ones. 7d equals 168h."""
    differences = []
    for database, spaces in planned.items():
        wanted = as_module_result(database, spaces)
        actual = [space for space in shown if space["database"] == database]
        differences += [f"Database {database}: {difference}" for difference in _differences(wanted, actual)]
    return differences


def _differences(wanted: Sequence[Mapping[str, Any]], actual: Sequence[Mapping[str, Any]]) -> Iterator[str]:
    """Describe one database's missing and unexpected spaces, then different values, then a different order."""
    wanted_names = [space["name"] for space in wanted]
    actual_by_name = {space["name"]: space for space in actual}
    for name in wanted_names:
        if name not in actual_by_name:
            yield f"there is no shard space {name}"
    for name, space in actual_by_name.items():
        if name not in wanted_names:
            yield f"unexpected shard space {name} ({space['regex']})"
    for space in wanted:
        if space["name"] in actual_by_name:
            yield from _value_differences(space, actual_by_name[space["name"]])

    actual_order = [name for name in actual_by_name if name in wanted_names]
    wanted_order = [name for name in wanted_names if name in actual_by_name]
    if actual_order != wanted_order:
        yield f"its shard spaces are evaluated in the order {', '.join(actual_order)}, not {', '.join(wanted_order)}"


def _value_differences(wanted: Mapping[str, Any], actual: Mapping[str, Any]) -> Iterator[str]:
    wanted_values = normalized(dict(wanted))
    actual_values = normalized(dict(actual))
    for name, wanted_value, actual_value in zip(VALUES, wanted_values, actual_values, strict=True):
        if wanted_value != actual_value:
            yield f"{_SERVER_NAMES[name]} of the shard space {wanted['name']} is {actual[name]}, not {wanted[name]}"


def as_module_result(database: str, spaces: Iterable[Space]) -> list[dict[str, Any]]:
    """Return spaces in the format of influxdb_shard_space_info."""
    return [from_server({"database": database, **space}) for space in spaces]
