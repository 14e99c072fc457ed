# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the transfer and the comparison between loopback servers."""

from __future__ import annotations

import http.client
import json
import os
from contextlib import closing
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.client import connect
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import meta_file as metastore
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metastore import stored_metadata
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer import compare, metadata_copy, transfer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.call import Call
from dbfleet_lab.loopback.influxdb_cluster import VARIABLE

needs_cluster = pytest.mark.skipif(not os.environ.get(VARIABLE), reason=f"needs InfluxDB Cluster in {VARIABLE}")


def in_foreground(action, _log):
    action()


def post(server, path, body):
    with closing(http.client.HTTPConnection(server.host, server.port, timeout=60)) as connection:
        connection.request("POST", path, body)
        return connection.getresponse().status == 204


def rows(server, statement="SELECT * FROM /.*/ GROUP BY *", database="db"):
    """Read values without the collection's code, as {(measurement, tags, field, time): value}."""
    return {
        (series["name"], tuple(sorted(tag for tag in series.get("tags", {}).items() if tag[1])), field, row[0]): value
        for series in server.query(statement, database)
        for row in series["values"]
        for field, value in zip(series["columns"][1:], row[1:], strict=True)
        if value is not None
    }


class Migration:
    def __init__(self, source, nodes, directory, cluster=None):
        self.source, self.nodes, self.target, self.directory, self.cluster = source, nodes, nodes[0], directory, cluster

    def params(self, **options):
        defaults = {name: spec.get("default") for name, spec in {**transfer.OPTIONS, **compare.OPTIONS}.items()}
        dirs = {name: str(getattr(self.source, name)) for name in ("meta_dir", "data_dir", "wal_dir")}
        nodes = [{"host": node.host, "port": node.port} for node in self.nodes]
        own = {"data_nodes": nodes, "state_dir": str(self.directory), "patience": 5, "settle": 0}
        own["backup_port"] = self.target.rpc_port
        return {**defaults, **dirs, **own, **options}

    def metadata(self, passwords=None, write_limits=False):
        stored = stored_metadata.to_api_metadata(metastore.load(str(self.source.meta_dir / "meta.db")))
        params = {"metadata": stored, "replication": 2, "passwords": passwords or {}, "continuous_queries": True}
        client = connect(self.params(host=self.target.host, port=self.target.port))
        return metadata_copy.copy_metadata({**params, "write_limits": write_limits}, client, False)

    def write_to_target(self, lines):
        """Write as a client, and wait for all replicas."""
        text = lines if isinstance(lines, str) else "\n".join(lines)
        assert post(self.target, "/write?db=db&consistency=all", text.encode())

    def transfer(self, check_mode=False, spawn=in_foreground, **options):
        return Call(transfer.Transfer, self.params(**options), check_mode, spawn).perform()

    def failure(self, **options):
        with pytest.raises(FleetError) as caught:
            self.transfer(**options)
        return {**caught.value.facts, "msg": str(caught.value)}

    def compare(self, check_mode=False, spawn=in_foreground, **options):
        return Call(compare.Comparison, self.params(**options), check_mode, spawn).perform()

    def counts(self, **options):
        """Compare, and return the number of missing, different and extra values."""
        result = self.compare(**options)
        assert result["comparison"]["skipped"] == []
        return tuple(result[f"{kind}_values"] for kind in ("missing", "different", "extra"))

    def unsent(self):
        files = Path(self.directory, "transfer", "unsent").glob("*.jsonl")
        return [json.loads(line) for file in files for line in file.read_text().splitlines()]
