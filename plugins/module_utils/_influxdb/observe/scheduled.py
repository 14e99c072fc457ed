# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether a server runs its continuous queries and subscriptions."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._service.rule import RUNS
from ..._version_rules.influxdb import SUBSCRIPTION_STATISTICS
from ..api.live import EMPTY_TIME
from ..api.query import QueryFailed
from ..server.settings import query_name

SELECT = re.compile(u" BEGIN (SELECT .*) END$", re.DOTALL)
NOT_STARTED = "not started"
"""The state of a subscription that the server has not set up."""


def continuous_queries(api):
    # type: (t.Any) -> dict[str, str]
    """Return the stored text of each continuous query by its name in messages."""
    rows = api.query(u"SHOW CONTINUOUS QUERIES")
    return {query_name(row["name"], row["_name"]): row["query"] for row in rows}


def query_states(api, queries, explains):
    # type: (t.Any, dict[str, str], bool) -> tuple[dict[str, str], list[str]]
    """Return RUNS or the error of each continuous query, and a sentence for each that is unchecked.

    explains: whether to have the server plan each query too. One is unchecked if a limit keeps the server from that.
    """
    states = {}
    unchecked = []
    for name, text in sorted(queries.items()):
        states[name] = RUNS
        # A query is stored as text without optional quotes, and parsed before each run. So a new keyword stops it.
        error = api.parse_error(text)
        if error:
            states[name] = "does not parse: {0}".format(error)
            continue
        if not explains:
            continue
        try:
            _explain(api, text)
        except QueryFailed as failure:
            if failure.is_limit:
                unchecked.append("Could not check whether the server can execute {0}: {1}".format(name, failure.error))
            else:
                states[name] = "fails: " + failure.error
    return states, unchecked


def _explain(api, text):
    # type: (t.Any, str) -> None
    """Have the server plan a continuous query for a time without shards. That reads and writes nothing."""
    select = SELECT.search(text)
    if not select:
        raise QueryFailed("its stored text has no SELECT")
    api.query(u"EXPLAIN SELECT * FROM ({0}) WHERE {1}".format(select.group(1), EMPTY_TIME))


def subscriptions(api):
    # type: (t.Any) -> dict[str, str]
    """Return RUNS or NOT_STARTED for each subscription, by its name in messages."""
    rows = api.query(u"SHOW SUBSCRIPTIONS")
    if not rows:
        return {}
    # From 1.0, the server has statistics for each subscription that it has set up.
    started = set()
    for row in api.query(u"SHOW STATS FOR 'subscriber'"):
        tags = row["_tags"] or {}
        started.add((tags.get("database"), tags.get("retention_policy"), tags.get("name")))
    states = {}
    for row in rows:
        database = row["_name"]
        policy = row["retention_policy"]
        is_running = (database, policy, row["name"]) in started or not SUBSCRIPTION_STATISTICS.applies_to(api.version)
        name = u'subscription "{0}" on "{1}"."{2}"'.format(row["name"], database, policy)
        states[to_native(name)] = RUNS if is_running else NOT_STARTED
    return states
