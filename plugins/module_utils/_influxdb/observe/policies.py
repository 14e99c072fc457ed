# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The retention policies of a server, as far as the service comparison needs them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..api.metadata import WRITE_LIMITS
from ..api.query import QueryFailed, quote
from ..metastore.completeness import nanoseconds

PREFIX = "retention policy "
"""Begins the name of a setting that clients change by query."""


def _policies_by_database(api):
    # type: (t.Any) -> dict[str, list[t.Any]]
    """Return the rows of SHOW RETENTION POLICIES for each database, in the server's order."""
    databases = [row["name"] for row in api.query(u"SHOW DATABASES")]
    policies = collections.OrderedDict()  # type: dict[str, list[t.Any]]
    for database in databases:
        try:
            policies[database] = _policies_of(api, database)
        except QueryFailed as failure:
            if "not found" not in failure.error:  # a client has just dropped it
                raise
    return policies


def _policies_of(api, database):
    # type: (t.Any, str) -> list[t.Any]
    return list(api.query(u"SHOW RETENTION POLICIES ON " + quote(database), database))


def write_limits(api):
    # type: (t.Any) -> dict[str, str]
    """Return the write limits that are set, as settings.

    Versions before 1.12 ignore them, and drop them when they next save the metadata.
    """
    limits = {}
    for database, policies in _policies_by_database(api).items():
        for policy in policies:
            for key, column in WRITE_LIMITS.items():
                if nanoseconds(policy.get(column) or "0s"):
                    name = u'{0}"{1}" on "{2}": {3}'.format(PREFIX, policy["name"], database, key)
                    limits[to_native(name)] = to_native(policy[column])
    return limits


def recreate(source, target, text):
    # type: (t.Any, t.Any, str) -> None
    """Create on an empty server, the target, the source's databases that a text may name, with their policies."""
    for database, policies in _policies_by_database(source).items():
        if not policies or database not in text:
            continue
        target.query(u"CREATE DATABASE " + quote(database))
        existing = [policy["name"] for policy in _policies_of(target, database)]
        for policy in policies:
            if policy["name"] not in existing:
                statement = u"CREATE RETENTION POLICY {0} ON {1} DURATION INF REPLICATION 1"
                target.query(statement.format(quote(policy["name"]), quote(database)))
