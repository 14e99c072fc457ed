# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks 1.x for the measurements with a tag key that 2.x reserves. 2.x refuses every batch that has such a point.

Only timestamps show whether a measurement is still written, so a client that backfills old points looks like none.
The tag key "time" is reserved too, but 1.x does not store it: its clients show in the log, with HTTP 400.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..api.metadata import INTERNAL
from ..api.query import quote
from ..api.selection import Selection
from ..api.splitter import Splitter
from ..api.timestamps import BILLION, LAST_TIME

RESERVED = ("_field", "_measurement")
"""From models/points.go, without the single bytes 0x00 and 0xff, which InfluxQL cannot name."""


def find(api, databases, period):
    # type: (t.Any, list[dict[str, t.Any]], int) -> dict[str, list[str]]
    """Return the uses that are "written" within the last period seconds, those only "stored", and the "errors".

    databases: those of the metastore.
    """
    found = {"written": [], "stored": [], "errors": []}  # type: dict[str, list[str]]
    splitter = Splitter(api)
    since = int(time.time() - period) * BILLION
    for database in databases:
        name = database["name"]
        policies = [policy["name"] for policy in database["retention_policies"] if policy["shard_groups"]]
        if name == INTERNAL or not policies:
            continue
        try:
            for measurement, key in _uses(api, name):
                recent = [Selection.of((name, policy), measurement, since, LAST_TIME) for policy in policies]
                is_written = any(_has_point(api, splitter, selection, key) for selection in recent)
                use = u"{0} in measurement {1} of {2}".format(key, quote(measurement), quote(name))
                found["written" if is_written else "stored"].append(to_native(use))
        except FleetError as error:
            if "database not found" not in str(error):  # otherwise a client has just dropped it
                found["errors"].append("{0}: {1}".format(name, problem_of(error)))
    return found


def _has_point(api, splitter, selection, key):
    # type: (t.Any, Splitter, Selection, str) -> bool
    """Return whether a selection has a point with a tag key."""

    def first_point(part):
        # type: (Selection) -> t.Any
        return api.query(u"{0} AND {1}::tag != '' LIMIT 1".format(part.select(u"*::field"), quote(key)), part.database)

    return any(splitter.read(selection, first_point))


def _uses(api, database):
    # type: (t.Any, str) -> t.Iterator[tuple[str, str]]
    """Yield each measurement that has a reserved tag key, with that key."""
    for key in RESERVED:
        for row in api.query(u"SHOW MEASUREMENTS WHERE {0} =~ /./".format(quote(key)), database):
            yield row["name"], key
