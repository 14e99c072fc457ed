# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrades to InfluxDB 2 and within it, and their rollbacks, while clients write."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

import pytest
from conftest import Fleet
from influxdb2_fleet import NODE, V1, Fleet2, accepts, create_token, needs_real_servers, start, target, verified

from dbfleet_lab.cache import Cache
from dbfleet_lab.clients import influxdb2_api as api
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.clients.influxdb_load import Writer
from dbfleet_lab.clients.production_clients import KINDS
from dbfleet_lab.containers import keys
from dbfleet_lab.datasets import influxdb2_fixture, production
from dbfleet_lab.datasets.influxdb2_fixture import POINTS, TOKEN, UNMAPPED
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD, file_name, rpm_name

LOGIN = ("steady", "lab-steady-pw")
STORAGE = "/var/lib/influxdb"


@dataclass
class Collector(Writer):
    """A writer that also records the status of each response; 0 stands for none."""

    statuses: set[int] = field(default_factory=set)

    def _post(self, path: str, body: str) -> int:
        status = super()._post(path, body)
        self.statuses.add(status)
        return status


def status(one: Fleet2) -> dict[str, Any]:
    run = one.run(playbook="status")
    return run.status_nodes[0]


def exposed(one: Fleet2) -> list[str]:
    """Return the outputs, reports, state files and logs that contain the token or a password."""
    secrets = (TOKEN, ADMIN[1], LOGIN[1], *production.USERS.values())
    files = [*one.folder.glob("output-*"), *one.folder.glob("reports-*/*")]
    found = [str(file) for file in files if any(secret.encode() in file.read_bytes() for secret in secrets)]
    grep = "grep -F " + " ".join(f"-e {secret}" for secret in secrets)
    # Before 2.9, the bolt file holds the tokens in plain text, and so do its copies.
    on_node = (
        f"{grep} -rls --exclude='influxd.bolt*' --exclude='*bolt' /var/lib/dbfleet /var/log /etc /tmp /var/tmp /root"
    )
    return found + one.sh(NODE, f"{on_node}; journalctl -o export | {grep} -a; true").splitlines()


def count(influx: Influx, database: str) -> int:
    return sum(len(series["values"]) for series in influx.query("SELECT * FROM room", db=database))


@needs_real_servers
def test_the_chain_from_1_to_the_latest_2_and_back(fleet: Callable[..., Fleet]) -> None:
    one = start(fleet, V1)
    # The load deletes with DELETE, with DROP SERIES in 1.x, and with /api/v2/delete in 2.x.
    # The hops within 2.x reset its counters, so the rollback to 1.x cannot see every client.
    accepted = ["clients-delete", "clients-statement", "clients-endpoint", "clients-unchecked"]
    one.variables["fleet_accept"] = [*one.variables["fleet_accept"], *accepted]
    admin = one.client()
    admin.query("CREATE DATABASE metrics")
    admin.query(f"CREATE USER {LOGIN[0]} WITH PASSWORD '{LOGIN[1]}'")
    admin.query(f"GRANT ALL ON metrics TO {LOGIN[0]}")

    def hop(version: str, change: Callable[[], Any]) -> None:
        with one.load(KINDS):
            verified(change())
        one.require(version)
        assert collector.lost() == []
        assert collector.statuses <= {0, 204}
        for login in production.USERS.items():
            assert Influx(admin.address, login).request("GET", "/query", {"q": "SHOW DATABASES"}).status == 200
        assert Influx(admin.address).request("GET", "/query", {"q": "SHOW DATABASES"}).status == 401

    with Collector(admin.address, user=LOGIN[0], password=LOGIN[1], interval=0.1) as collector:
        rehearsal = one.run(playbook="rehearse", **target(OLD))
        assert rehearsal.code == 0, rehearsal.text
        hop(OLD, lambda: one.run("-vvv", **target(OLD)))
        metadata = api.metadata(one.client())
        rehearsal = one.run(playbook="rehearse")
        assert rehearsal.code == 0, rehearsal.text
        hop(NEW, one.run)
        assert api.metadata(one.client()) == metadata
        seen = status(one)
        assert (seen["version"], seen["health"], seen["rollback_to"]) == (NEW, "ok", OLD)
        hop(OLD, one.roll_back)
        assert api.metadata(one.client()) == metadata
        hop(V1, lambda: one.roll_back(fleet_rollback_version=V1))
        hop(NEW, one.run)
        assert not (places := exposed(one)), "\n".join(places)
        assert one.sh(NODE, "stat -c %a /var/lib/dbfleet") == "700"
        assert one.sh(NODE, "stat -c %a /var/lib/dbfleet/backup/*/converted.bolt").split() == ["600", "600"]
        process = one.sh(NODE, one.processes)
        cleanup = one.run(playbook="cleanup")
        assert cleanup.code == 0, cleanup.text
        assert one.sh(NODE, one.processes) == process
    left = set(one.sh(NODE, f"ls {STORAGE} {STORAGE}/meta").split())
    assert left & {"data", "wal", "meta.db", "node.json"} == {"node.json"}, cleanup.text  # it keeps 1.x from starting
    one.restart("")
    one.require(NEW)
    assert collector.lost() == []


