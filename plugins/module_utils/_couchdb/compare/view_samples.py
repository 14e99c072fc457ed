# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that views give the same results after an in-place upgrade.

Querying the real views would show nothing: the new version reuses the index files, and clients keep writing. So each
distinct set of views is built from the same sample documents before and after, in a temporary node-local database
that the cluster does not see.

A view differs if it now fails, emits other rows for the sample, or starts or stops reducing to null. Each view is
either counted as compared or covered by a note: it failed before, had no documents, or its design document was edited.

It cannot see documents outside the sample, the order of rows, or the values that a reduce function returns.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import json
import re

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ... import _annotations as t
from ..._errors import FleetError
from ..api.client import Client  # noqa: F401
from ..api.transport import SLOW_FUNCTION_REMEDY
from .view_digest import server_words

Sample = t.Dict[str, t.Any]
"""Stored as JSON: the key and the definition of a set of views, its places, the documents, and results by view."""
Place = t.List[str]
"""A database, and the id of a design document in it."""
Result = t.Dict[str, t.Any]
"""What a view returns for a sample: error, or else rows and, where they apply, digest and reduces."""

SCRATCH = "dbfleet_view_check_"
"""How the names of the temporary databases begin."""
SAMPLE = 20
"""Documents taken from each view, and from each end of a shard."""
DATABASES_PER_VIEW = 20
"""The most databases that those documents come from."""
SHARDS_PER_VIEW = 20
"""The most shards whose index is searched for those documents."""
MAX_SAMPLE_BYTES = 4 * 1024 * 1024
LONGEST_ERROR = 200
VOLATILE = re.compile(r"Math\.random|Date\.now|Date\s*\(\s*\)|new\s+Date\b(?!\s*\()")
"""Map functions that match cannot repeat their rows, so only the row count is compared."""

Listing = collections.namedtuple("Listing", ["shard", "path", "options"])
"""A query that lists document ids: the path within a shard, and what follows the limit in the query string."""
ViewComparison = collections.namedtuple("ViewComparison", ["compared", "differences", "notes"])
"""The number of views compared, including those that differ, and two lists of sentences."""


