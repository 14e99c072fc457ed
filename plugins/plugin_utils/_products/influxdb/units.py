# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps the value of sizes and durations in a configuration that goes to an earlier InfluxDB 1.x.

Later versions accept more units, for more keys, and an earlier one does not start with them. All accept a plain number,
so such a value is rewritten as one. The service's environment is the operator's, and is only checked.

Source: the types in the configuration structs of influxdata/influxdb, from v0.10.3 to master-1.x.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ....module_utils._errors import FleetError
from ....module_utils._influxdb.server.units import nanoseconds, size_in_bytes
from ....module_utils._version_rules.influxdb import FREE_UNITS, SIZE_SUFFIXES, SIZE_SUFFIXES_IN_VARIABLES
from ....module_utils._version_rules.table import Rule
from ..._toml import MARK, parse, source_text
from ..._versions import Release, release
from . import keys
from .keys import Place

ENGINE_SIZES = (
    ("data", "aggressive-points-per-block"),
    ("data", "cache-max-memory-size"),
    ("data", "cache-snapshot-memory-size"),
    ("data", "compact-throughput"),
    ("data", "compact-throughput-burst"),
    ("data", "max-index-log-file-size"),
)
"""These take the SIZE_SUFFIXES. The following keys take only numbers before FREE_UNITS."""
OTHER_SIZES = (
    ("collectd", "read-buffer"),
    ("data", "tar-stream-buffer-size"),
    ("flux-controller", "query-initial-memory-bytes"),
    ("flux-controller", "query-max-memory-bytes"),
    ("flux-controller", "total-max-memory-bytes"),
    ("http", "max-body-size"),
    ("subscriber", "total-buffer-bytes"),
    ("udp", "read-buffer"),
)
DURATIONS = (("http", "enqueued-write-timeout"),)
PLACES = (*ENGINE_SIZES, *OTHER_SIZES, *DURATIONS)

_SUFFIXED = re.compile(r"[0-9]+[kmgKMG]?")
_LISTENER_NUMBER = re.compile(r"_[0-9]+(?=_)")


def readable_by(version: str, text: str) -> str:
    """Return a configuration with a number in place of each value whose unit a version cannot read."""
    document = parse(text.removeprefix(MARK), "The configuration")
    is_rewritten = False
    for section, table in _tables(document):
        for key, value in list(table.items()):
            number = _needed_number((section, key.lower()), value, release(version), SIZE_SUFFIXES)
            if number is not None:
                table[key] = number
                is_rewritten = True
    return source_text(document) if is_rewritten else text


def require_readable_variables(version: str, environment: Mapping[str, str]) -> None:
    """Raise FleetError if a version cannot read a unit in the service's environment."""
    places = {keys.variable(place): place for place in PLACES}
    assignments = []
    for name, value in sorted(environment.items()):
        place = places.get(_LISTENER_NUMBER.sub("", name))
        if place is None or value.lstrip("+-").isdigit():
            continue
        number = _needed_number(place, value, release(version), SIZE_SUFFIXES_IN_VARIABLES)
        if number is not None:
            assignments.append(f"{name}={number}")
    if assignments:
        raise FleetError(
            f"{version} cannot read a unit that the service's environment uses",
            remedy=f"set {', '.join(assignments)}, which means the same, and restart the service",
        )


def _tables(document: Mapping[str, Any]) -> Iterator[tuple[str, Any]]:
    """Yield each section and each entry of a listener, with its name in lowercase."""
    for name, item in document.items():
        tables = item if isinstance(item, list) else [item]
        for table in tables:
            if isinstance(table, Mapping):
                yield name.lower(), table


def _needed_number(place: Place, value: Any, version: Release, suffixes: Rule) -> int | None:
    """Return the number that a version needs in place of a text, or None. suffixes: from when k, m and g are read."""
    if place not in PLACES or not isinstance(value, str):
        return None
    if FREE_UNITS.applies_to(version) or not keys.BY_PLACE[place].read_by(version):
        return None
    if place in ENGINE_SIZES and suffixes.applies_to(version) and _SUFFIXED.fullmatch(value):
        return None
    if place in DURATIONS:
        duration = nanoseconds(value)
        return None if duration is None else round(duration)
    return size_in_bytes(value)
