# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulated Cloudant Local clusters. Tests against real CouchDB are in tests/integration/couchdb."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "lab"))
sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "lab/simulators/couchdb"))

from couchdb_sim.cluster import Cluster

from dbfleet_lab.loopback.processes import ports


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    """Three nodes that replicate soon after a change, with a database of two ranges."""
    with Cluster(ports(3)) as started:
        started.members[0].put("/db?q=2&n=3")
        yield started


@pytest.fixture
def slow_cluster() -> Iterator[Cluster]:
    """The same, but a restarted node never catches up."""
    with Cluster(ports(3), {"sim": {"sync_delay": "600"}}) as started:
        started.members[0].put("/db?q=2&n=3")
        yield started
