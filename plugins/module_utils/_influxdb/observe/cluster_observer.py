# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observes and predicts the service of a data node and of a meta node, while their cluster may run mixed versions."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ... import _annotations as t  # noqa: F401
from ..._evidence import not_checked
from ..._service import rule
from ..._service.observer import digest
from ..._version_rules.influxdb import REPORTS_SETTINGS
from ..api.metadata import INTERNAL
from ..api.node_client import Api
from ..api.query import repeated
from ..server import settings
from .observer import InfluxdbObserver

MEMBER_ADDRESSES = ("bind-address", "[http] bind-address", "[meta] bind-address", "[meta] http-bind-address")
KNOWN_SHARDS = 100
"""The number of shards by which a cluster is recognized after the change."""
DIGEST_LENGTH = 16
FIPS = "FIPS cryptography"
STANDARD_BUILD = "off: this is not the FIPS package, which has the same file name in the vendor's directory fips/"
FIPS_SETTING = re.compile(b"build\t(GOEXPERIMENT=(.*,)?boringcrypto|GOFIPS140=(?!off))")
"""Go records the settings of a build in the binary, one on each line."""


class MixedClusterApi(Api):
    """A client that repeats a failed query. Between mixed versions, some queries fail at random."""

    def query(self, text, database=None):
        # type: (str, t.Optional[str]) -> t.Any
        return repeated(lambda: super(MixedClusterApi, self).query(text, database))


class MemberObserver(InfluxdbObserver):
    """What data nodes and meta nodes share."""

    def pending_findings(self, differences):
        # type: (list[rule.Difference]) -> list[dict[str, t.Any]]
        """Return the error if the other members, which keep its addresses and scheme, would no longer reach the node."""
        from ..._service import next_start  # other runs do not compile it

        addresses = {name: self._next[name] for name in MEMBER_ADDRESSES if name in self._next}
        own_ports = settings.ports(addresses)
        isolating = []
        for difference in differences:
            has_moved = difference.kind == "listeners" and difference.before is None and difference.name in own_ports
            if has_moved or difference.kind == "tls" or difference.name == "hostname":
                isolating.append(difference)
        if not isolating:
            return []
        return [next_start.isolation_finding(isolating)]

    def _predict_build(self, program):
        # type: (str) -> dict[str, t.Any]
        """Return a blocker if only the installed binary is a FIPS build."""
        installed = self.params["program"]
        if not os.path.isfile(installed):  # a rollback must work without it
            return {"findings": [not_checked("whether a FIPS build stays one", installed + " is missing")]}
        if not _has_fips_setting(installed) or _has_fips_setting(program):
            return {}
        loss = rule.Difference("features", FIPS, rule.RUNS, STANDARD_BUILD)
        remedy = "give the FIPS package, or add features-lost to fleet_accept"
        return {"findings": [dict(finding, remedy=remedy) for finding in rule.blockers([loss])]}


def _has_fips_setting(path):
    # type: (str) -> bool
    with open(path, "rb") as binary:
        return any(FIPS_SETTING.match(line) for line in binary)


class DataNodeObserver(MemberObserver):
    """Observes a data node. Continuous queries are only parsed, because their plan depends on the other nodes."""

    api_class = MixedClusterApi  # type: t.Any
    explains = False
    reads_across_shards = False

    def __init__(self, params, baseline):
        # type: (dict[str, t.Any], dict[str, t.Any]) -> None
        super(DataNodeObserver, self).__init__(params, baseline)
        # The baseline precedes the drain, so it can time the steady writers that only the counters show. After the
        # change, clients may stay with other nodes.
        self.has_traffic = not baseline

    def parts(self):
        # type: () -> list[tuple[str, t.Callable[[], dict[str, t.Any]]]]
        return super(DataNodeObserver, self).parts() + [("fips", self._fips)]

    def _fips(self):
        # type: () -> dict[str, t.Any]
        """Observe whether a FIPS build of InfluxDB Enterprise is still one. Other builds have no such item."""
        if self.baseline and "features" not in self.baseline:
            return {}
        if self._is_fips_build():
            return {"features": {FIPS: rule.RUNS}}
        if self.baseline:
            return {"features": {FIPS: STANDARD_BUILD}}
        return {}

    def _is_fips_build(self):
        # type: () -> bool
        if not REPORTS_SETTINGS.applies_to(self._api.version):
            return False
        # /debug/vars takes its "crypto" from this series (services/httpd/handler.go, serveExpvar).
        rows = self._api.query(u"SHOW DIAGNOSTICS")
        return any(row["_name"] == "crypto" and row.get("FIPS") is True for row in rows)

    def _index(self):
        # type: () -> list[int]
        """Return no index: the metadata is on the meta nodes. A meta.db is left over from before a join."""
        return []

    def _metadata(self):
        # type: () -> dict[str, t.Any]
        observed = super(DataNodeObserver, self)._metadata()
        observed["shards"] = self._shard_identities()
        return observed

    def _shard_identities(self):
        # type: () -> list[str]
        """Return digests of the cluster's newest shards. Another cluster, or a node without one, has other shards."""
        shards = [shard for shard in self._api.shards() if shard["database"] != INTERNAL]
        identities = []
        for shard in shards[-KNOWN_SHARDS:]:
            description = u"{id} {database} {policy} {start}".format(**shard)
            identities.append(digest(description)[:DIGEST_LENGTH])
        return identities

    def _metadata_has_advanced(self, after):
        # type: (dict[str, t.Any]) -> bool
        """Return whether the node still belongs to the same cluster, whose clients have then made any change."""
        # A data node only caches the metadata.
        earlier_shards = set(self.baseline.get("shards", ()))
        return not earlier_shards.isdisjoint(self._shard_identities())


class MetaNodeObserver(MemberObserver):
    """Observes a meta node. influxd-meta prints its settings as influxd does, and has no query API."""

    api_class = None  # type: t.Any
    api_section = "[meta] "

    def parts(self):
        # type: () -> list[tuple[str, t.Callable[[], dict[str, t.Any]]]]
        return [("configured", self._configured)]

    def answer_source(self, observation):
        # type: (dict[str, t.Any]) -> t.Any
        """Return no source of sample reads: clients do not read from a meta node."""
