# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The clients of a real CouchDB: what the plan says about them, and what the other version then does."""

from __future__ import annotations

import time

import pytest
from couch_migration import Migration

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe import routes
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import (
    cloudant_baseline,
    node_health_info,
    node_service,
)
from ansible_collections.dbfleet.upgrade.plugins.modules import cloudant_cluster_info
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.in_process import execute
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.clients import (
    broken_uses,
    client_findings,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import release
from dbfleet_lab.couch_binaries import NEW, OLD

ANN = ("ann b", "pw-ann")


def call(module, server, **options):
    result = execute(module, {"username": server.user, "password": server.password, **options}, False)
    assert not result.get("failed"), result["msg"]
    return result


def observe(server, state, **options):
    names = {"product": "couchdb", "service": "none", "program": "beam.smp", "config": str(server.directory)}
    places = {"url": server.url + "/", "backup_dir": str(server.directory / "backup")}
    defaults = {name: option.get("default") for name, option in node_service.ARGUMENTS.items()}
    given = {"state": state, "clients": {"period": 3600}, "username": server.user, "password": server.password}
    return node_service.execute(defaults | given | names | places | options, False)


def rejected(server):
    login = {"username": server.user, "password": server.password}
    clients = {"backup_dir": str(server.directory / "backup"), "period": 3600, **login}
    defaults = dict.fromkeys(node_health_info.ARGUMENTS)
    result = node_health_info.execute({**defaults, "state_dir": str(server.directory), "clients": clients}, False)
    assert not result["clients"]["gap"]
    return result["clients"]["rejected"]


def plan(server, target):
    files = [{"path": "local.ini", "content": (server.directory / "local.ini").read_text()}]
    findings = client_findings(observe(server, "surveyed")["usage"], files, server.version, target)
    return {finding["id"]: finding for finding in reversed(findings)}  # the first of each id


@pytest.mark.extra
def test_clients_that_break_are_named_in_both_directions(start_couchdb, tmp_path):
    def request():
        return server.request("POST", "/_dbs_info?token=s3cret", {"keys": ["_users"]}, auth=ANN)[0]

    server = start_couchdb(OLD)
    server.put("/_users/org.couchdb.user:ann%20b", {"type": "user", "name": ANN[0], "password": ANN[1], "roles": []})
    assert "[log] level = notice" in plan(server, NEW)["clients-unknown"]["message"]
    server.put("/_node/_local/_config/log/level", "notice")
    observe(server, "recorded")
    call(cloudant_baseline, server, state="recorded", port=server.port, state_dir=str(tmp_path))
    call(cloudant_cluster_info, server, nodes=[{"host": "127.0.0.1", "port": server.port}], databases=True)
    assert plan(server, NEW)["clients-seen"]["message"].endswith(": none")

    assert request() == 200
    for user in ("s3cret", ANN[0]):
        server.request("GET", "/_session", auth=(user, "wrong"))
    usage = observe(server, "surveyed")["usage"]
    assert "s3cret" not in str(usage) and "wrong password" in str(usage)
    assert "at 127.0.0.1 as ann b" in plan(server, NEW)["clients-unauthorized"]["message"]
    observe(server, "recorded")
    server.start(NEW)
    time.sleep(1)  # the second of the start is not read
    assert request() == 401
    (problem,) = observe(server, "compared", accept=["service-changed"])["clients"]["problems"]
    assert "/_dbs_info succeeded before, and now get HTTP 401" in problem
    assert rejected(server) == "a client at 127.0.0.1 as ann b gets HTTP 401 on /_dbs_info"
    assert [use["user"] for use in broken_uses(usage, [], OLD, NEW)] == [ANN[0]]

    assert "clients-unsupported" not in plan(server, OLD)
    server.put("/_node/_local/_config/chttpd/admin_only_all_dbs", "false")
    assert request() == server.request("GET", "/_dbs_info")[0] == 200
    assert not rejected(server)
    assert plan(server, OLD)["clients-unsupported"]["remedy"].startswith("use POST /_dbs_info")
    server.start(OLD)
    assert (server.request("GET", "/_dbs_info")[0], request()) == (405, 200)
    assert "clients-unauthorized" not in plan(server, NEW)


@pytest.mark.parametrize("fixture", ["old", "new"])
def test_the_table_agrees_with_the_server(request, fixture):
    server = request.getfixturevalue(fixture)
    paths = "/_dbs_info /_reshard /_scheduler/jobs /_users/_purged_infos /_users/_purged_infos_limit"
    paths += " /_node/_local/_versions /_node/_local/_prometheus /_node/_local/_smoosh/status /_node/_local/_dbs"
    for path in paths.split():
        expected = routes.exists(routes.ROUTES[routes.endpoint("GET", path)], release(server.version))
        assert (server.request("GET", path)[0] == 200) is expected, path


def test_the_requests_and_failed_logins_of_earlier_runs_are_no_clients(start_couchdb, new):
    server = start_couchdb(NEW)
    server.put("/shop")
    server.put("/shop/order", {})
    server.configure({"log": {"level": "notice"}})
    server.start()
    Migration(server, new).run("plan", "shop")
    options = {"nodes": [{"host": "127.0.0.1", "port": server.port}], "username": server.user, "password": "wrong"}
    assert execute(cloudant_cluster_info, options, False)["failed"]
    assert observe(server, "surveyed")["usage"]["uses"] == []
