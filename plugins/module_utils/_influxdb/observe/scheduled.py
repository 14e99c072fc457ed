# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether a server runs its continuous queries and subscriptions."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible.module_utils.common.text.converters import to_native

from ..._service.rule import RUNS
from ..api.query import QueryFailed
from ..server.settings import query_name

try:
    from typing import Any, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SELECT = re.compile(u" BEGIN (SELECT .*) END$", re.DOTALL)
EXPLAINS_SINCE = [1, 4]


def continuous_queries(api):
    # type: (Any) -> Dict[str, str]
    """Return the stored text of each continuous query by its name in messages."""
    rows = api.query(u"SHOW CONTINUOUS QUERIES")
    return {query_name(row["name"], row["_name"]): row["query"] for row in rows}


def query_states(api, queries, explains):
    # type: (Any, Dict[str, str], bool) -> Tuple[Dict[str, str], List[str]]
    """Return RUNS or the error of each continuous query, and a sentence for each that a limit kept the server from planning.

    A query is stored as text without optional quotes, and parsed before each run. A new keyword therefore stops it.
    """
    states, unchecked = {}, []
    for name, text in sorted(queries.items()):
        states[name] = RUNS
        error = api.parse_error(text)
        if error:
            states[name] = "does not parse: {0}".format(error)
        elif explains:
            try:
                _explain(api, text)
            except QueryFailed as failure:
                if failure.is_limit:
                    unchecked.append(
                        "Could not check whether the server can execute {0}: {1}".format(name, failure.error)
                    )
                else:
                    states[name] = "fails: " + failure.error
    return states, unchecked


def _explain(api, text):
    # type: (Any, str) -> None
    """Have the server plan a continuous query for one nanosecond. That writes nothing."""
    select = SELECT.search(text)
    if not select:
        raise QueryFailed("its stored text has no SELECT")
    api.query(u"EXPLAIN SELECT * FROM ({0}) WHERE time >= 0 AND time < 1".format(select.group(1)))


def subscriptions(api):
    # type: (Any) -> Dict[str, str]
    """From 1.0, the server has statistics for each subscription that it has set up."""
    rows = api.query(u"SHOW SUBSCRIPTIONS")
    if not rows:
        return {}
    started = set()
    for row in api.query(u"SHOW STATS FOR 'subscriber'"):
        tags = row["_tags"] or {}
        started.add((tags.get("database"), tags.get("retention_policy"), tags.get("name")))
    states = {}
    for row in rows:
        database, policy, name = row["_name"], row["retention_policy"], row["name"]
        runs = (database, policy, name) in started or api.version < [1, 0]
        states[to_native(u'subscription "{0}" on "{1}"."{2}"'.format(name, database, policy))] = (
            RUNS if runs else "not started"
        )
    return states
