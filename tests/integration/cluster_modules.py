# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calls the cluster modules against a real InfluxDB Cluster on loopback, and prepares its shards."""

from __future__ import annotations

import os
import shutil
import time
from contextlib import ExitStack
from importlib import import_module
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.in_process import execute
from dbfleet_lab.loopback.influxdb_cluster import VARIABLE, LoopbackCluster

needs_cluster = pytest.mark.skipif(not os.environ.get(VARIABLE), reason=f"needs InfluxDB Cluster in {VARIABLE}")
PAST = 1_700_000_000 * 10**9


@pytest.fixture
def cluster(tmp_path):
    with ExitStack() as stack:
        yield LoopbackCluster(Path(os.environ[VARIABLE]), tmp_path, stack)


def call(cluster, name, check_mode=False, **arguments):
    module = import_module(f"ansible_collections.dbfleet.upgrade.plugins.modules.influxdb_cluster_{name}")
    return execute(
        module,
        {"meta_nodes": [{"host": cluster.host, "port": port} for port in cluster.metas], **arguments},
        check_mode,
    )


def create(cluster, replication):
    cluster.nodes[0].query(f"CREATE DATABASE db WITH REPLICATION {replication} NAME rp")


def write(cluster, numbers):
    lines = [rf"c\ pu,host=h\,{n % 20},é=x v={n}i {PAST + n}" for n in numbers]
    cluster.nodes[0].write("db", lines)
    time.sleep(0.5)
    cluster.wait_until_cold()


def values(node):
    return sorted(row[1] for series in node.query('SELECT v FROM "c pu"', "db") for row in series["values"])


def replace_data(node, source=None):
    node.stop()
    for directory in (node.data_dir, node.wal_dir):
        shutil.rmtree(directory, ignore_errors=True)
    if source:
        shutil.copytree(source, node.data_dir)
    node.start()


def diverge(cluster, count=2):
    """Return data nodes of which the last one has only the first half of 200 points."""
    nodes = cluster.add_nodes(count)
    create(cluster, 2)
    write(cluster, range(100))
    stale = shutil.copytree(nodes[-1].data_dir, cluster.directory / "stale")
    write(cluster, range(100, 200))
    replace_data(nodes[-1], stale)
    return nodes
