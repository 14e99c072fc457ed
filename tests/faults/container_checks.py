# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The versions that servers in containers move between, and checks of their runs and data."""

from __future__ import annotations

from typing import Any

from engines import SECRET, CouchHosts
from influxdb2_fleet import NODE
from runs import Run

from dbfleet_lab.datasets.couch_fixture import DATABASES

VERSIONS = {"v1": ("1.8.10", "1.12.4"), "v2": ("2.7.12", "2.9.1")}


def succeeded(run: Run) -> Run:
    """Require that the run changed every node, and that it revealed no secret."""
    assert run.code == 0, run.text
    assert set(run.statuses().values()) == {"done"}, run.text
    assert not run.exposed(SECRET)
    return run


def contents(cluster: CouchHosts) -> list[Any]:
    """Return each node's identity, a setting made at run time, and the fixture's documents."""
    settings = (("couchdb", "uuid"), ("chttpd_auth", "secret"), ("couchdb", "max_dbs_open"))
    return [
        (
            [couch.get("_node", "_local", "_config", *setting) for setting in settings],
            [couch.post(one.name, "_all_docs", body={"include_docs": True})["rows"] for one in DATABASES],
            [couch.get(one.name, "_security") for one in DATABASES],
        )
        for couch in cluster.couches(list(cluster.hosts))
    ]


def owners(one):
    return set(one.inside(NODE, "find", "/var/lib/influxdb", "-maxdepth", "2", "-printf", "%U:%G ").split())
