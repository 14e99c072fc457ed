# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A server's features and search indexes, as the service comparison sees them. Clouseau and Nouveau are separate services."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._errors import FleetError, name_list
from ..._service import rule
from ..compare import view_digest
from ..compare.view_digest import SERVICES, index_path

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SINCE = {"search": (3, 0), "nouveau": (3, 4)}
ENGINES = ("quickjs",)
"""Listed as features, but they have a finding of their own."""
FEATURE, INDEX = u"the feature {0}", u"the index {0}/{1}"
QUERY = "?q=*:*&limit=1&"
AS_BUILT = {"search": "stale=ok", "nouveau": "update=false"}
PROBED = 20
"""Indexes that are queried for each service."""


def find(client, databases):
    # type: (Any, List[str]) -> Dict[str, Dict[str, str]]
    """Return the feature, database, path, design document and revision of each search index, by its name in messages."""
    found = {}  # type: Dict[str, Dict[str, str]]
    for database in databases:
        found.update(client.unless_deleted(database, lambda name: _of_database(client, name)) or {})
    return found


def _of_database(client, database):
    # type: (Any, str) -> Dict[str, Dict[str, str]]
    designs = client.designs(database)
    if not designs:
        return {}
    found = {}
    for name, index in view_digest.indexes(designs, view_digest.is_partitioned(client.database(database))).items():
        feature = index.endpoint[1:]
        if feature in SERVICES:
            found[INDEX.format(database, name)] = {
                "feature": feature,
                "database": database,
                "path": index_path(database, index, None),
                "design": index.design,
                "revision": designs[index.design]["_rev"],
            }
    return found


def observe(client, earlier):
    # type: (Any, Optional[Dict[str, Dict[str, str]]]) -> Dict[str, Any]
    """Return features, and search_indexes with those that were queried. earlier: the baseline's, unless a client has removed them."""
    listed = [name for name in client.welcome().get("features", ()) if name not in ENGINES]
    indexes = {}  # type: Dict[str, Dict[str, str]]
    if earlier is not None:
        current = find(client, sorted({index["database"] for index in earlier.values()}))
        indexes = {name: current[name] for name in earlier if name in current}
    elif set(listed) & set(SERVICES):
        indexes = _sample(find(client, client.all_dbs()))
    features = {FEATURE.format(name): rule.RUNS for name in listed}
    silent = set(SERVICES) - set(listed)
    for name, index in sorted(indexes.items()):
        feature = index["feature"]
        status = None if feature in silent else _status(client, index["path"] + QUERY + AS_BUILT[feature])
        if status is None:  # further queries would time out too
            silent.add(feature)
        problem = "HTTP {0}".format(status) if status else "{0} does not respond".format(SERVICES[feature])
        features[name] = rule.RUNS if status == 200 else "fails: " + problem
    if earlier is None:
        # A server lists a service that has died until its restart.
        working = {index["feature"] for name, index in indexes.items() if features[name] == rule.RUNS}
        for feature in set(SERVICES) - working:
            features.pop(FEATURE.format(feature), None)
    return {"features": features, "search_indexes": indexes}


def was_edited(client, index):
    # type: (Any, Dict[str, str]) -> bool
    """Return whether there is evidence that a client removed an index of the baseline: a tombstone, or a later revision."""
    if "design" not in index:  # version 0.3.0 did not record it
        return False
    if client.was_deleted(index["database"], index["design"]):
        return True
    design = client.document(index["database"], index["design"])
    if design is None or design["_rev"] == index["revision"]:
        return False
    # An older revision in its place would be a loss.
    return not client.unknown(index["database"], {index["design"]: [index["revision"]]})


def _sample(indexes):
    # type: (Dict[str, Dict[str, str]]) -> Dict[str, Dict[str, str]]
    """With a database per user, thousands have the same name, so each name comes once before any comes twice."""
    distinct = set({name.partition("/_design/")[2]: name for name in sorted(indexes)}.values())
    names = sorted(indexes, key=lambda name: (name not in distinct, name))
    sample = {}  # type: Dict[str, Dict[str, str]]
    for feature in SERVICES:
        of_service = [name for name in names if indexes[name]["feature"] == feature]
        sample.update({name: indexes[name] for name in of_service[:PROBED]})
    return sample


def _status(client, path):
    # type: (Any, str) -> Optional[int]
    try:
        client.request("GET", path)
    except FleetError as error:
        if error.facts.get("reason") == "credentials":
            raise
        return error.facts.get("http_status")
    return 200


def predict(now, target):
    # type: (Dict[str, Any], Tuple[int, ...]) -> Dict[str, str]
    """Return the features without the indexes whose service a rollback's version lacks."""
    lost = [
        name
        for name, index in now["search_indexes"].items()
        if target < SINCE[index["feature"]] <= tuple(now["version"])
    ]
    return {name: state for name, state in now["features"].items() if name not in lost}


def left_behind(before, version):
    # type: (Dict[str, Any], Tuple[int, ...]) -> List[Dict[str, str]]
    """Announce that an older version may list fewer features, apart from the search services that it supports."""
    if version >= tuple(before.get("version", ())):
        return []
    kept = [FEATURE.format(name) for name, since in SINCE.items() if since <= version] + list(
        before.get("search_indexes", ())
    )
    return [{"kind": "features", "name": name} for name in before.get("features", ()) if name not in kept]


def findings(indexes, features):
    # type: (Dict[str, Dict[str, str]], Dict[str, str]) -> List[Dict[str, str]]
    found = []
    for feature, service in sorted(SERVICES.items()):
        names = sorted(name for name, index in indexes.items() if index["feature"] == feature)
        if names:
            works = any(features.get(name) == rule.RUNS for name in names)
            state = (
                "which this run neither upgrades nor restarts" if works else "which does not answer their queries now"
            )
            message = "Design documents use {0}, {1}: {2}".format(service, state, name_list(names, 5))
            remedy = "check that {0} runs, in a version that works with both versions of CouchDB".format(service)
            found.append({"id": "search-used", "severity": "warning", "message": message, "remedy": remedy})
    return found
