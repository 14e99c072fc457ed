# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real clients and real servers: each client keeps working or is named beforehand, and works with the plan's settings."""

import importlib
import re
import sys
import time
import types
from contextlib import closing

import pytest
from conftest import TESTS, common
from influxdb2_fleet import NODE, SETUP, V1, Fleet2, needs_real_servers, verified
from real_clients import RealClients
from runs import FindingId, phrase

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import influxdb2_fixture
from dbfleet_lab.loopback import processes
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.loopback.influxd2 import Influxd2
from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.provisioning.influxdb import CONFIG
from dbfleet_lab.shell import wait_until

pytestmark = needs_real_servers


def import_routes():
    """Import the table of routes. The collection itself is not installed in this environment."""
    package = types.ModuleType("dbfleet_module_utils")
    package.__path__ = [str(TESTS.parent / "plugins/module_utils")]
    sys.modules[package.__name__] = package
    return importlib.import_module(f"{package.__name__}._influxdb.clients.routes")


routes = import_routes()
LATEST_V1 = "1.12.4"
PACKAGES = {one.version: one.file for one in vendor_packages.packages() if one.product in ("influxdb", "influxdb2")}
NAMES = ("v1", "v2", "prometheus", "collectd")
WRITER = ("agents", "lab-agents-pw")
COLLECTD_PORT = 25826
ARGUMENTS = {
    "ALTER RETENTION POLICY": "p ON d DEFAULT",
    "CREATE CONTINUOUS QUERY": "q ON d BEGIN SELECT mean(v) INTO n FROM m GROUP BY time(1h) END",
    "CREATE RETENTION POLICY": "p ON d DURATION 1d REPLICATION 1",
    "CREATE SUBSCRIPTION": "s ON missing.p DESTINATIONS ALL 'udp://127.0.0.1:9'",
    "CREATE USER": "u WITH PASSWORD 'p'",
    "DROP SERIES": "FROM m",
    "DROP SUBSCRIPTION": "s ON d.p",
    "GRANT": "READ ON d TO u",
    "REVOKE": "READ ON d FROM u",
    "SET PASSWORD": "FOR u = 'p'",
    "SHOW GRANTS": "FOR u",
    **dict.fromkeys(("DROP CONTINUOUS QUERY", "DROP RETENTION POLICY"), "x ON d"),
    **dict.fromkeys(("CREATE DATABASE", "DROP DATABASE", "DROP USER"), "x"),
    **dict.fromkeys(("DROP SHARD", "KILL QUERY"), "999"),
}


def binary(version, directory):
    common.output("dpkg", "-x", PACKAGES[version], directory / version)
    return directory / version / "usr/bin/influxd"


def treatment(client, path):
    """Return how a server treats a request without a login, in the table's words."""
    path = {routes.MANAGEMENT: "/api/v2/tasks", "/debug/pprof": "/debug/pprof/cmdline"}.get(path, path)
    responses = [client.request(method, path, {"seconds": "1"}) for method in ("GET", "POST")]
    if "web interface" in str(responses[0].body):
        return "web"
    if responses[0].status == 401:
        return "token" if path.startswith("/api/v2") else "legacy"
    return "absent" if {one.status for one in responses} == {404} else "open"


@pytest.mark.parametrize("version", [one for one in PACKAGES if not one.startswith("0.")])
def test_the_table_says_what_the_server_does(version, tmp_path):
    numbers, program = tuple(map(int, version.split("."))), binary(version, tmp_path)
    (tmp_path / "index.html").write_text("web interface")
    is_v2 = numbers >= (2,)
    server = (
        Influxd2(tmp_path, config={"assets-path": str(tmp_path)}, binary=program)
        if is_v2
        else Influxd(tmp_path, program)
    )
    paths = [name for name in routes.ROUTES if name.startswith("/")] + [routes.MANAGEMENT]
    with server, closing(Influx(server.host, port=server.port)) as stranger, closing(server.client()) as operator:
        found = {path: treatment(stranger, path) for path in paths}
        if is_v2:
            assert found == {path: routes.ROUTES[path].v2 for path in paths}
            influxdb2_fixture.set_up(operator)
        served = {path: treatment(operator, path) == "open" for path in paths}
        for name in routes.STATEMENTS:
            text = "SELECT v INTO n FROM m" if name == "SELECT INTO" else f"{name} {ARGUMENTS.get(name, '')}"
            assert routes.endpoints_of_query(text) == [name]
            response = operator.request("POST", "/query", {"q": text, "db": influxdb2_fixture.BUCKET})
            served[name] = "not implemented" not in str(response.body)
    assert served == {name: routes.is_served(name, numbers) for name in served}


@pytest.fixture
def clients(tmp_path_factory):
    with closing(RealClients(tmp_path_factory.mktemp("clients"))) as started:
        yield started


