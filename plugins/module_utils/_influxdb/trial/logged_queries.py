# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets a trial server parse the distinct queries in the request log of 1.x. None of them is executed.

A query counts against the new version only if the live server parses the same text, because a log may shorten it.
The texts stay on the node: they can hold passwords and personal data. The plan reports the gaps of the log itself.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import re

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._clients import log_tail
from ..._clients.usage import clean, client_name, listing, new_use
from ..._http.connection import USER_AGENT
from ..._text import plural
from ..api.query import QueryFailed
from ..clients import request_log, routes
from .statements import QUOTED

ID = "trial-queries"
MAX_QUERIES = 2000
LITERAL = re.compile(QUOTED + r"|~\s*/(?:\\.|[^\\/])*/|\d+")
"""Queries that differ only in these parse alike."""
PLACEHOLDER = re.compile(r"\$\w+")
PASSWORD_BEFORE_STATEMENT = re.compile(r"(?i)\[REDACTED\](?=\s+(?!WITH\b)[a-z])")
"""The log hides a password up to the next space, and so also the semicolon after it."""
REMEDY = (
    "change these queries, for example by putting a name that has become a keyword in double quotes,"
    " and set fleet_clients_period=60 a minute later"
)

Logged = collections.namedtuple("Logged", ["text", "clients"])


class LoggedQueries(object):
    """Call read() before the trial's own requests fill the log, and check() when the trial server runs."""

    def __init__(self):
        # type: () -> None
        self._by_shape = {}  # type: dict[str, Logged]
        self._gaps = set()  # type: set[str]

    def read(self, usage):
        # type: (dict[str, t.Any]) -> None
        """Collect the queries of a usage's period, if it names a log."""
        if not usage.get("log"):
            return
        log = usage["log"]
        since = usage["since"]
        # The log has grown since the plan read it.
        seconds = 2 * (log["read_time"] or log_tail.MAX_SECONDS)
        tail = log_tail.of_process(log["pid"], since, log["path"], seconds=seconds)
        oldest = float("inf")
        if tail:
            with contextlib.closing(tail.lines):
                for entry in request_log.entries(tail.lines):
                    if isinstance(entry, request_log.Request) and entry.time >= int(since):
                        oldest = min(oldest, entry.time)
                        self._add(entry)
        if not self._by_shape and not self._gaps:
            self._gaps.add("none could be read from the request log")
        elif oldest > log.get("first_query", oldest):
            self._gaps.add("the oldest queries that the plan saw can no longer be read from the request log")

    def _add(self, request):
        # type: (request_log.Request) -> None
        if request.uri.partition("?")[0] != routes.QUERY or request.status >= 400 or request.agent == USER_AGENT:
            return
        text = to_text(request_log.parameter(request, "q"), errors="replace")
        if not text:
            self._gaps.add("the log lacks the text of some posted queries")
            return
        shape = LITERAL.sub(u"?", text)
        if shape not in self._by_shape and len(self._by_shape) >= MAX_QUERIES:
            self._gaps.add("only the latest {0:,} kinds are tried".format(MAX_QUERIES))
            return
        # Without the user: a server that requires no login logs whatever it is sent as one.
        client = new_use(program=request.agent.partition(" (")[0], address=request_log.address(request))
        self._by_shape.setdefault(shape, Logged(text, set())).clients.add(client_name(client))

    def check(self, live, trial, version, outcome):
        # type: (t.Any, t.Any, str, t.Any) -> None
        """Add the results to an Outcome."""
        clients_by_error = collections.defaultdict(set)  # type: dict[str, set[str]]
        undecided = set()  # type: set[str]
        passed = 0
        for query in self._by_shape.values():
            error = _new_error(live, trial, query.text)
            if error is None:
                undecided.update(query.clients)
            elif error:
                clients_by_error[error].update(query.clients)
            else:
                passed += 1

        if passed:
            outcome.holds("the syntax of " + plural(passed, "logged query", "logged queries"))
        if clients_by_error:
            problems = ["{0} ({1})".format(listing(clients), error) for error, clients in clients_by_error.items()]
            outcome.differs(ID, "{0} cannot parse queries of {1}".format(version, listing(problems)), REMEDY)
        if undecided:
            self._gaps.add("the log lacks a usable text for some queries of {0}".format(listing(undecided, limit=3)))
        if self._gaps:
            outcome.not_checked("that {0} parses every client's queries".format(version), "; ".join(sorted(self._gaps)))


def _new_error(live, trial, logged):
    # type: (t.Any, t.Any, str) -> t.Optional[str]
    """Return why only the trial server cannot parse a query, "" if it can, or None if that is unknown."""
    text = PLACEHOLDER.sub(u"1", logged)
    text = PASSWORD_BEFORE_STATEMENT.sub(u"[REDACTED];", text)
    text = text.replace(u"[REDACTED]", u"'password'")
    try:
        error = trial.parse_error(text)
        if error and live.parse_error(text):
            return None
    except QueryFailed:  # whose message quotes the query
        return None
    for quoted in re.findall(QUOTED, to_native(text)):  # the parser quotes the token that it has found
        error = error.replace("found {0},".format(quoted[1:-1]), "found a literal,")
    return clean(error.partition(" at line ")[0])
