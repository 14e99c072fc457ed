# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The retention policies of a server, as far as the service comparison needs them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools
import operator

from ansible.module_utils.common.text.converters import to_native

from ..api.metadata import WRITE_LIMITS
from ..api.query import QueryFailed, quote
from ..metastore.completeness import nanoseconds

try:
    from typing import Any, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PREFIX = "retention policy "
"""Begins the name of a setting that clients change by query."""


def _listed(api):
    # type: (Any) -> List[Tuple[str, Any]]
    found = []
    for database in [row["name"] for row in api.query(u"SHOW DATABASES")]:
        try:
            found += [(database, row) for row in api.query(u"SHOW RETENTION POLICIES ON " + quote(database), database)]
        except QueryFailed as failure:
            if "not found" not in failure.error:  # a client has just dropped it
                raise
    return found


def write_limits(api):
    # type: (Any) -> Dict[str, str]
    """Return the limits as settings. Versions before 1.12 ignore them, and drop them when they next save the metadata."""
    return {
        to_native(u'{0}"{1}" on "{2}": {3}'.format(PREFIX, row["name"], database, key)): to_native(row[column])
        for database, row in _listed(api)
        for key, column in WRITE_LIMITS.items()
        if nanoseconds(row.get(column) or "0s")
    }


def recreate(source, target, text):
    # type: (Any, Any, str) -> None
    """Create on an empty server the databases and policies that a text may name."""
    for database, listed in itertools.groupby(
        [one for one in _listed(source) if one[0] in text], operator.itemgetter(0)
    ):
        target.query(u"CREATE DATABASE " + quote(database))
        present = [row["name"] for row in target.query(u"SHOW RETENTION POLICIES ON " + quote(database), database)]
        for name in [row["name"] for _database, row in listed if row["name"] not in present]:
            target.query(
                u"CREATE RETENTION POLICY {0} ON {1} DURATION INF REPLICATION 1".format(quote(name), quote(database))
            )