@pytest.fixture
def node(fleet, clients):
    """A server of 1.8 to which all clients write."""
    one = fleet("--version", V1, "--auth", kind=Fleet2, **SETUP)
    address, influx = one.address(NODE), one.client()
    influx.query(f"CREATE USER {WRITER[0]} WITH PASSWORD '{WRITER[1]}'")
    for name in NAMES:
        influx.query(f"CREATE DATABASE {name}; GRANT ALL ON {name} TO {WRITER[0]}")
    settings = f'enabled = true\\nbind-address = ":{COLLECTD_PORT}"\\ntypesdb = "/etc/types.db"\\nbatch-timeout = "1s"'
    one.restart(
        f"printf 'cpu value:DERIVE:0:U\\nmemory value:GAUGE:0:U\\n' > /etc/types.db; sed -i '/^..collectd..$/a {settings}' {CONFIG}"
    )
    clients.library("v1", host=address, username=WRITER[0], password=WRITER[1], database="v1")
    clients.library("v2", url=f"http://{address}:8086", token=":".join(WRITER), org="-", bucket="v2")
    clients.prometheus(f"http://{address}:8086", WRITER)
    clients.collectd(address, COLLECTD_PORT)
    require_writes(one)
    return one


def require_writes(node, names=NAMES):
    query = f"SELECT value FROM /./ WHERE time > {time.time_ns()} LIMIT 1"
    with closing(node.client()) as influx:
        for name in names:
            wait_until(f"a new point of {name} is stored", lambda name=name: influx.query(query, db=name), limit=120)


def planned(node, **variables):
    """Return the blockers of a plan by id."""
    run = node.run(fleet_plan_only=True, **variables)
    assert not run.exposed(WRITER[1])
    return {one["id"]: one for one in run.nodes[NODE]["findings"] if one["severity"] == "blocker"}


def settings_in(finding):
    return dict(re.findall(r'(url|org|bucket|token) "([^"]*)"', finding["remedy"]))


def problems(run):
    found = [one["problem"] for one in verified(run).report["clients"]]
    assert (phrase("Clients need attention") in run.console) is bool(found)
    return " ".join(found)


@pytest.mark.skipif(LATEST_V1 not in PACKAGES, reason=f"needs the real package of {LATEST_V1} in DBFLEET_LAB_PACKAGES")
def test_every_client_keeps_working_within_1_x_and_back(node):
    run = node.run(fleet_target_version=LATEST_V1, fleet_package={"file": str(PACKAGES[LATEST_V1])})
    assert problems(run) == ""
    back = next(one for one in run.nodes[NODE]["clients"]["notes"] if one.startswith(phrase("Served again")))
    assert all(name in back for name in ("python-requests", "influxdb-client-python", "Prometheus", "collectd"))
    require_writes(node)
    assert problems(node.roll_back()) == ""
    require_writes(node)


def test_every_client_that_2_x_or_its_rollback_breaks_is_named_and_works_as_the_plan_says(node, clients, tmp_path):
    blockers = planned(node)
    broken = {
        FindingId("clients-login"): "influxdb-client-python",
        FindingId("clients-endpoint"): "Prometheus",
        FindingId("inputs-unsupported"): "collectd",
    }
    assert [id_ for id_, name in broken.items() if name not in blockers[id_]["message"]] == []
    assert "python-requests" not in str(blockers)

    reported = problems(node.run(fleet_accept=list(blockers)))
    assert [name for name in (*broken.values(), "python-requests") if name not in reported] == ["python-requests"]
    require_writes(node, ["v1"])

    [port] = processes.ports(1)
    listener = {
        "enabled": True,
        "bind-address": f"{processes.HOST}:{port}",
        "typesdb": str(clients.types),
        "batch-timeout": "1s",
    }
    with Influxd(tmp_path / "relay", binary(V1, tmp_path), {"[collectd]": listener}) as relay:
        for id_, database in (("clients-endpoint", "prometheus"), ("inputs-unsupported", "collectd")):
            statement = re.search("CREATE SUBSCRIPTION [^']*'[^']*'", blockers[id_]["remedy"])[0]
            relay.query(f"CREATE DATABASE {database}")
            relay.query(statement.replace("://", f"://{':'.join(WRITER)}@"))
        clients.prometheus(relay.url, WRITER)
        clients.collectd(processes.HOST, port)
        clients.library("v2", **settings_in(blockers["clients-login"]), token=SETUP["influxdb_token"])
        require_writes(node)

        blockers = planned(node, playbook="rollback", fleet_hosts="influxdb")
        # 2.x does not show which login the relay sends, and 1.x has never seen that program.
        assert [id_ for id_ in blockers if id_.startswith("clients")] == ["clients-login", FindingId("clients-tokens")]
        assert "influxdb-client-python" in blockers["clients-login"]["message"]
        reported = problems(node.roll_back(fleet_accept=list(blockers)))
        assert re.fullmatch(r"[^/]*/api/v2/write .* 401: influxdb-client-python\S* \w+ \S+", reported)
        own = {"USER:PASSWORD": ":".join(WRITER), "DATABASE/POLICY": "v2/autogen"}
        clients.library(
            "v2", **{name: own.get(value, value) for name, value in settings_in(blockers["clients-login"]).items()}
        )
        require_writes(node)
