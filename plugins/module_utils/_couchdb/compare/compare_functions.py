# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the validation, filter and update functions of a database on both servers, with the same arguments.

Calling them for real would write documents, and would show only what they do for an administrator. So each is embedded in a show
function, in a temporary database. The sample documents travel in the request, and are stored nowhere.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import json
import re
import uuid

from ..._errors import FleetError, problem_of
from ..api.api import url_path
from ..api.names import BUILT_IN, SCRATCH
from .compare_content import BATCH
from .validation import FUNCTION as VALIDATION
from .view_digest import failure, hashed, members
from .view_samples import VOLATILE

try:
    from typing import Any, Callable, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
    Outcome = Tuple[str, str]
    """A key of the result ("" if both servers agree), and the reason."""
except ImportError:  # Python 2.7 on the node has no typing
    pass

REPEATS = 5
"""Databases in which identical design documents are run. With a database per user, there are thousands."""
REQUEST_BYTES, DOCUMENT_BYTES = 50000, 500000
"""A request must stay well within the query server's os_process_timeout."""
INDEXES = ("views", "indexes", "nouveau", "st_indexes")
RESULTS = ("different", "skipped", "untested")
NOT_COMPILED = ("compilation_error", "unknown_query_language")

# ECMAScript 3, for SpiderMonkey 1.8.5. Functions compare the user's name or a query parameter with a field of the document, so each
# field in turn supplies both. The function is defined outside the scope of the probe's variables.
PROBE = u"""function () { return (function (target, design, input) {
  function copy(value) { return JSON.parse(JSON.stringify(value)); }
  function outcome(args) {
    try {
      var result = target.apply(design, copy(args));
      if (input.kind == "filters") return result ? "passes" : "drops";
      return input.kind == "updates" ? "returns " + JSON.stringify(result) : "accepts";
    } catch (error) {
      return error && (error.forbidden || error.unauthorized) ? "rejects" : "throws on";
    }
  }
  return {json: input.documents.map(function (doc) {
    var found = [], users = [{name: null, roles: []}, {name: "admin", roles: ["_admin"]}, {name: "user", roles: []}];
    for (var field in doc) {
      if (field != "_rev" && typeof doc[field] == "string" && users.length < 12) users.push({name: doc[field], roles: input.roles});
    }
    users.forEach(function (user) {
      var query = {}, deleted = {_id: doc._id, _rev: doc._rev, _deleted: true};
      user.db = input.database;
      if (user.name) input.parameters.forEach(function (name) { query[name] = user.name; });
      var request = {method: "PUT", id: doc._id, uuid: "0", query: query, form: query, headers: {}, cookie: {}, userCtx: user,
                     secObj: input.security, info: {db_name: input.database}, body: JSON.stringify(doc)};
      var calls = {filters: [[doc, request], [deleted, request]], updates: [[doc, request], [null, request]]}[input.kind] ||
        [[doc, null, user, input.security], [doc, doc, user, input.security], [deleted, doc, user, input.security]];
      found = found.concat(calls.map(outcome));
    });
    return found;
  })};
})((function () { %s
})(), this, JSON.parse(arguments[1].body)); }"""

Function = collections.namedtuple("Function", ["kind", "name", "code"])


def functions(name, design):
    # type: (str, Found) -> List[Function]
    """Return the functions of a design document, named like _design/app/filters/mine."""
    found = [Function(VALIDATION, name + "/" + VALIDATION, design.get(VALIDATION))]
    for kind in ("filters", "updates"):
        found += [
            Function(kind, u"/".join([name, kind, key]), code) for key, code in sorted(members(design, kind).items())
        ]
    return [one for one in found if one.code and isinstance(one.code, type(u""))]


class FunctionComparison(object):
    """Compares the functions of any number of databases."""

    def __init__(self):
        # type: () -> None
        self._runs = {}  # type: Dict[int, List[Dict[str, Outcome]]]

    def compare(self, sides, sample, is_replaced):
        # type: (List[Any], List[str], Callable[[str], bool]) -> Found
        """Return the number of functions, and by name those that differ, were skipped, or cannot be run in the source."""
        source = sides[0]
        designs = {
            name: _definition(body)
            for name, body in source.client.designs(source.database).items()
            if functions(name, body) and name != BUILT_IN.get(source.database) and not is_replaced(name)
        }
        batches = None
        outcomes = {}  # type: Dict[str, Outcome]
        for name, design in sorted(designs.items()):
            runs = self._runs.setdefault(hashed([name, design]), [])
            if len(runs) >= REPEATS:
                outcomes.update({key: max(run[key] for run in runs) for key in runs[0]})
                continue
            batches = batches or _batches(source, sample)
            found = _compare_design(sides, name, design, batches)
            outcomes.update(found)
            if sample and "skipped" not in dict(found.values()):
                runs.append(found)
        result = {kind: {} for kind in RESULTS}  # type: Found
        for name, (kind, reason) in outcomes.items():
            if kind:
                result[kind][name] = reason
        return dict(result, functions=len(outcomes))


def _definition(design):
    # type: (Found) -> Found
    """Keep what require() can load, but nothing that the server would index or enforce."""
    kept = {key: value for key, value in design.items() if key not in INDEXES and not key.startswith("_")}
    return dict(kept, views={"lib": design["views"]["lib"]}) if "lib" in members(design, "views") else kept


