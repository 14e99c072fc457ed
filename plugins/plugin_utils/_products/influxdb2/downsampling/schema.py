# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the sources of a continuous query hold, and whether one Flux script can treat all of that as InfluxQL does.

InfluxQL has one list of fields for all sources of a statement, each with one type, and takes a name that is no field of
a measurement for a tag. Flux treats each series by itself. A query for which that makes a difference is refused.
Not seen: fields and tags that clients begin to write after the conversion.
"""

from __future__ import annotations

import re

from .....module_utils._errors import FleetError
from ...._records import Facts
from .parse import Comparison, Pattern, PlainQuery, comparisons

NUMBERS = frozenset(("float", "integer", "unsigned"))
ALWAYS_FLOAT = ("mean", "median", "stddev")
RESERVED = frozenset(("_field", "_measurement", "_name", "_rank", "_rest", "_start", "_stop", "_time", "_value"))
"""The columns of Flux and of the translations, and InfluxQL's name for the measurement."""


class Schema:
    """summary: as module_utils/_influxdb/conversion/query_sources.py returns it."""

    def __init__(self, summary: Facts) -> None:
        self.types: dict[str, set[str]] = {field: set(types) for field, types in summary["fields"]}
        self.tags = set(summary["tags"])
        self.measurement: str = summary["measurement"]
        self._partial_fields = set(summary["partial_fields"])

    def fields(self, selector: str | Pattern) -> list[str]:
        """Return the stored fields that a call may read."""
        return [field for field in self.types if may_match(selector, field)]

    def is_field(self, comparison: Comparison) -> bool:
        """Return whether a comparison is known to be about a field. Only those can equal a number or a boolean."""
        if comparison.cast:
            return comparison.cast == "field"
        return comparison.name in self.types or not isinstance(comparison.value, (str, Pattern))

    def may_be_field(self, comparison: Comparison) -> bool:
        """Also return True for a name that the sources do not have yet."""
        return self.is_field(comparison) or (not comparison.cast and comparison.name not in self.tags)

    def require_translatable(self, query: PlainQuery) -> None:
        """Raise FleetError with the reason if a task would treat the stored names or types differently."""
        compared = list(comparisons(query.condition))
        for comparison in compared:
            self._require_comparable(comparison)
        read = {field for call in query.calls for field in self.fields(call.field)}
        columns = self.tags.union(query.tags or (), (comparison.name for comparison in compared))
        if any(self.may_be_field(comparison) for comparison in compared):  # fields then become columns
            if both := sorted(self.tags & read):
                raise FleetError(f'"{both[0]}" is both a field and a tag')
            columns |= read
        if reserved := sorted(columns & RESERVED):
            raise FleetError(f'Flux reserves the name "{reserved[0]}"')
        for call in query.calls:
            for field in self.fields(call.field):
                types = self.types[field]
                counts_numbers = call.function == "count" and types <= NUMBERS
                if len(types) > 1 and call.function not in ALWAYS_FLOAT and not counts_numbers:
                    raise FleetError(f'the field "{field}" has several types')

    def _require_comparable(self, comparison: Comparison) -> None:
        name = comparison.name
        if name in self.types and name in self.tags:
            raise FleetError(f'"{name}" is both a field and a tag')
        if not self.is_field(comparison):
            fits = isinstance(comparison.value, (str, Pattern))
        else:
            fits = name not in self.tags and self.types.get(name, set()) <= types_of(comparison.value)
        if not fits:
            raise FleetError(f'it compares "{name}" with a value of another type')
        if name in self._partial_fields and isinstance(comparison.value, (str, Pattern, bool)):
            raise FleetError(f'it compares the field "{name}", which only some of its measurements have')


def types_of(value: object) -> frozenset[str]:
    """Return the types of the fields that can be compared with a constant."""
    if isinstance(value, bool):
        return frozenset(["boolean"])
    if isinstance(value, (str, Pattern)):
        return frozenset(["string"])
    return NUMBERS


def may_match(selector: str | Pattern, name: str) -> bool:
    """Return whether a name is selected. An expression that Python cannot read may select any."""
    if isinstance(selector, str):
        return selector == name
    if "[[" in selector.text:  # Python warns of Go's classes, such as [[:digit:]], and reads them differently
        return True
    try:
        return bool(re.search(selector.text, name))
    except re.error:
        return True
