# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real CouchDB on loopback.

`old`, `new` and `nodes` are shared by all tests, because a start costs seconds. Before each test they are running,
have their original version and configuration, and hold only empty system databases.
"""

from __future__ import annotations

from contextlib import ExitStack
from urllib.parse import quote

import pytest

from dbfleet_lab.couch_binaries import NEW, OLD
from dbfleet_lab.loopback import couchdb

CONFIG = "/_node/_local/_config"


def settings(node):
    """Return a node's configuration by URL path."""
    sections = node.get(CONFIG).items()
    return {f"{CONFIG}/{name}/{quote(key, safe='')}": value for name, keys in sections for key, value in keys.items()}


def restore(node, version, original):
    if node.process is None or node.version != version:
        node.start(version)
    current = settings(node)
    for path in current.keys() - original.keys():
        node.delete(path)
    for path, value in original.items() - current.items():
        node.put(path, value)


@pytest.fixture(scope="session")
def shared_cluster(tmp_path_factory):
    """A function that returns the shared cluster of a size and version, reset."""
    started = {}
    with ExitStack() as stack:

        def get(size, version):
            if (size, version) in started:
                nodes, originals = started[size, version]
                for node, original in zip(nodes, originals, strict=True):
                    restore(node, version, original)
                couchdb.wait_connected(nodes)
                nodes[0].reset()
            else:
                nodes = stack.enter_context(couchdb.cluster(tmp_path_factory.mktemp("couchdb"), size, version))
                started[size, version] = nodes, [settings(node) for node in nodes]
            return nodes

        yield get


@pytest.fixture
def old(shared_cluster):
    """A single server of the old version."""
    return shared_cluster(1, OLD)[0]


@pytest.fixture
def new(shared_cluster):
    """A single server of the new version."""
    return shared_cluster(1, NEW)[0]


@pytest.fixture
def nodes(shared_cluster):
    """A three-node cluster of the old version. Tests that change its membership use `start_cluster` instead."""
    return shared_cluster(3, OLD)


@pytest.fixture
def start_cluster(tmp_path_factory):
    """A function that starts a cluster for this test: start_cluster(3, OLD, config={"cluster": {"q": 1}}, password="x")."""
    with ExitStack() as stack:
        yield lambda *args, **options: stack.enter_context(
            couchdb.cluster(tmp_path_factory.mktemp("couchdb"), *args, **options)
        )


@pytest.fixture
def start_couchdb(start_cluster):
    """A function that starts a single server for this test: start_couchdb(NEW, config=..., password=...)."""
    return lambda *args, **options: start_cluster(1, *args, **options)[0]
