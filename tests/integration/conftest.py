# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real InfluxDB servers on loopback. Each test gets its own, and they are stopped when it ends."""

from __future__ import annotations

import os
from contextlib import ExitStack
from pathlib import Path

import pytest
from change import Change
from migration import Migration

from dbfleet_lab.datasets import production
from dbfleet_lab.loopback.influxd import Influxd, default_binary
from dbfleet_lab.loopback.influxdb_cluster import VARIABLE, LoopbackCluster


@pytest.fixture(scope="session")
def binary():
    return default_binary()


@pytest.fixture
def start_server(binary, tmp_path_factory):
    """A function that starts an empty server: start_server({"http": {"auth-enabled": True}}, credentials=ADMIN)."""
    with ExitStack() as servers:

        def start(config=None, credentials=None):
            return servers.enter_context(Influxd(tmp_path_factory.mktemp("influxd"), binary, config, credentials))

        yield start


@pytest.fixture
def index():
    """The index type of `server`. Override it with @pytest.mark.parametrize("index", ["inmem", "tsi1"])."""
    return "inmem"


@pytest.fixture
def server(start_server, index):
    """A running, empty server."""
    return start_server({"data": {"index-version": index}})


@pytest.fixture
def model(server):
    """The model of the tiny production data, which this fixture loads into `server`."""
    return production.load(server.client(), "tiny", flush=server.flush)


@pytest.fixture
def change(server, tmp_path):
    """A restart of `server` with snapshots."""
    started = Change(server, tmp_path / "backup")
    yield started
    started.conclude()


@pytest.fixture
def migration(server, start_server, tmp_path):
    """From `server` into a second server, or into three data nodes if DBFLEET_INFLUXDB_CLUSTER is set. Both have the database db."""
    with ExitStack() as stack:
        cluster = LoopbackCluster(Path(os.environ[VARIABLE]), tmp_path, stack) if os.environ.get(VARIABLE) else None
        started = Migration(server, cluster.add_nodes(3) if cluster else [start_server()], tmp_path / "state", cluster)
        server.query("CREATE DATABASE db")
        started.metadata()
        yield started