@needs_real_servers
def test_a_deleted_field_does_not_return_and_hide_a_tag(fleet: Callable[..., Fleet]) -> None:
    """2.x does not log the name of a deleted measurement, and its service never stops cleanly."""
    one = start(fleet, OLD)
    influx = one.client()
    api.create_policy(influx, influxdb2_fixture.set_up(influx), "power", "autogen")
    influx.write("power", "", [f"load,n={number} v=1 1" for number in range(400)])
    for measurement, change in (("meter", one.run), ("gauge", one.roll_back)):
        influx.write("power", "", [f'{measurement},n=1 account="a",watts=1 1'])
        api.drop_series(influx, "power", measurement, {})
        influx.write("power", "", [f"{measurement},account=a watts=2 2"])
        verified(change())
        influx = one.client()
        [series] = influx.query(f"SELECT watts FROM {measurement} WHERE account='a'", db="power", epoch="ns")
        assert series["values"] == [[2, 2]]


@pytest.mark.sample
@pytest.mark.parametrize("version", [V1, OLD])
def test_a_version_that_cannot_start_is_rolled_back(fleet: Callable[..., Fleet], version: str) -> None:
    one = start(fleet, version)
    with one.load():
        run = one.run(**target(NEW, f"bad/{file_name(NEW)}"), influxdb_trial="never")
    assert run.code != 0
    assert run.statuses() == {NODE: "rolled_back"}, run.text
    assert run.nodes[NODE]["data"] == "same", run.text
    one.require(version)


def test_a_server_without_a_configuration_file_keeps_its_data(fleet: Callable[..., Fleet]) -> None:
    """The package's script writes a config.toml that points to other directories."""
    one = start(fleet, OLD)
    one.restart(
        f"cd {STORAGE}; install -d -o influxdb -g influxdb .influxdbv2; mv influxd.* engine .influxdbv2\n"
        "rm /etc/influxdb/config.toml; echo INFLUXD_REPORTING_DISABLED=true >> /etc/default/influxdb2"
    )
    metadata = api.metadata(one.client())
    with one.load():
        assert not verified(one.run()).findings("config-missing")
    one.restart("dpkg --force-confold -i /var/lib/dbfleet/stage/influxdb2_2.9*.deb")
    one.require(NEW)
    assert api.metadata(one.client()) == metadata

    one.restart(
        f"""printf 'bolt-path = "{STORAGE}/influxd.bolt"\\nengine-path = "{STORAGE}/engine"\\n' > /etc/influxdb/config.toml"""
    )
    assert api.call(one.client(), "GET", "setup")["allowed"]
    assert status(one)["health"] == "down"
    refused = one.run()
    assert refused.code != 0
    assert refused.findings("server-empty")


