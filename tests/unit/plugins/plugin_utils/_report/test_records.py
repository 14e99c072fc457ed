# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The declared records have the keys and types of docs/report.schema.json."""

from typing import get_args, get_origin, get_type_hints, is_typeddict

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.records import Report
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._report.test_model import SCHEMA

JSON_TYPES = {str: "string", int: "integer", float: "number", bool: "boolean", dict: "object", type(None): "null"}


def declared_types(declared, path):
    """Yield the path of each value with each JSON type that it can have."""
    base = get_origin(declared) or declared
    if is_typeddict(declared):
        yield path, "object"
        for key, value_type in get_type_hints(declared).items():
            yield from declared_types(value_type, f"{path}.{key}")
    elif base is list:
        yield path, "array"
        yield from declared_types(get_args(declared)[0], f"{path}[]")
    elif base in JSON_TYPES:
        yield path, JSON_TYPES[base]
    else:
        for alternative in get_args(declared):
            yield from declared_types(alternative, path)


def resolved(schema):
    if "$ref" not in schema:
        return schema
    target = SCHEMA
    for key in schema["$ref"].split("/")[1:]:
        target = target[key]
    return target


def type_names(schema):
    if "type" not in schema:
        values = schema.get("enum") or [schema["const"]]
        return [JSON_TYPES[type(value)] for value in values]
    return schema["type"] if isinstance(schema["type"], list) else [schema["type"]]


def documented_types(schema, path):
    schema = resolved(schema)
    for name in type_names(schema):
        yield path, name
    for key, value in schema.get("properties", {}).items():
        yield from documented_types(value, f"{path}.{key}")
    if "items" in schema:
        yield from documented_types(schema["items"], f"{path}[]")


def test_the_records_match_the_schema():
    declared = set(declared_types(Report, "report"))
    assert ("report.nodes[].swap.steps[].seconds", "null") in declared
    assert declared == set(documented_types(SCHEMA, "report"))
