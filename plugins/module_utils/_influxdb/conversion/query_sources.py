# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the continuous queries of 1.x with the fields and tags of their sources, which their translation needs.

InfluxQL decides by the stored data whether a name is a field or a tag, and which type a result has. Flux must be told.
Only names are read. The summary has no entry for each measurement, because a source can have thousands.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ansible.module_utils.common.text.converters import to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..schedule.continuous import ContinuousQuery
from ..server.settings import query_name

MAX_NAMES = 20000
"""Of fields and tags, in the sources of one query."""


def definitions(metastore):
    # type: (dict[str, t.Any]) -> list[dict[str, t.Any]]
    """Return name, database and text of each continuous query in a meta.db, and as query its name in messages."""
    queries = []
    for database in metastore["databases"]:
        for stored in database["continuous_queries"]:
            label = query_name(stored["name"], database["name"])
            queries.append(dict(query=label, name=stored["name"], database=database["name"], text=stored["query"]))
    return queries


def survey(api, metastore):
    # type: (t.Any, dict[str, t.Any]) -> list[dict[str, t.Any]]
    """Return definitions(), each with the schema of its sources, or else with an error."""
    queries = definitions(metastore)
    schemas = {}  # type: dict[tuple[str, ...], dict[str, t.Any]]
    for entry in queries:
        try:
            query = ContinuousQuery(api, entry["query"], entry["database"], to_text(entry["text"]))
            sources = tuple(query.source_texts)
            if sources not in schemas:
                schemas[sources] = _schema(api, query)
            entry["schema"] = schemas[sources]
        except FleetError as error:
            entry["error"] = getattr(error, "error", None) or problem_of(error)
    return queries


def _schema(api, query):
    # type: (t.Any, ContinuousQuery) -> dict[str, t.Any]
    """Return the types of each field, the fields that some measurements lack, the tags, and one measurement."""
    types = collections.defaultdict(set)  # type: dict[str, set[str]]
    owners = collections.defaultdict(set)  # type: dict[str, set[str]]
    tags = set()  # type: set[str]
    for text, place in zip(query.source_texts, query.sources):
        for row in api.stream(u"SHOW FIELD KEYS FROM " + text, place.database):
            types[row["fieldKey"]].add(row["fieldType"])
            owners[row["fieldKey"]].add(row["_name"])
        tags.update(row["tagKey"] for row in api.stream(u"SHOW TAG KEYS FROM " + text, place.database))
    if len(types) + len(tags) > MAX_NAMES:
        raise FleetError("its sources have more than {0} fields and tags".format(MAX_NAMES))
    measurements = set().union(*owners.values())  # type: set[str]
    # As pairs, because Ansible removes keys from a result that look like its own.
    fields = [[field, sorted(types[field])] for field in sorted(types)]
    return {
        "fields": fields,
        "partial_fields": sorted(field for field in owners if owners[field] != measurements),
        "tags": sorted(tags),
        "measurement": min(measurements) if measurements else "",
    }
