# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observes and predicts the service of a data node and of a meta node, while their cluster may run mixed versions."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..api.node_client import Api
from ..api.query import repeated
from .observer import InfluxdbObserver

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


class MixedClusterApi(Api):
    """Between mixed versions, some queries fail at random."""

    def query(self, text, database=None):
        # type: (str, Optional[str]) -> Any
        return repeated(lambda: super(MixedClusterApi, self).query(text, database))


class DataNodeObserver(InfluxdbObserver):
    """Continuous queries are only parsed, because their plan depends on the other nodes."""

    api_class = MixedClusterApi  # type: Any
    explains = False
    has_traffic = False

    def _index(self):
        # type: () -> List[int]
        """The metadata is on the meta nodes. A meta.db is left over from before a join."""
        return []


class MetaNodeObserver(InfluxdbObserver):
    """influxd-meta prints its settings as influxd does, and has no query API."""

    api_class = None  # type: Any

    def parts(self):
        # type: () -> List[Callable[[], Dict[str, Any]]]
        return [self._configured]
