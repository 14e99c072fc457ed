# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the validation, filter and update functions of a database on both servers, with the same arguments.

Calling them for real would write documents, and would show only what they do for an administrator. So each is embedded
in a show function, in a temporary database. The sample documents travel in the request, and are stored nowhere.

The source's code runs on both servers. A function differs if the target cannot compile or call it, or if it decides
otherwise there. One that cannot be run in the source is "untested", and one whose run was disturbed is "skipped".

It cannot see what a function does with other documents, users and parameters than those of the sample and of PROBE.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import json
import re
import uuid

from ... import _annotations as t
from ..._errors import FleetError, problem_of
from ..api.api import url_path
from ..api.client import Client  # noqa: F401
from ..api.names import BUILT_IN, SCRATCH
from .compare_content import BATCH
from .compare_revisions import Side  # noqa: F401
from .validation import FUNCTION as VALIDATION
from .view_digest import failure, hashed, members
from .view_samples import VOLATILE

Document = t.Dict[str, t.Any]
CallShow = t.Callable[[str, t.Any], t.Any]
"""Calls a show function by name, with a request body. Returns its JSON, or {"error": the server's words}."""

REPEATS = 5
"""Databases in which identical design documents are run. With a database per user, there are thousands."""
REQUEST_BYTES = 50000
"""Bytes of documents per request, which must stay well within the query server's os_process_timeout."""
DOCUMENT_BYTES = 500000
"""Larger documents are left out, for the same reason."""
INDEXES = ("views", "indexes", "nouveau", "st_indexes")
"""The members of a design document from which a server builds indexes."""
CATEGORIES = ("different", "skipped", "untested")
NOT_COMPILED = ("compilation_error", "unknown_query_language")
LONGEST_ERROR = 120
LONGEST_ID = 80

QUOTED_WORD = re.compile(r"""['"]([A-Za-z][\w:.-]*)(?=\\?['"])""")
"""Matches a word in quotes, also within JSON. Any of them may be a role that a function checks."""
PARAMETER = re.compile(r"""(?:query|form)(?:\.|\[\\?['"])(\w+)""")
"""Matches the name of a request parameter, as in req.query.name or req.form["name"]."""

# The show function that calls the function at %s. For each document it returns a list with the verdict of each call:
# "passes", "drops", "accepts", "rejects", "throws on", or "returns JSON".
# ECMAScript 3, for SpiderMonkey 1.8.5. Functions compare the user's name or a query parameter with a field of the
# document, so each field in turn supplies both. The function is defined outside the scope of the probe's variables.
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

PLAIN_SHOW = "plain{0}"
"""The name of the show function that is a function's unchanged code, by the function's number."""
PROBE_SHOW = "probe{0}"
"""The name of the show function that calls it through PROBE."""

Function = collections.namedtuple("Function", ["kind", "name", "code"])
"""kind is the member of the design document: validate_doc_update, filters or updates."""
Outcome = collections.namedtuple("Outcome", ["category", "reason"])
"""The comparison of one function: AGREED, or one of CATEGORIES with the reason."""
AGREED = Outcome("", "")


def functions(name, design):
    # type: (str, Document) -> list[Function]
    """Return the functions of a design document, named like _design/app/filters/mine."""
    candidates = [Function(VALIDATION, name + "/" + VALIDATION, design.get(VALIDATION))]
    for kind in ("filters", "updates"):
        for key, code in sorted(members(design, kind).items()):
            candidates.append(Function(kind, u"/".join([name, kind, key]), code))
    return [function for function in candidates if function.code and isinstance(function.code, type(u""))]


class FunctionComparison(object):
    """Compares the functions of any number of databases."""

    def __init__(self):
        # type: () -> None
        # By the hash of a design document, the outcomes in each database in which it was fully run.
        self._runs = {}  # type: dict[int, list[dict[str, Outcome]]]

    def compare(self, sides, sample, is_replaced):
        # type: (list[Side], list[str], t.Callable[[str], bool]) -> dict[str, t.Any]
        """Return the number of functions, and by name those that differ, were skipped, or cannot be run in the source.

        sample holds document ids. is_replaced says by id which design documents to leave out.
        """
        source, target = sides
        batches = None
        outcomes = {}  # type: dict[str, Outcome]
        for name, design in sorted(_designs_with_functions(source, is_replaced).items()):
            earlier_runs = self._runs.setdefault(hashed([name, design]), [])
            if len(earlier_runs) >= REPEATS:
                outcomes.update(_combined(earlier_runs))
                continue
            if batches is None:
                batches = _batches(source, sample)
            run = _compare_design(source, target, name, design, batches)
            outcomes.update(run)
            was_disturbed = any(outcome.category == "skipped" for outcome in run.values())
            if sample and not was_disturbed:
                earlier_runs.append(run)
        result = {category: {} for category in CATEGORIES}  # type: dict[str, t.Any]
        for name, outcome in outcomes.items():
            if outcome != AGREED:
                result[outcome.category][name] = outcome.reason
        result["functions"] = len(outcomes)
        return result


