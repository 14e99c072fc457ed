# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What each change does with a use."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients.usage import new_use
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.clients import routes
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.clients.reader_v2 import uses_of
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.clients import Move

UP, BACK = Move("1.8.10", "2.9.1", "u", "o", {"_db": "v1_db/p"}), Move("2.9.1", "1.8.10", "u")
DAILY = {"count": 3, "last": 172800}


@pytest.mark.parametrize(
    ("move", "endpoint", "more", "severity", "settings"),
    [
        (UP, "/write", {"login": routes.IN_URL}, None, ""),
        (UP, "/health", {}, None, ""),
        (UP, "/write", {"login": routes.IN_HEADER}, "blocker", "basic"),
        (UP, routes.WRITE_V2, {"resource": "_db"}, "blocker", 'org "o", bucket "v1_db/p"'),
        (UP, routes.PROM_READ, {}, "blocker", "remote_read"),
        (UP, "/query", {"resource": "_internal", **DAILY}, "blocker", "/metrics"),
        (UP, "SHOW SERIES CARDINALITY", {"count": 3}, "blocker", "SHOW SERIES EXACT CARDINALITY"),
        (UP, routes.TAG_LISTS, {}, None, ""),
        (Move("1.8.10", "2.9.1", "u", "o", {"db/a": "", "db/b": ""}), routes.TAG_LISTS, {}, "warning", "trial_queries"),
        (Move("2.9.1", "1.8.10", "u", requires_login=False), "/write", {}, "warning", "precision"),
        (UP, "SELECT INTO", {}, "blocker", "Flux"),
        (UP, "CREATE DATABASE", {}, "warning", "/api/v2"),
        (UP, "CREATE DATABASE", DAILY, "blocker", "/api/v2"),
        (UP, "CREATE DATABASE", {"program": "Telegraf/1.30", **DAILY}, "warning", "/api/v2"),
        (BACK, routes.FLUX, {}, "blocker", "flux-enabled"),
        (BACK, routes.FLUX, {"program": "Firefox"}, "warning", "flux-enabled"),
        (BACK, "/write", {}, "warning", "password"),
        (BACK, routes.MANAGEMENT, {}, "warning", "/query"),
        (Move("2.9.1", "1.8.10", "u", requires_login=False), routes.WRITE_V2, {}, "warning", "DATABASE/POLICY"),
        (Move("1.12.4", "1.8.10", "u"), "/api/v2/delete", {}, "blocker", "DELETE"),
        (Move("1.8.10", "1.7.11", "u"), routes.WRITE_V2, {}, "blocker", "/write"),
        (Move("1.8.10", "1.6.6", "u"), "/write", {"login": routes.IN_HEADER}, "blocker", "basic"),
        (Move("2.7.12", "2.9.1", "u"), routes.WRITE_V2, {}, None, ""),
    ],
)
def test_a_use_breaks_only_where_the_target_treats_it_differently(move, endpoint, more, severity, settings):
    broken = move.judge({**new_use(1, endpoint=endpoint), "first": 0, "last": 0, **more})
    assert (broken and broken.severity) == severity
    assert not broken or settings in broken.settings


def test_the_collection_the_start_script_and_the_web_interface_are_no_clients_of_2_x():
    sample = 'http_api_requests_total{{method="{}",path="{}",status="2XX",user_agent="{}"}} {}'
    rows = [
        ("POST", "/query", "dbfleet", 9),
        ("GET", "/ready", "curl", 1),
        ("GET", "/:fallback_path", "Chrome", 9),
        ("POST", "/api/v2/write", "Telegraf", "1.5e+06"),
    ]
    [use] = uses_of(sample.format(*row) for row in rows)
    assert (use["program"], use["count"]) == ("Telegraf", 1500000)
