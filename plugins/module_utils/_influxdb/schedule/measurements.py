# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Splits a continuous query by measurement.

A function over several measurements opens a cursor for every field of any of them in every series, and can crash the
server if it is interrupted (api/live.py). The parts cost a fraction of that. They give the same result, except that the
whole statement has one list of fields, each with one type (RewriteFields in influxql). Where that matters, it is refused.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..api.query import quote
from .job import TOO_LARGE

MAX_MEASUREMENTS = 10000
NUMBERS = frozenset(("float", "integer", "unsigned", None))
"""Before 1.0, the server does not report types."""
ALWAYS_FLOAT = frozenset(("mean", "median", "stddev"))

Measurement = collections.namedtuple("Measurement", ["name", "source", "fields"])
"""source: the quoted name with its database and policy. fields: the set of types of each, by name."""
Usage = collections.namedtuple("Usage", ["selection", "condition", "has_wildcard", "functions", "fills"])
"""How a statement uses fields. The first two are its text before and after WHERE."""


def find(api, sources, usage):
    # type: (t.Any, list[t.Any], Usage) -> list[Measurement]
    """Return the measurements with the fields that a statement may use. sources: the text and the Place of each."""
    measurements = []
    for text, place in sources:
        fields_by_name = collections.defaultdict(dict)  # type: dict[str, dict[str, set[str]]]
        for row in api.stream(u"SHOW FIELD KEYS FROM " + text, place.database):
            field = row["fieldKey"]
            if usage.has_wildcard or _mentions(usage.selection, field) or _mentions(usage.condition, field):
                fields_by_name[row["_name"]].setdefault(field, set()).add(row.get("fieldType"))
            if len(fields_by_name) > MAX_MEASUREMENTS:
                raise FleetError(TOO_LARGE)
        for name, fields in sorted(fields_by_name.items()):
            measurements.append(Measurement(name, quote(place.database, place.policy, name), fields))
    return measurements


def parts(measurements, usage, keeps_types=True):
    # type: (list[Measurement], Usage, bool) -> list[str]
    """Return the source of each part. Raises FleetError if the parts could have another result than the whole.

    Without keeps_types, they still have all its values, but perhaps in other types, and further ones.
    """
    if len({each.name for each in measurements}) < len(measurements):
        raise FleetError("it merges measurements of the same name")
    is_float = usage.functions <= ALWAYS_FLOAT
    if is_float:
        measurements = [each for each in measurements if _has_numbers(each)]
    types_by_field = collections.defaultdict(list)  # type: dict[str, list[set[str]]]
    for each in measurements:
        for field, types in each.fields.items():
            types_by_field[field].append(types)
    for field, occurrences in types_by_field.items():
        if len(occurrences) < len(measurements) and (usage.fills or _mentions(usage.condition, field)):
            raise FleetError("it fills or compares a field that only some of its measurements have")
        all_types = set().union(*occurrences)  # type: set[str]
        counts_numbers = usage.functions - ALWAYS_FLOAT == {"count"} and all_types <= NUMBERS
        has_mixed_types = len(occurrences) > 1 and len(all_types) > 1
        if keeps_types and has_mixed_types and not is_float and not counts_numbers:
            raise FleetError("the field {0} has different types in its measurements".format(to_native(quote(field))))
    return [each.source for each in measurements]


def _has_numbers(measurement):
    # type: (Measurement) -> bool
    return any(types & NUMBERS for types in measurement.fields.values())


def _mentions(text, field):
    # type: (str, str) -> bool
    return quote(field) in text or field in re.findall(r"\w+", text)