def _combined(runs):
    # type: (list[dict[str, Outcome]]) -> dict[str, Outcome]
    """Return one outcome for each function of several runs. It is AGREED only if it was in all of them."""
    outcomes = {}
    for name in runs[0]:
        # Outcomes sort by category: AGREED, "different", "untested".
        outcomes[name] = max(run[name] for run in runs)
    return outcomes


def _designs_with_functions(source, is_replaced):
    # type: (Side, t.Callable[[str], bool]) -> dict[str, Document]
    """Return by id the design documents whose functions are compared, without their indexes."""
    built_in = BUILT_IN.get(source.database)
    designs = {}
    for name, design in source.client.designs(source.database).items():
        if functions(name, design) and name != built_in and not is_replaced(name):
            designs[name] = _without_indexes(design)
    return designs


def _without_indexes(design):
    # type: (Document) -> Document
    """Return all of a design document that require() can load, but no index and no member such as _id or _rev."""
    kept = {key: value for key, value in design.items() if key not in INDEXES and not key.startswith("_")}
    if "lib" in members(design, "views"):
        kept["views"] = {"lib": design["views"]["lib"]}
    return kept


def _batches(side, sample):
    # type: (Side, list[str]) -> list[list[Document]]
    """Return the sample documents in groups, one for each request."""
    names = [name for name in sample if not name.startswith("_design/")]
    batches = [[]]  # type: list[list[Document]]
    batch_bytes = 0
    for start in range(0, len(names), BATCH):
        documents = side.client.documents(side.database, names[start : start + BATCH])
        for _name, document in sorted(documents.items()):
            size = len(json.dumps(document))
            if size > DOCUMENT_BYTES:
                continue
            if batch_bytes + size > REQUEST_BYTES:
                batches.append([])
                batch_bytes = 0
            batches[-1].append(document)
            batch_bytes += size
    # With this document, the functions of an empty database run too.
    batches[-1].append({"_id": "empty"})
    return batches


def _compare_design(source, target, name, design, batches):
    # type: (Side, Side, str, Document, list[list[Document]]) -> dict[str, Outcome]
    """Return the outcome of each function of a design document, by name. After an error, all of them are skipped."""
    design_functions = functions(name, design)
    probe_design = _probe_design(design, design_functions)
    design_text = json.dumps(design)
    is_volatile = bool(VOLATILE.search(design_text))
    # The owners differ, because source and target can be one server.
    target_owner = [source.database, target.database]
    source_owner = target_owner + ["source"]
    outcomes = {}
    try:
        context = _probe_context(source, design_text)
        with _scratch_database(source.client, source_owner, probe_design) as call_source:
            with _scratch_database(target.client, target_owner, probe_design) as call_target:
                runner = _FunctionRunner(call_source, call_target, batches, is_volatile)
                for number, function in enumerate(design_functions):
                    outcomes[function.name] = runner.compare(number, dict(context, kind=function.kind))
    except FleetError as error:
        return {function.name: Outcome("skipped", problem_of(error)) for function in design_functions}
    return outcomes


def _probe_design(design, design_functions):
    # type: (Document, list[Function]) -> Document
    """Return the design document for the temporary databases, with two show functions for each function."""
    shows = {}
    for number, function in enumerate(design_functions):
        shows[PLAIN_SHOW.format(number)] = function.code
    for number, function in enumerate(design_functions):
        shows[PROBE_SHOW.format(number)] = PROBE % _statements_returning(function.code)
    probe_design = dict(design, shows=shows)
    probe_design.pop(VALIDATION, None)  # the server would enforce it
    return probe_design


def _statements_returning(code):
    # type: (str) -> str
    """Return statements that return a function. Helpers can precede it, if it is the last one that starts a line."""
    start = 0
    begins_with_function = re.match(r"\s*\(?function\s*\(", code)
    anonymous_functions = list(re.finditer(r"(?m)^function\s*\(", code))
    if anonymous_functions and not begins_with_function:
        start = anonymous_functions[-1].start()
    return u"{0}\n;var dbfleet_target =\n{1}\n;return dbfleet_target;".format(code[:start], code[start:])


def _probe_context(source, design_text):
    # type: (Side, str) -> dict[str, t.Any]
    """Return the part of PROBE's input that all functions of a design document share."""
    security = source.client.security(source.database)
    return {
        "database": source.database,
        "security": security,
        "roles": sorted(set(QUOTED_WORD.findall(design_text + json.dumps(security)))),
        "parameters": sorted(set(PARAMETER.findall(design_text))),
    }


