# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Splits a continuous query by measurement if it is too wide for a clone, as the backfill does.

With 20,000 series, the usual downsampling of a whole database takes a gigabyte beside production, and often runs out
of time. Its parts take seconds. They cannot show how a version combines measurements, so other queries stay whole.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..schedule.continuous import ContinuousQuery
from . import statements

MOST_CURSORS = 500000
"""Of a query that stays whole."""


def parts(server, query, stored):
    # type: (t.Any, t.Any, str) -> list[str]
    """Return the statements that together give the values of a queries.Query.

    server: the QueryServer of the running version. stored: the query's definition.
    """
    try:
        api = server.client(query.seconds)
        job = ContinuousQuery(api, query.name, query.database, stored)
        if not _is_wide(api, job):
            return [query.text]
        sources = job.parts(keeps_types=False)
    except FleetError:  # it is not understood, or its parts could have another result
        return [query.text]
    if not sources:
        return [query.text]
    return [statements.with_source(query.text, source) for source in sources]


def _is_wide(api, job):
    # type: (t.Any, ContinuousQuery) -> bool
    if job.obstacle or job.has_one_measurement():
        return False
    databases = {to_text(place.database) for place in job.sources}
    series = 0
    for row in api.query(u"SHOW STATS FOR 'database'"):
        tags = row.get("_tags") or {}
        if to_text(tags.get("database")) in databases:
            series += row.get("numSeries") or 0
    return series * len(job.fields()) > MOST_CURSORS
