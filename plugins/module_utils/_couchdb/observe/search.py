# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A server's features and search indexes, as the service comparison sees them.

Clouseau and Nouveau are separate services, and a server lists one that has died until its own restart. So the baseline
queries a sample of the indexes, and keeps a service's feature only if one of them answers. Later observations query the
same indexes again. A query takes an index as it is built, and does not update it.

Only the HTTP status of a query counts: its results, and the indexes outside the sample, are not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t
from ..._errors import FleetError, name_list
from ..._service import rule
from ..._version_rules.couchdb import CLOUSEAU, NOUVEAU
from ..compare import view_digest
from ..compare.view_digest import SERVICES, index_path
from .javascript import Survey  # noqa: F401

Indexes = t.Dict[str, t.Dict[str, str]]

SERVICE_RULES = {"search": CLOUSEAU, "nouveau": NOUVEAU}
"""The versions that can use each search service, by its feature."""
ENGINES = ("quickjs",)
"""Listed as features, but they have a finding of their own."""
FEATURE = u"the feature {0}"
INDEX = u"the index {0}/{1}"
QUERY = "?q=*:*&limit=1&"
AS_BUILT = {"search": "stale=ok", "nouveau": "update=false"}
"""The parameter with which a query does not update its index."""
PROBED = 20
"""Indexes that are queried for each service."""
NAMED_IN_FINDING = 5
MANAGEMENT = {
    "search": "which this run neither upgrades nor restarts",
    # On Debian and in containers, it has a package or an image of its own (apache/couchdb-pkg, couchdb.spec.in).
    "nouveau": "which this run replaces and restarts only if it came with CouchDB's rpm",
}
NOUVEAU_START_SECONDS = 60


def find(client, databases, survey=None):
    # type: (t.Any, list[str], t.Optional[Survey]) -> Indexes
    """Return feature, database, path, design document and revision of each search index, by its name in messages.

    A survey gets the design documents too, which saves a request for each database.
    """
    indexes = {}  # type: Indexes
    for database in databases:
        of_database = client.unless_deleted(database, lambda name: _find_in_database(client, name, survey))
        if of_database:
            indexes.update(of_database)
    return indexes


def _find_in_database(client, database, survey):
    # type: (t.Any, str, t.Optional[Survey]) -> Indexes
    designs = client.designs(database)
    if survey:
        survey.add(database, designs)
    endpoints = {index.endpoint for index in view_digest.indexes(designs, False).values()}
    if endpoints <= {view_digest.VIEW}:
        return {}
    is_partitioned = view_digest.is_partitioned(client.database(database))
    indexes = {}
    for name, index in view_digest.indexes(designs, is_partitioned).items():
        feature = index.endpoint[1:]  # "_search" is the endpoint of the feature "search"
        if feature in SERVICES:
            indexes[INDEX.format(database, name)] = {
                "feature": feature,
                "database": database,
                "path": index_path(database, index, None),
                "design": index.design,
                "revision": designs[index.design]["_rev"],
            }
    return indexes


def observe(client, earlier):
    # type: (t.Any, t.Optional[Indexes]) -> dict[str, t.Any]
    """Return features, and search_indexes with those that were queried.

    earlier has the baseline's indexes, of which those are queried that still exist. With None, this is the baseline.
    """
    listed = [name for name in client.welcome().get("features", ()) if name not in ENGINES]
    indexes = _indexes_to_query(client, listed, earlier)
    features = {FEATURE.format(name): rule.RUNS for name in listed}
    features.update(_query_indexes(client, indexes, listed))
    if earlier is None:
        # A server lists a service that has died until its restart.
        working = {index["feature"] for name, index in indexes.items() if features[name] == rule.RUNS}
        for feature in set(SERVICES) - working:
            features.pop(FEATURE.format(feature), None)
    return {"features": features, "search_indexes": indexes}


def _indexes_to_query(client, listed_features, earlier):
    # type: (t.Any, list[str], t.Optional[Indexes]) -> Indexes
    if earlier is not None:
        databases = sorted({index["database"] for index in earlier.values()})
        current = find(client, databases)
        return {name: current[name] for name in earlier if name in current}
    if any(feature in SERVICES for feature in listed_features):
        return _sample(find(client, client.all_dbs()))
    return {}


