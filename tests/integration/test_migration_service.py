# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service of a server is compared with that of the cluster before a migration. A second server stands for the cluster."""

from __future__ import annotations

from ansible_collections.dbfleet.upgrade.plugins.modules import influxdb_info, influxdb_metadata
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.in_process import execute
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_to_enterprise import service

ADMIN = ("admin", "secret")
QUERY = "CREATE CONTINUOUS QUERY {} ON db BEGIN SELECT mean(v) INTO {} FROM m GROUP BY time(1h) END"


def call(module, server, **arguments):
    login = {"host": server.host, "port": server.port, "username": ADMIN[0], "password": ADMIN[1]}
    result = execute(module, login | arguments, False)
    assert not result.get("failed"), result["msg"]
    return result


def findings(old, new, metadata, joins=False, existing=()):
    server, node = (call(influxdb_info, one, gather=["service"], databases=metadata["databases"]) for one in (old, new))
    observed = {"server": server, "data_nodes": [node, node], "user": "root", "joins": joins}
    return {one["id"]: one["message"] for one in service.cluster_findings({"metadata": metadata}, existing, observed)}


def test_access_and_jobs_are_compared(start_server, monkeypatch):
    with monkeypatch.context() as udp:
        udp.setenv("INFLUXDB_UDP_0_ENABLED", "true")
        udp.setenv("INFLUXDB_UDP_0_BIND_ADDRESS", "127.0.0.1:0")
        strict = start_server({"http": {"auth-enabled": True}}, credentials=ADMIN)
    lax = start_server({"continuous_queries": {"enabled": False}})
    lax.query(
        "CREATE USER eve WITH PASSWORD 'x' WITH ALL PRIVILEGES; CREATE USER root WITH PASSWORD 'x' WITH ALL PRIVILEGES"
    )
    strict.query("CREATE USER admin WITH PASSWORD 'secret' WITH ALL PRIVILEGES")
    strict.query("CREATE DATABASE db; " + QUERY.format("hourly", "hours"))
    metadata = call(influxdb_info, strict)["metadata"]

    found = findings(strict, lax, metadata)
    assert sorted(found) == ["access-administrators", "access-anonymous", "jobs-stopped"]
    assert found["access-administrators"].count("user ") == 1 and "eve" in found["access-administrators"]
    assert '"hourly" on "db": runs -> disabled' in found["jobs-stopped"] and "[[udp]]" in found["jobs-stopped"]
    assert "[[udp]]" not in findings(strict, lax, metadata, joins=True)["jobs-stopped"]
    assert findings(strict, strict, metadata) == {}
    assert list(findings(lax, strict, metadata, existing=["db"])) == ["cluster-stricter"]
    assert "eve" in findings(lax, strict, metadata, existing=["other"])["access-administrators"]


def test_a_continuous_query_that_does_not_parse_is_named_and_left_out(server):
    """A name that is a keyword of the target is stored without its quotes."""
    server.query("CREATE DATABASE db; " + QUERY.format("hourly", "hours"))
    metadata = call(influxdb_info, server)["metadata"]
    (database,) = [one for one in metadata["databases"] if one["name"] == "db"]
    database["continuous_queries"] += [
        {"name": name, "query": QUERY.format(name, into)} for name, into in (("a", "limit"), ("b", "c"))
    ]
    jobs = call(influxdb_info, server, gather=["service"], databases=[database])["service"]["jobs"]
    assert [state[:27] for state in jobs.values()] == ["runs", "does not parse: found LIMIT", "runs"]
    result = call(influxdb_metadata, server, metadata=metadata)
    assert (
        result["made"] == ["continuous query b of database db"]
        and "a of database db is not copied" in result["different"][0]
    )
