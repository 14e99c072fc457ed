# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verifies that each tag value selects only series that have it.

A tsi1 index refers to series by their ids in the series file. If the two get out of step, a tag selects unrelated series. The other
direction, that each series is selected by its own tags, is covered by the queries of each shard.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.client import literal, quote
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.api import QueryFailed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.probes import UNSPEAKABLE
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm import keys

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

STATEMENTS_PER_REQUEST = 200


def wrong_selections(api, database, policy):
    # type: (Any, str, str) -> Dict[str, str]
    """Return an example for each measurement in which a tag selects a foreign series. Raises QueryFailed."""
    found = {}  # type: Dict[str, str]
    for measurement in [row["name"] for row in api.query(u"SHOW MEASUREMENTS", database) if not UNSPEAKABLE.search(row["name"])]:
        source = u"{0}.{1}".format(quote(policy), quote(measurement))
        listing = api.series(u"SHOW TAG VALUES FROM {0} WITH KEY =~ /./".format(source), database)
        tags = [pair for _statement, series in listing for pair in series.get("values") or [] if not UNSPEAKABLE.search(u"".join(pair))]
        for start in range(0, len(tags), STATEMENTS_PER_REQUEST):
            example = _first_wrong(api, database, source, tags[start : start + STATEMENTS_PER_REQUEST])
            if example:
                found[to_native(measurement)] = example
                break
    return found


def _first_wrong(api, database, source, tags):
    # type: (Any, str, str, List[List[str]]) -> str
    text = u";".join(u"SHOW SERIES FROM {0} WHERE {1}::tag={2}".format(source, quote(name), literal(value)) for name, value in tags)
    try:
        for statement, series in api.series(text, database):
            name, value = tags[statement]
            for row in series.get("values") or []:
                if not _has_tag(to_bytes(row[0]), to_bytes(name), to_bytes(value)):
                    return to_native(u'the condition {0}={1} selects the series "{2}"'.format(quote(name), literal(value), row[0]))
    except QueryFailed as failure:
        if len(tags) == 1 or not failure.is_limit:
            raise
        half = len(tags) // 2
        return _first_wrong(api, database, source, tags[:half]) or _first_wrong(api, database, source, tags[half:])
    return ""


def _has_tag(series, name, value):
    # type: (bytes, bytes, bytes) -> bool
    """Versions differ in how SHOW SERIES escapes backslashes, so they are ignored."""
    tags = [(key.replace(b"\\", b""), text.replace(b"\\", b"")) for key, text in keys.parse_series(series)[1]]
    return (name.replace(b"\\", b""), value.replace(b"\\", b"")) in tags