class ViewSampler(object):
    """Samples and evaluates the views of one node. shards maps each database to the node's shards of it."""

    def __init__(self, client, node, shards):
        # type: (Client, str, dict[str, list[str]]) -> None
        self._client = client
        self._node = node
        self._shards = shards
        self._design_counts = {}  # type: dict[str, int]  # by database

    def record(self):
        # type: () -> t.Iterator[Sample]
        """Yield a sample for each distinct set of views. The node must be in service."""
        self.remove_leftovers()
        for _key, view_set in sorted(self._distinct_view_sets().items()):
            sample = dict(view_set, documents=self._sample_documents(view_set["definition"], view_set["places"]))
            yield dict(sample, results=self._evaluate(sample, "before"))

    def compare(self, samples):
        # type: (t.Iterable[Sample]) -> ViewComparison
        """Evaluate the recorded samples again, and compare the results."""
        compared = 0
        differences = []
        notes = []
        for sample in samples:
            results = self._evaluate(sample, "after")
            places = sample["places"]
            if results != sample["results"]:
                places = self._unedited_places(sample)
            if not places:
                note = u"{0}/{1} was edited or deleted during the upgrade and was not compared"
                notes.append(note.format(*sample["places"][0]))
                continue
            database, design = places[0]
            for view, before in sorted(sample["results"].items()):
                name = u"{0}/{1}/_view/{2}".format(database, design, view)
                if "error" in before:
                    notes.append(u"{0} already failed before the upgrade: {1}".format(name, before["error"]))
                elif results[view] != before:
                    differences.append(u"{0} {1}".format(name, _difference(before, results[view])))
                    compared += 1
                elif not sample["documents"]:
                    notes.append(u"{0} was only compiled: no document was found to test it with".format(name))
                else:
                    compared += 1
        return ViewComparison(compared, differences, notes)

    def remove_leftovers(self):
        # type: () -> None
        """Delete the temporary databases that an interrupted run has left."""
        for name in self._request("GET", ["_all_dbs"]):
            if name.startswith(SCRATCH):
                self._request("DELETE", [name])

    def _distinct_view_sets(self):
        # type: () -> dict[str, Sample]
        """Return by key each distinct set of views, as a sample that still lacks its documents and results."""
        # With a database per user, thousands of design documents are identical.
        samples = {}  # type: dict[str, Sample]
        for database in sorted(self._shards):
            designs = self._client.unless_deleted(database, self._client.designs) or {}
            self._design_counts[database] = len(designs)
            for name, design in sorted(designs.items()):
                definition = _definition(design)
                if not _views(definition):
                    continue
                key = _digest(definition)
                if key not in samples:
                    samples[key] = {"key": key, "definition": definition, "places": []}
                samples[key]["places"].append([database, name])
        return samples

    def _unedited_places(self, sample):
        # type: (Sample) -> list[Place]
        """Return the places whose design document is unchanged. One that cannot be read counts as unchanged."""
        places = []
        for database, name in sample["places"]:
            if database not in self._shards:
                continue
            try:
                design = self._client.designs(database).get(name, {})
            except FleetError:  # a single node in maintenance mode serves no database
                places.append([database, name])
                continue
            if _definition(design) == sample["definition"]:
                places.append([database, name])
        return places

    def _fullest(self, places):
        # type: (list[Place]) -> list[Place]
        """Return up to DATABASES_PER_VIEW places, those whose databases have the most documents for a view."""
        if len(places) <= DATABASES_PER_VIEW:
            return places
        counts = {}
        for database, info in self._client.databases([database for database, _design in places]).items():
            counts[database] = info.get("doc_count", 0) - self._design_counts[database]
        fullest_first = sorted(places, key=lambda place: counts.get(place[0], 0), reverse=True)
        return fullest_first[:DATABASES_PER_VIEW]

    def _sample_documents(self, definition, places):
        # type: (dict[str, t.Any], list[Place]) -> list[dict[str, t.Any]]
        """Return documents that each view has indexed, and documents from both ends of a shard."""
        shards = []
        for database, design in self._fullest(places):
            design_name = design.partition("/")[2]
            shards += [(shard, design_name) for shard in self._shards[database]]
        # Each group of listings contributes up to SAMPLE documents, and gets an equal share of the bytes.
        groups = []
        for view in _views(definition):
            listings = []
            for shard, design_name in shards[:SHARDS_PER_VIEW]:
                # stale=ok reads the index without updating it.
                listings.append(Listing(shard, ["_design", design_name, "_view", view], "&stale=ok&reduce=false"))
            groups.append(listings)
        for order in ("", "&descending=true"):
            groups.append([Listing(shard, ["_all_docs"], order) for shard, _design_name in shards])
        documents = {}  # type: dict[str, dict[str, t.Any]]
        for listings in groups:
            documents.update(self._listed_documents(listings, MAX_SAMPLE_BYTES // len(groups)))
        return list(documents.values())

    def _listed_documents(self, listings, bytes_left):
        # type: (list[Listing], int) -> dict[str, dict[str, t.Any]]
        """Return the first listed documents by id, until there are SAMPLE of them or they have used up the bytes."""
        documents = {}  # type: dict[str, dict[str, t.Any]]
        for listing in listings:
            query = "?limit={0}{1}".format(SAMPLE, listing.options)
            rows = self._get_unless_refused([listing.shard] + listing.path, query).get("rows", ())
            for name in sorted({row["id"] for row in rows}):
                if name.startswith("_design/") or name in documents:
                    continue
                document = self._get_unless_refused([listing.shard, name], "")
                size = len(json.dumps(document))
                if document and size <= MAX_SAMPLE_BYTES:
                    documents[name] = _with_empty_attachments(document)
                    bytes_left -= size
                if len(documents) >= SAMPLE or bytes_left <= 0:
                    return documents
        return documents

    def _get_unless_refused(self, path, query):
        # type: (list[str], str) -> dict[str, t.Any]
        """Return a response, or {}: the view may be broken or partitioned, and documents may be deleted meanwhile."""
        try:
            return self._request("GET", path, query)
        except FleetError as error:
            if not _is_refusal(error):
                raise
            return {}

    def _evaluate(self, sample, moment):
        # type: (Sample, str) -> dict[str, Result]
        """Build a sample's views in a temporary database, and return their results by name."""
        database = "{0}{1}_{2}".format(SCRATCH, moment, sample["key"][:16])
        views = _views(sample["definition"])
        self._request("PUT", [database])
        try:
            self._request("PUT", [database, "_security"], body={"members": {"roles": ["_admin"]}})
            self._request("POST", [database, "_bulk_docs"], body={"docs": sample["documents"], "new_edits": False})
            saved = _result_or_error(self._request, "PUT", [database, "_design", "sample"], "", sample["definition"])
            if "error" in saved:
                return {name: saved for name in views}
            return {name: _result_or_error(self._query, database, name, view) for name, view in views.items()}
        except FleetError as error:
            if not error.facts.get("is_slow_function"):
                raise
            # The error names the temporary copy. All views of a design document are built together.
            design = to_native(u"/".join(sample["places"][0]))
            problem = "A view of {0} timed out on sample documents {1} the change".format(design, moment)
            raise FleetError(problem, remedy=SLOW_FUNCTION_REMEDY, **error.facts)
        finally:
            self._request("DELETE", [database])

    def _query(self, database, name, view):
        # type: (str, str, dict[str, t.Any]) -> Result
        """Return the result of one view in a temporary database."""
        path = [database, "_design", "sample", "_view", name]
        rows = self._request("GET", path, "?reduce=false")["rows"]
        result = {"rows": len(rows)}  # type: Result
        if not VOLATILE.search(to_text(view["map"])):
            # The order of the rows depends on the ICU version.
            result["digest"] = _digest(sorted(_digest(row) for row in rows))
        if view.get("reduce"):
            groups = self._request("GET", path, "?group=true")["rows"]
            # A reduce function that throws yields null.
            result["reduces"] = all(group.get("value") is not None for group in groups)
        return result

    def _request(self, method, path, query="", body=None):
        # type: (str, list[str], str, t.Any) -> t.Any
        return self._client.node_local(method, self._node, path, query, body)


def _definition(design):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the members of a design document that define its views."""
    return {key: design[key] for key in ("language", "views") if key in design}


def _views(definition):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the views that have a map function, by name."""
    views = definition.get("views")
    if not isinstance(views, dict):
        return {}
    # "lib" holds CommonJS modules.
    return {name: view for name, view in views.items() if name != "lib" and isinstance(view, dict) and "map" in view}


def _with_empty_attachments(document):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Replace a document's stubs with empty attachments, and return it. A stub cannot be saved in another database."""
    for name, stub in list(document.get("_attachments", {}).items()):
        document["_attachments"][name] = {"content_type": stub["content_type"], "data": ""}
    return document


def _result_or_error(function, *arguments):
    # type: (t.Callable[..., dict[str, t.Any]], t.Any) -> dict[str, t.Any]
    """Return the result of a call, or {"error": the server's words} if the server refuses its request."""
    try:
        return function(*arguments)
    except FleetError as error:
        if not _is_refusal(error):
            raise
        words = to_text(server_words(error))
        return {"error": words[:LONGEST_ERROR]}


def _is_refusal(error):
    # type: (FleetError) -> bool
    """Return whether an error is about the request itself, and not about the connection, the login or a peer."""
    return error.facts.get("reason") in ("server", "not-found")


def _digest(value):
    # type: (t.Any) -> str
    return hashlib.sha256(to_bytes(json.dumps(value, sort_keys=True))).hexdigest()


def _difference(before, after):
    # type: (Result, Result) -> str
    """Describe how two unequal results of a view differ."""
    if "error" in after:
        return u"fails: {0}".format(after["error"])
    if after["rows"] != before["rows"]:
        return u"has a row count of {0} instead of {1} for the sample".format(after["rows"], before["rows"])
    if after.get("digest") != before.get("digest"):
        return u"emits different keys or values"
    return u"reduces differently"