@contextlib.contextmanager
def _scratch_database(client, owner, design):
    # type: (Client, list[str], Document) -> t.Iterator[CallShow]
    """Store a design document in a temporary database, and yield a function that calls its show functions.

    owner identifies the comparison. A killed run's database with the same owner is removed first.
    """
    prefix = "{0}{1:012x}_".format(SCRATCH, hashed(owner))
    for leftover in client.request("GET", "/_all_dbs?startkey=%22{0}%22&endkey=%22{0}z%22".format(prefix)):
        if leftover.startswith(prefix):  # CouchDB 1 ignores the range
            client.request("DELETE", url_path(leftover))
    # The name is new each time, because servers cache design documents by name.
    database = prefix + uuid.uuid4().hex[:8]

    def call_show(show, body):
        # type: (str, t.Any) -> t.Any
        try:
            return client.request("POST", url_path(database, "_design", "probe", "_show", show), body)
        except FleetError as error:
            return failure(error)

    client.request("PUT", url_path(database) + "?q=1")
    try:
        client.set_security(database, {"members": {"roles": ["_admin"]}})
        client.request("PUT", url_path(database, "_design", "probe"), design)
        yield call_show
    finally:
        client.request("DELETE", url_path(database))


class _FunctionRunner(object):
    """Runs the functions of one design document on both servers.

    is_volatile: the design document reads the clock or random numbers, so the values that it returns may differ.
    """

    def __init__(self, call_source, call_target, batches, is_volatile):
        # type: (CallShow, CallShow, list[list[Document]], bool) -> None
        self._call_source = call_source
        self._call_target = call_target
        self._batches = batches
        self._is_volatile = is_volatile

    def compare(self, number, context):
        # type: (int, dict[str, t.Any]) -> Outcome
        """Return the outcome of one function. context is PROBE's input without the documents."""
        # The unchanged code comes first: servers rewrite it before they compile it, and it can be in another language.
        source_error = _compilation_error(self._call_source, PLAIN_SHOW.format(number))
        target_error = _compilation_error(self._call_target, PLAIN_SHOW.format(number))
        if source_error:
            return Outcome("untested", u"fails with " + source_error)
        if target_error:
            return Outcome("different", u"fails with " + target_error)
        for batch in self._batches:
            outcome = self._compare_batch(PROBE_SHOW.format(number), context, batch)
            if outcome != AGREED:
                return outcome
        return AGREED

    def _compare_batch(self, show, context, batch):
        # type: (str, dict[str, t.Any], list[Document]) -> Outcome
        probe_input = dict(context, documents=batch)
        in_source = self._call_source(show, probe_input)
        in_target = self._call_target(show, probe_input)
        if not isinstance(in_source, list):
            return Outcome("untested", "compiles on both servers, but cannot be called with sample documents")
        if not isinstance(in_target, list):
            return Outcome("different", u"fails with " + in_target.get("error", "an empty result"))
        if len(in_source) != len(batch) or len(in_target) != len(batch):
            return Outcome("skipped", "a server did not return a result for each sample document")
        for document, source_verdicts, target_verdicts in zip(batch, in_source, in_target):
            for source_verdict, target_verdict in zip(source_verdicts, target_verdicts):
                # Only "returns JSON" has more than a verb.
                source_verb = "returns" if source_verdict.startswith("returns ") else source_verdict
                target_verb = "returns" if target_verdict.startswith("returns ") else target_verdict
                if self._is_volatile:
                    agrees = source_verb == target_verb
                else:
                    agrees = source_verdict == target_verdict
                if not agrees:
                    return Outcome("different", _difference(document["_id"], source_verb, target_verb))
        return AGREED


def _compilation_error(call_show, show):
    # type: (CallShow, str) -> str
    """Return why a server cannot compile a show function, or ""."""
    # Other errors come from calling the function as a show function, with the wrong arguments.
    try:
        result = call_show(show, {})
    except FleetError as error:
        if error.facts["reason"] == "unreachable":
            raise
        return ""
    if not isinstance(result, dict):
        return ""
    error_text = u"{0}".format(result.get("error", ""))
    if error_text.startswith(NOT_COMPILED):
        return error_text[:LONGEST_ERROR]
    return ""


def _difference(name, source_verb, target_verb):
    # type: (str, str, str) -> str
    """Describe how a function treats a document differently in the target."""
    source_verb = source_verb.replace("returns", "handles")
    target_verb = target_verb.replace("returns", "handles")
    if source_verb == target_verb:
        return u"returns another result for the document {0}".format(name[:LONGEST_ID])
    return u"{0} the document {1}, which it {2} in the source".format(target_verb, name[:LONGEST_ID], source_verb)