def _sample(indexes):
    # type: (Indexes) -> Indexes
    """Return at most PROBED indexes of each service."""
    # With a database per user, thousands have the same name, so each name comes once before any comes twice.
    last_of_each_name = {}
    for name in sorted(indexes):
        name_in_database = name.partition("/_design/")[2]
        last_of_each_name[name_in_database] = name
    distinct = set(last_of_each_name.values())
    repeated = set(indexes) - distinct
    names = sorted(distinct) + sorted(repeated)

    sample = {}
    for feature in SERVICES:
        of_service = [name for name in names if indexes[name]["feature"] == feature]
        for name in of_service[:PROBED]:
            sample[name] = indexes[name]
    return sample


def _query_indexes(client, indexes, listed_features):
    # type: (t.Any, Indexes, list[str]) -> dict[str, str]
    """Return rule.RUNS or the failure for each index. A service that is not listed is not queried."""
    silent = set(SERVICES) - set(listed_features)
    states = {}
    for name, index in sorted(indexes.items()):
        feature = index["feature"]
        status = None
        if feature not in silent:
            status = _http_status(client, index["path"] + QUERY + AS_BUILT[feature])
        if status is None:
            silent.add(feature)  # further queries would time out too
            states[name] = "fails: {0} does not respond".format(SERVICES[feature])
        elif status == 200:
            states[name] = rule.RUNS
        else:
            states[name] = "fails: HTTP {0}".format(status)
    return states


def _http_status(client, path):
    # type: (t.Any, str) -> t.Optional[int]
    """Return 200, the status of an error, or None without a response. Fail if the credentials are refused."""
    try:
        client.request("GET", path)
    except FleetError as error:
        if error.facts.get("reason") == "credentials":
            raise
        return error.facts.get("http_status")
    return 200


def start_seconds(baseline):
    # type: (dict[str, t.Any]) -> int
    """Return how long the baseline's search services may take to answer again after a change."""
    # systemd does not wait for Nouveau's JVM.
    if FEATURE.format("nouveau") in baseline.get("features", ()):
        return NOUVEAU_START_SECONDS
    return 0


def was_edited(client, index):
    # type: (t.Any, dict[str, str]) -> bool
    """Return whether a tombstone or a later revision shows that a client removed an index of the baseline."""
    if "design" not in index:  # version 0.3.0 did not record it
        return False
    database = index["database"]
    design_id = index["design"]
    if client.was_deleted(database, design_id):
        return True
    design = client.document(database, design_id)
    if design is None or design["_rev"] == index["revision"]:
        return False
    # An older revision in its place would be a loss. The database then does not know the recorded one.
    return not client.unknown(database, {design_id: [index["revision"]]})


def predict(now, target):
    # type: (dict[str, t.Any], tuple[int, ...]) -> dict[str, str]
    """Return the features without the indexes whose service a rollback's version lacks."""
    lost = set()
    for name, index in now["search_indexes"].items():
        if SERVICE_RULES[index["feature"]].is_crossed(target, now["version"]):
            lost.add(name)
    return {name: state for name, state in now["features"].items() if name not in lost}


def left_behind(before, version):
    # type: (dict[str, t.Any], tuple[int, ...]) -> list[dict[str, str]]
    """Announce that a version older than the baseline's may list fewer features.

    That excuses neither an index nor a search service that the version supports.
    """
    if version >= tuple(before.get("version", ())):
        return []
    required = [FEATURE.format(feature) for feature, service in SERVICE_RULES.items() if service.applies_to(version)]
    required.extend(before.get("search_indexes", ()))
    return [{"kind": "features", "name": name} for name in before.get("features", ()) if name not in required]


def findings(indexes, features):
    # type: (Indexes, dict[str, str]) -> list[dict[str, str]]
    """Return a warning for each search service that has indexes."""
    warnings = []
    for feature, service in sorted(SERVICES.items()):
        names = sorted(name for name, index in indexes.items() if index["feature"] == feature)
        if not names:
            continue
        if any(features.get(name) == rule.RUNS for name in names):
            state = MANAGEMENT[feature]
        else:
            state = "which does not answer their queries now"
        message = "Design documents use {0}, {1}: {2}".format(service, state, name_list(names, NAMED_IN_FINDING))
        remedy = "check that {0} runs, in a version that works with both versions of CouchDB".format(service)
        warnings.append({"id": "search-used", "severity": "warning", "message": message, "remedy": remedy})
    return warnings
