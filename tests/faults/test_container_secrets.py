# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The search of test_secrets.py for containers, whose environment, labels and health check can hold secrets too."""

from __future__ import annotations

from contextlib import closing
from dataclasses import replace

import engines
import planted_secrets
import pytest
from influxdb2_fleet import NODE
from planted_secrets import DESTINATIONS, VERBOSE, plant_in_couchdb, require_no_secrets

recorded_events = planted_secrets.recorded_events

pytestmark = engines.needs_engines


def compose(server):
    definition = engines.compose(server)
    planted = (
        "    labels: {backup.password: planted-label}\n"
        '    healthcheck: {test: [CMD-SHELL, "true # planted-check"], interval: 2s}\n'
        "    # password: planted-comment\n"
    )
    return replace(definition, text=definition.text.replace("    restart:", planted + "    restart:"))


def podman_run(server):
    definition = engines.podman_run(server)
    return replace(definition, first=definition.first.replace(" -d ", " -d --label backup.password=planted-label "))


@pytest.mark.parametrize("define", [compose, podman_run])
def test_influxdb(fleet, define):
    host = engines.influxdb(fleet, "1.8.10", "1.12.4", define)
    with closing(host.client()) as client:
        client.query("CREATE DATABASE relayed")
        client.query(f"CREATE SUBSCRIPTION relay ON relayed.autogen DESTINATIONS ALL {DESTINATIONS}")
    require_no_secrets(host, [NODE], host.run(*VERBOSE))


def test_couchdb(fleet):
    cluster = engines.couchdb(fleet, "3.3.1", "3.5.2", compose, nodes=1)
    plant_in_couchdb(cluster.couch("db1"))
    require_no_secrets(cluster, ["db1"], cluster.run(*VERBOSE))
