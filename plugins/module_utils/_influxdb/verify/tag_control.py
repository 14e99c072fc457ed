# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds a stored series that serves as a control for the queries of tag_index.py.

Those queries look for wrong series, so a server that lists and selects nothing would pass them. They count only if
SHOW SERIES selects something by a tag of a series from the files.

A series that SELECT does not return either is no evidence against the queries: it is damaged, deleted or expired, which
its shard's own task judges. Only the first series of each shard are tried. A policy without a tag among those has no
control.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools
import os

from ansible.module_utils.common.text.converters import to_native

from ..._host.paths import os_path
from ..api.query import literal, quote
from ..formats import shard as shard_files
from ..formats import tsm_file
from ..formats.errors import Damaged
from ..formats.outline import Outline
from .probes import Probe, Probes  # noqa: F401 (read by type comments)
from .serving import MEASUREMENT_NAME, ShardQueries

try:
    from typing import Any, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PROBES_PER_SHARD = 1000


class NothingSelected(Exception):
    """The server returns the values of a series, but SHOW SERIES does not select it by a tag."""


def series_query(policy, tag_key, comparison):
    # type: (str, str, str) -> str
    """Return the query for the series of a retention policy whose tag meets a comparison."""
    # The empty name stands for all measurements. With /.*/ the server would scan all of them once for each.
    return u'SHOW SERIES FROM {0}."" WHERE {1}::tag{2}'.format(quote(policy), quote(tag_key), comparison)


def find(api, database, policy, dirs, shards):
    # type: (Any, str, str, Dict[str, str], List[str]) -> Dict[str, str]
    """Return the tags of the control, or {} if these shards have none. Raises QueryFailed and NothingSelected."""
    for shard in shards:
        probe = _first_tagged_probe(dirs, os_path(shard))
        if not probe:
            continue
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


def _first_tagged_probe(dirs, path):
    # type: (Dict[str, str], str) -> Optional[Probe]
    has_tsm_files = bool(shard_files.names(os.path.join(dirs["data"], path), tsm_file.SUFFIX))
    try:
        with Outline(dirs, path, reads_wal=not has_tsm_files) as outline:  # a WAL is slow to read
            for probe in itertools.islice(Probes(outline).since(b""), PROBES_PER_SHARD):
                if _usable_tags(probe):
                    return probe
    except Damaged:  # the shard's own task reports that
        return None
    return None


def _usable_tags(probe):
    # type: (Probe) -> Dict[str, str]
    """Return the tags that a condition can name. A literal backslash makes a series key ambiguous."""
    return {name: value for name, value in probe.tags if name != MEASUREMENT_NAME and u"\\" not in name + value}


def _is_served(api, database, policy, probe):
    # type: (Any, str, str, Probe) -> bool
    queries = ShardQueries(api, database, policy, bounds=lambda: None)
    queries.query([probe])
    return not queries.take_failures()
