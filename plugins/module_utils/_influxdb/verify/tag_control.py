# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds a stored series that serves as a control for the queries of tag_index.py.

Those queries look for wrong series, so a server that lists and selects nothing would pass them. They count only if
SHOW SERIES selects something by a tag of a series from the files.

A series that SELECT does not return either is no evidence against the queries: it is damaged, deleted or expired, which
its shard's own task judges. So the first series with a tag is tried in each shard, until one is selected. A policy
has no control if none is, or if it stores no tag that a condition can name.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import os_path
from ..api.query import QueryFailed, literal, quote
from ..formats.errors import Damaged
from ..formats.outline import Outline
from ..formats.shard import wal_bytes
from .probes import Probe, Probes  # noqa: F401 (read by type comments)
from .serving import ANOTHER_VALUE, MEASUREMENT_NAME, ShardQueries


class NothingSelected(FleetError):
    """The server returns the values of a series, but SHOW SERIES does not select it by a tag."""


def series_query(policy, tag_key, comparison):
    # type: (str, str, str) -> str
    """Return the query for the series of a retention policy whose tag meets a comparison."""
    # The empty name stands for all measurements. With /.*/ the server would scan all of them once for each.
    return u'SHOW SERIES FROM {0}."" WHERE {1}::tag{2}'.format(quote(policy), quote(tag_key), comparison)


def in_shard(api, database, policy, dirs, shard, pace):
    # type: (t.Any, str, str, dict[str, str], str, t.Callable[[int], None]) -> dict[str, str]
    """Return the tags of a shard's control, or {} if it has none. Raises QueryFailed and NothingSelected.

    pace receives the number of bytes that were read, and may wait.
    """
    probe = _first_tagged_probe(dirs, os_path(shard), pace)
    if not probe:
        return {}
    tags = _usable_tags(probe)
    tag_key = min(tags)
    comparison = u"=" + literal(tags[tag_key])
    tables = api.series(series_query(policy, tag_key, comparison) + u" LIMIT 1", database)
    if any(table["values"] for table in tables):
        return tags
    if _is_served(api, database, policy, probe):
        problem = u"the condition {0}{1} selects no series, although the server has a matching one"
        raise NothingSelected(to_native(problem.format(quote(tag_key), comparison)))
    return {}


def _first_tagged_probe(dirs, path, pace):
    # type: (dict[str, str], str, t.Callable[[int], None]) -> t.Optional[Probe]
    try:
        for reads_wal in (False, True):  # a WAL is slow to read, so the TSM files are tried alone first
            with Outline(dirs, path, reads_wal=reads_wal) as outline:
                if reads_wal:
                    pace(wal_bytes(dirs, path))
                for probe in Probes(outline).since(b""):
                    if _usable_tags(probe):
                        return probe
                pace(sum(source.index_bytes() for source in outline.files))
    except Damaged:  # the shard's own task reports that
        return None
    return None


def _usable_tags(probe):
    # type: (Probe) -> dict[str, str]
    """Return the tags that a condition can name. A literal backslash makes a series key ambiguous."""
    return {name: value for name, value in probe.tags if name != MEASUREMENT_NAME and u"\\" not in name + value}


def _is_served(api, database, policy, probe):
    # type: (t.Any, str, str, Probe) -> bool
    """Return whether SELECT returns any value of a probe. Raises QueryFailed if it gives no result."""
    queries = ShardQueries(api, database, policy, bounds=lambda: None)
    queries.query([probe])
    errors = queries.limited | queries.errors
    if errors:
        raise QueryFailed(min(errors))
    problems = [failure.problem for failure in queries.take_failures()]
    if ANOTHER_VALUE in problems:  # a client has overwritten the point, so the server has the series
        return True
    return len(problems) < len(probe.values)