def test_yaml_with_tls_and_a_rollback_to_the_snapshot(fleet: Callable[..., Fleet]) -> None:
    one = start(fleet, OLD, "--https")
    one.variables["influxdb_ca_path"] = str(keys.ca_certificate(Cache.of_user()))
    one.restart(
        "cd /etc/influxdb; sed 's/ = /: /' config.toml > config.yaml; rm config.toml\n"
        "echo INFLUXD_CONFIG_PATH=/etc/influxdb > /etc/default/influxdb2"
    )
    metadata = api.metadata(one.client())
    assert verified(one.run()).findings("config-missing")
    one.require(NEW)
    assert "config.toml" not in one.sh(NODE, "ls /etc/influxdb").split()
    influx = one.client()
    assert api.metadata(influx) == metadata

    api.create_policy(influx, influxdb2_fixture.set_up(influx), "later", "autogen")
    influx.write("later", "", POINTS)
    influx.write(UNMAPPED, "", ["room degrees=1 1"])
    refused = one.roll_back(influxdb_rollback_data="snapshot")
    assert refused.code != 0
    assert "later/autogen" in refused.message("metadata-since")
    verified(one.roll_back(influxdb_rollback_data="snapshot", fleet_accept=["metadata-since"]))
    one.require(OLD)
    assert api.metadata(one.client()) == metadata
    assert count(one.client(), UNMAPPED) == len(POINTS)


def test_a_rollback_keeps_later_metadata_and_names_the_token_that_it_loses(fleet: Callable[..., Fleet]) -> None:
    """2.9 stores only the hash of a new token."""
    one = start(fleet, OLD)
    influx = one.client()
    org = influxdb2_fixture.set_up(influx)
    bucket = api.create_policy(influx, org, "earlier", "autogen")
    stays, revoked = (create_token(influx, org, bucket, name) for name in ("stays", "revoked"))
    verified(one.run())
    influx = one.client()
    created = create_token(influx, org, bucket, "created since")
    api.call(influx, "DELETE", f"authorizations/{revoked['id']}")
    api.create_policy(influx, org, "later", "autogen")
    for database in ("earlier", "later"):
        influx.write(database, "", POINTS)
    metadata = api.metadata(influx)
    del metadata["authorizations"][created["id"]]

    refused = one.roll_back()
    assert refused.code != 0
    assert "created since" in refused.message("metadata-since")
    one.require(NEW)
    with one.load():
        verified(one.roll_back(fleet_accept=["metadata-since"]))
    one.require(OLD)
    influx = one.client()
    assert api.metadata(influx) == metadata
    assert [accepts(influx, token["token"]) for token in (stays, revoked, created)] == [True, False, False]
    assert [count(influx, database) for database in ("earlier", "later")] == [len(POINTS)] * 2


@pytest.mark.parametrize("version", [V1, OLD])
@pytest.mark.parametrize("system", ["rpm", "ubuntu"])
def test_removal_scripts_take_no_service_files(fleet: Callable[..., Fleet], system: str, version: str) -> None:
    """On these systems, the removal of a package disables the unit and deletes /etc/default/influxdb."""
    one = start(fleet, version, "--image", "rhel8" if system == "rpm" else "debian12")
    ubuntu = "echo DISTRIB_ID=Ubuntu > /etc/lsb-release; " if system == "ubuntu" else ""
    environment = "/etc/default/influxdb" if version == V1 else "/etc/default/influxdb2"
    one.restart(f"{ubuntu}echo GOGC=90 >> {environment}")
    files = f"cat {environment}; systemctl cat influxdb"
    before = one.sh(NODE, files)
    variable = (
        "runuser -u influxdb -- grep -aoz 'GOGC=.*' /proc/$(systemctl show -P MainPID influxdb)/environ | tr -d '\\0'"
    )
    with one.load():
        verified(one.run(**target(NEW, rpm_name(NEW) if system == "rpm" else "")))
    one.require(NEW)
    assert one.sh(NODE, variable) == "GOGC=90"
    with one.load():
        verified(one.roll_back())
    one.require(version)
    assert one.sh(NODE, variable) == "GOGC=90"
    assert one.sh(NODE, files) == before