def _batches(side, sample):
    # type: (Any, List[str]) -> List[List[Found]]
    """Return the sample documents in groups, and an empty one, so that the functions of an empty database run too."""
    batches, used = [[]], 0  # type: List[List[Found]], int
    names = [name for name in sample if not name.startswith("_design/")]
    for start in range(0, len(names), BATCH):
        for _name, document in sorted(side.client.documents(side.database, names[start : start + BATCH]).items()):
            size = len(json.dumps(document))
            if size <= DOCUMENT_BYTES:
                if used + size > REQUEST_BYTES:
                    batches, used = batches + [[]], 0
                batches[-1].append(document)
                used += size
    batches[-1].append({"_id": "empty"})
    return batches


def _compare_design(sides, name, design, batches):
    # type: (List[Any], str, Found, List[List[Found]]) -> Dict[str, Outcome]
    listed = functions(name, design)
    shows = {"plain{0}".format(number): one.code for number, one in enumerate(listed)}
    shows.update(("probe{0}".format(number), PROBE % _returning(one.code)) for number, one in enumerate(listed))
    probes = {key: value for key, value in dict(design, shows=shows).items() if key != VALIDATION}
    text = json.dumps(design)
    try:
        security = sides[0].client.security(sides[0].database)
        context = {
            "database": sides[0].database,
            "security": security,
            "roles": sorted(set(re.findall(r"""['"]([A-Za-z][\w:.-]*)(?=\\?['"])""", text + json.dumps(security)))),
            "parameters": sorted(set(re.findall(r"""(?:query|form)(?:\.|\[\\?['"])(\w+)""", text))),
        }
        owner = [side.database for side in sides]
        with _scratch(sides[0].client, owner + ["source"], probes) as source, _scratch(
            sides[1].client, owner, probes
        ) as target:
            return {
                one.name: _compare_function(
                    (source, target), number, dict(context, kind=one.kind), batches, bool(VOLATILE.search(text))
                )
                for number, one in enumerate(listed)
            }
    except FleetError as error:
        return {one.name: ("skipped", problem_of(error)) for one in listed}


def _returning(code):
    # type: (str) -> str
    """Return statements that return the function. Helpers can precede it, if it is the last one that starts a line."""
    starts = [found.start() for found in re.finditer(r"(?m)^function\s*\(", code)]
    start = starts[-1] if starts and not re.match(r"\s*\(?function\s*\(", code) else 0
    return u"{0}\n;var dbfleet_target =\n{1}\n;return dbfleet_target;".format(code[:start], code[start:])


@contextlib.contextmanager
def _scratch(client, owner, design):
    # type: (Any, List[str], Found) -> Iterator[Callable[[str, Any], Any]]
    """Yield a function that calls a show function. A killed run's database with the same owner is removed.

    The name is new each time, because servers cache design documents by name.
    """
    prefix = "{0}{1:012x}_".format(SCRATCH, hashed(owner))
    for leftover in client.request("GET", "/_all_dbs?startkey=%22{0}%22&endkey=%22{0}z%22".format(prefix)):
        if leftover.startswith(prefix):  # CouchDB 1 ignores the range
            client.request("DELETE", url_path(leftover))
    database = prefix + uuid.uuid4().hex[:8]

    def call(show, body):
        # type: (str, Any) -> Any
        try:
            return client.request("POST", url_path(database, "_design", "probe", "_show", show), body)
        except FleetError as error:
            return failure(error)

    client.request("PUT", url_path(database) + "?q=1")
    try:
        client.set_security(database, {"members": {"roles": ["_admin"]}})
        client.request("PUT", url_path(database, "_design", "probe"), design)
        yield call
    finally:
        client.request("DELETE", url_path(database))


def _compare_function(calls, number, context, batches, is_volatile):
    # type: (Any, int, Found, List[List[Found]], bool) -> Outcome
    """The unchanged code comes first: servers rewrite it before they compile it, and it can be in another language."""
    before, after = [_compilation_error(call, "plain{0}".format(number)) for call in calls]
    if before or after:
        return ("untested", u"fails with " + before) if before else ("different", u"fails with " + after)
    for batch in batches:
        old, new = [call("probe{0}".format(number), dict(context, documents=batch)) for call in calls]
        if not isinstance(old, list):
            return "untested", "compiles on both servers, but cannot be called with sample documents"
        if not isinstance(new, list):
            return "different", u"fails with " + new.get("error", "an empty result")
        if len(old) != len(batch) or len(new) != len(batch):
            return "skipped", "a server did not return a result for each sample document"
        for document, olds, news in zip(batch, old, new):
            for was, now in zip(olds, news):
                verbs = [text.partition(" ")[0] if text.startswith("returns") else text for text in (was, now)]
                if verbs[0] != verbs[1] or (was != now and not is_volatile):
                    return "different", _difference(document["_id"], *verbs)
    return "", ""


def _compilation_error(call, show):
    # type: (Any, str) -> str
    """Other errors come from calling the function as a show function, with the wrong arguments."""
    try:
        result = call(show, {})
    except FleetError as error:
        if error.facts["reason"] == "unreachable":
            raise
        return ""
    error_text = u"{0}".format(result.get("error", "")) if isinstance(result, dict) else u""
    return error_text[:120] if error_text.startswith(NOT_COMPILED) else ""


def _difference(name, before, after):
    # type: (str, str, str) -> str
    before, after = [verb.replace("returns", "handles") for verb in (before, after)]
    if before == after:
        return u"returns another result for the document {0}".format(name[:80])
    return u"{0} the document {1}, which it {2} in the source".format(after, name[:80], before)
