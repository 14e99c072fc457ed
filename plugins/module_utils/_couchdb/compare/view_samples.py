# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that views give the same results after an in-place upgrade.

Querying the real views would show nothing: the new version reuses the index files, and clients keep writing. So each distinct set of
views is built from the same sample documents before and after, in a temporary node-local database that the cluster does not see.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import json
import re

from ansible.module_utils.common.text.converters import to_bytes, to_text

from ..._errors import FleetError, problem_of

try:
    from typing import Any, Callable, Dict, Iterable, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass
SCRATCH = "dbfleet_view_check_"
SAMPLE = 20
"""Documents taken from each view, and from each end of a shard."""
MAX_SAMPLE_BYTES = 4 * 1024 * 1024
VOLATILE = re.compile(r"Math\.random|Date\.now|Date\s*\(\s*\)|new\s+Date\b(?!\s*\()")
"""Map functions that match cannot repeat their rows, so only the row count is compared."""


class ViewSampler(object):
    """Samples and evaluates the views of one node. shards maps each database to the node's shards of it."""

    def __init__(self, client, node, shards):
        # type: (Any, str, Dict[str, List[str]]) -> None
        self._client = client
        self._node = node
        self._shards = shards

    def record(self):
        # type: () -> Iterator[Dict[str, Any]]
        """Yield the definition, sample documents and results of each distinct design document. The node must be in service."""
        self.remove_leftovers()
        for key, (definition, places) in sorted(self._definitions().items()):
            sample = {
                "key": key,
                "definition": definition,
                "places": places,
                "documents": self._sample(definition, places),
            }
            yield dict(sample, results=self._evaluate(sample, "before"))

    def compare(self, samples):
        # type: (Iterable[Dict[str, Any]]) -> Tuple[int, List[str], List[str]]
        """Return the number of views compared, the differences, and notes."""
        count, differences, notes = 0, [], []
        for sample in samples:
            results = self._evaluate(sample, "after")
            places = sample["places"] if results == sample["results"] else self._still_used(sample)
            if not places:
                notes.append(
                    u"{0}/{1} was edited or deleted during the upgrade and was not compared".format(
                        *sample["places"][0]
                    )
                )
                continue
            for view, before in sorted(sample["results"].items()):
                name = u"{0}/{1}/_view/{2}".format(places[0][0], places[0][1], view)
                if "error" in before:
                    notes.append(u"{0} already failed before the upgrade: {1}".format(name, before["error"]))
                    continue
                if results[view] != before:
                    differences.append(u"{0} {1}".format(name, _difference(before, results[view])))
                elif not sample["documents"]:
                    notes.append(u"{0} was only compiled: no document was found to test it with".format(name))
                    continue
                count += 1
        return count, differences, notes

    def _definitions(self):
        # type: () -> Dict[str, Tuple[Dict[str, Any], List[List[str]]]]
        """Group design documents by their views: with a database per user, thousands are identical."""
        found = {}  # type: Dict[str, Tuple[Dict[str, Any], List[List[str]]]]
        for database in sorted(self._shards):
            for name, design in sorted((self._client.unless_deleted(database, self._client.designs) or {}).items()):
                definition = _definition(design)
                if _views(definition):
                    found.setdefault(_digest(definition), (definition, []))[1].append([database, name])
        return found

    def _still_used(self, sample):
        # type: (Dict[str, Any]) -> List[List[str]]
        """Return the places whose design document is unchanged. One that cannot be read counts as unchanged."""
        places = []
        for database, name in sample["places"]:
            try:
                if (
                    database in self._shards
                    and _definition(self._client.designs(database).get(name, {})) == sample["definition"]
                ):
                    places.append([database, name])
            except FleetError:  # a single node in maintenance mode serves no database
                places.append([database, name])
        return places

    def _sample(self, definition, places):
        # type: (Dict[str, Any], List[List[str]]) -> List[Dict[str, Any]]
        """Take documents that each view has indexed, without updating the index, and documents from both ends of a shard."""
        shards = [(shard, name) for database, name in places for shard in self._shards[database]]
        sources = [
            [
                ([shard, "_design", name.partition("/")[2], "_view", view], "&stale=ok&reduce=false")
                for shard, name in shards[:SAMPLE]
            ]
            for view in _views(definition)
        ]
        sources += [[([shard, "_all_docs"], order) for shard, _name in shards] for order in ("", "&descending=true")]
        documents = {}  # type: Dict[str, Dict[str, Any]]
        for requests in sources:
            documents.update(self._take(requests, MAX_SAMPLE_BYTES // len(sources)))
        return list(documents.values())

    def _take(self, requests, remaining):
        # type: (List[Tuple[List[str], str]], int) -> Dict[str, Dict[str, Any]]
        found = {}  # type: Dict[str, Dict[str, Any]]
        for path, query in requests:
            for name in sorted(
                {row["id"] for row in self._optional(path, "?limit={0}{1}".format(SAMPLE, query)).get("rows", ())}
            ):
                document = {}  # type: Dict[str, Any]
                if not name.startswith("_design/"):
                    document = self._optional([path[0], name], "")
                size = len(json.dumps(document))
                if document and size <= MAX_SAMPLE_BYTES:
                    found[name] = _with_empty_attachments(document)
                    remaining -= size
                if len(found) >= SAMPLE or remaining <= 0:
                    return found
        return found

    def _optional(self, path, query):
        # type: (List[str], str) -> Dict[str, Any]
        """Return {} if the server refuses: the view may be broken or partitioned, and documents may be deleted meanwhile."""
        try:
            return self._request("GET", path, query)
        except FleetError as error:
            if not _is_refusal(error):
                raise
            return {}

    def _evaluate(self, sample, moment):
        # type: (Dict[str, Any], str) -> Dict[str, Dict[str, Any]]
        database = "{0}{1}_{2}".format(SCRATCH, moment, sample["key"][:16])
        views = _views(sample["definition"])
        self._request("PUT", [database])
        try:
            self._request("PUT", [database, "_security"], body={"members": {"roles": ["_admin"]}})
            self._request("POST", [database, "_bulk_docs"], body={"docs": sample["documents"], "new_edits": False})
            saved = _attempt(self._request, "PUT", [database, "_design", "sample"], "", sample["definition"])
            return {
                name: saved if "error" in saved else _attempt(self._query, database, name, view)
                for name, view in views.items()
            }
        finally:
            self._request("DELETE", [database])

    def _query(self, database, name, view):
        # type: (str, str, Dict[str, Any]) -> Dict[str, Any]
        """Ignore the row order, which depends on the ICU version. A reduce function that throws yields null."""
        path = [database, "_design", "sample", "_view", name]
        rows = self._request("GET", path, "?reduce=false")["rows"]
        result = {"rows": len(rows)}  # type: Dict[str, Any]
        if not VOLATILE.search(to_text(view["map"])):
            result["digest"] = _digest(sorted(_digest(row) for row in rows))
        if view.get("reduce"):
            result["reduces"] = all(
                row.get("value") is not None for row in self._request("GET", path, "?group=true")["rows"]
            )
        return result

    def remove_leftovers(self):
        # type: () -> None
        for name in self._request("GET", ["_all_dbs"]):
            if name.startswith(SCRATCH):
                self._request("DELETE", [name])

    def _request(self, method, path, query="", body=None):
        # type: (str, List[str], str, Any) -> Any
        return self._client.node_local(method, self._node, path, query, body)


def _definition(design):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    return {key: design[key] for key in ("language", "views") if key in design}


def _views(definition):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """Leave out "lib", which holds CommonJS modules."""
    views = definition.get("views")
    if not isinstance(views, dict):
        return {}
    return {name: view for name, view in views.items() if name != "lib" and isinstance(view, dict) and "map" in view}


def _with_empty_attachments(document):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """A stub cannot be saved in another database."""
    for name, stub in list(document.get("_attachments", {}).items()):
        document["_attachments"][name] = {"content_type": stub["content_type"], "data": ""}
    return document


def _attempt(function, *arguments):
    # type: (Callable[..., Dict[str, Any]], Any) -> Dict[str, Any]
    try:
        return function(*arguments)
    except FleetError as error:
        if not _is_refusal(error):
            raise
        return {"error": to_text(problem_of(error)).partition(": ")[2][:200]}


def _is_refusal(error):
    # type: (FleetError) -> bool
    return error.facts.get("reason") in ("server", "not-found")


def _digest(value):
    # type: (Any) -> str
    return hashlib.sha256(to_bytes(json.dumps(value, sort_keys=True))).hexdigest()


def _difference(before, after):
    # type: (Dict[str, Any], Dict[str, Any]) -> str
    if "error" in after:
        return u"fails: {0}".format(after["error"])
    if after["rows"] != before["rows"]:
        return u"has a row count of {0} instead of {1} for the sample".format(after["rows"], before["rows"])
    return u"emits different keys or values" if after.get("digest") != before.get("digest") else u"reduces differently"
