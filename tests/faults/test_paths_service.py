# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The service comparison, edits since the upgrade and host crashes, for clusters, InfluxDB 0.7 and load balancers."""

from __future__ import annotations

import re
from collections.abc import Callable

from conftest import Fleet, wait_for_workers
from haproxy_fleet import package, running, version
from influxdb_enterprise_fleet import DATA, METAS, OPTIONS, ROLLBACK, Cluster
from influxdb_legacy_fleet import NEW, OLD, SHARED, Legacy, fill
from runs import Run
from triggers import kill_at, module, step

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.shell import wait_until

Start = Callable[..., Fleet]


def crash(one: Fleet, node: str, services: str = "influxdb") -> None:
    """After the controller was killed, kill the node's services and start them as a boot does."""
    wait_for_workers(one)
    one.sh(node, f"systemctl kill -s KILL {services}; systemctl stop {services}; systemctl start {services}")


def verified(run: Run, node: str) -> set[str]:
    """Require that the run changed and verified the node, and return the compared kinds."""
    assert run.code == 0 and run.statuses()[node] == "done", run.text
    return set(run.nodes[node]["service"]["compared"])


def test_balancer(fleet: Start) -> None:
    pair = fleet(
        *["--product", "couchdb", "--balancers", "2", "--data", "none"],
        fleet_target_version="2.6.13",
        fleet_package=package("2.6.13"),
        fleet_rollback_package=package("2.6.12"),
        fleet_hosts="lb1",
        fleet_rollback="manual",
    )
    config = "/etc/haproxy/haproxy.cfg"
    pair.sh("lb1", f"printf '\\nfrontend unloaded\\n bind *:7000\\n' >> {config}")
    pair.sh("lb1", f"sleep 3; touch {config}")
    assert pair.run(playbook="cloudant_lb").is_stopped_by("config-unloaded")
    pair.sh("lb1", f"touch -d '1 day ago' {config}")  # which hides the edit from preflight
    for _attempt in range(2):
        run = pair.run(playbook="cloudant_lb")
        assert run.code != 0 and re.search(r"7000: \w+ -> 0.0.0.0", run.nodes["lb1"]["outcome"]["reason"]), run.text
        assert running(pair, "lb1")[1] != "active"
    run = pair.run(playbook="cloudant_lb", fleet_accept=["access-network"])
    assert verified(run, "lb1") == {"listeners", "tls", "anonymous"}

    pair.sh("lb1", f"echo ' newer-keyword' >> {config}")
    refused = pair.run(playbook="rollback")
    assert refused.code != 0 and "unknown keyword 'newer-keyword'" in refused.nodes["lb1"]["reason"]
    assert version(pair, "lb1") == "2.6.13"
    pair.sh("lb1", f"sed -i '/newer-keyword/d; s/7000/7001/' {config}; systemctl restart haproxy")
    kill_at(pair.start(playbook="rollback"), step("cloudant_lb.verify_restored_version"))
    crash(pair, "lb1", "haproxy keepalived")
    assert verified(pair.run(playbook="rollback"), "lb1")
    assert version(pair, "lb1") == "2.6.12" and running(pair, "lb1") == ["active", "active"]
    assert pair.sh("lb1", f"grep -c 7001 {config}") == "1"


def test_influxdb_0_7(fleet: Start) -> None:
    one = fleet("--product", "influxdb_legacy", "--data", "none", kind=Legacy, fleet_hosts="influx1")
    assert isinstance(one, Legacy)
    fill(one.influx())
    config = f"{SHARED}/config.toml"
    one.sh("influx1", f"chown influxdb {config}; chmod 640 {config}")
    kill_at(one.start(), module("influxdb_migrate_data"))
    crash(one, "influx1")
    one.sh("influx1", f"echo '# edited' >> {config}")
    assert verified(one.run(), "influx1") == {"listeners", "tls", "anonymous"}
    assert one.versions() == [NEW]

    one.influx().post("/db/metrics/series", [{"name": "new", "columns": ["value"], "points": [[1]]}])
    one.sh("influx1", f"echo '# edited again' >> {config}")
    refused = one.run(playbook="rollback")
    assert refused.code != 0 and refused.findings("writes-since")
    back = one.start(playbook="rollback", fleet_accept=["writes-since"])
    kill_at(back, step("influxdb_legacy.record_restored"))
    crash(one, "influx1")
    assert verified(one.run(playbook="rollback", fleet_accept=["writes-since"]), "influx1")
    assert one.versions() == [OLD] and one.left_behind() == ""
    assert one.sh("influx1", f"grep -c '# edited' {config}; stat -c %U:%a {config}").split() == ["2", "influxdb:640"]


def test_cluster(fleet: Start) -> None:
    cluster = fleet(*OPTIONS, kind=Cluster, **ROLLBACK)
    swapped = step("influxdb_enterprise.require_new_version")
    kill_at(cluster.start(), swapped)
    first = next(node for node in METAS if "swap.json" in cluster.sh(node, "ls /var/lib/dbfleet"))
    crash(cluster, first, "influxdb-meta")
    run = cluster.run()
    assert verified(run, first) >= {"settings", "listeners"}
    assert verified(run, "data1") == {"settings", "listeners", "tls", "anonymous", "administrators", "jobs", "answers"}

    config, options = "/etc/influxdb/influxdb.conf", {"playbook": "rollback", "fleet_hosts": "influxdb_enterprise"}
    cluster.sh("data1", f"echo '  log-enabled = false' >> {config}; systemctl restart influxdb")
    wait_until("data1 serves", lambda: bool(Influx(cluster.address("data1")).query("SHOW DATABASES")))
    back = cluster.start("--limit", "data1,data2", **options)
    kill_at(back, step("influxdb_enterprise.wait_for_version"))
    first = next(node for node in DATA if "restored" in cluster.sh(node, "cat /var/lib/dbfleet/swap.json"))
    crash(cluster, first)
    run = cluster.run("--limit", "data1,data2", **options)
    assert all(verified(run, node) for node in DATA)
    assert cluster.sh("data1", f"tail -1 {config}") == "log-enabled = false"
