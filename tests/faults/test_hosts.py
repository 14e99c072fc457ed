# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts that differ from the package defaults: authentication and TLS, custom paths, other sources of packages."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Callable

import defaults
import pytest
from conftest import Fleet, lab, packages, refused
from runs import Run

from dbfleet_lab.containers.images import NEWEST_PYTHON


def upgraded(one: Fleet, run: Run) -> None:
    assert run.code == 0, run.text
    assert run.statuses() == {"influx1": "done"}
    assert run.nodes["influx1"]["fingerprint"]["differences"] == []
    assert run.nodes["influx1"]["fingerprint"]["before"]["values"] > 1000
    assert one.sh("influx1", "dpkg-query -W -f '${Version}' influxdb") == "1.4.3-1"


@pytest.mark.sample
def test_authentication_and_https_with_a_private_ca(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", "--auth", "--https")
    run = one.run()
    upgraded(one, run)
    assert not run.exposed("lab-admin-pw")


@pytest.mark.sample
@pytest.mark.smoke
def test_a_host_with_the_newest_python(fleet):
    one = fleet("--nodes", "1", "--image", "newhost")
    one.sh("influx1", "rm /usr/bin/python3*")
    assert one.sh("influx1", f"{NEWEST_PYTHON} --version").startswith(f"Python {defaults.PYTHON}.")
    with one.writer("influx1") as writer:
        upgraded(one, one.run())
        rollback = one.run(playbook="rollback", fleet_hosts="influxdb")
        assert (rollback.code, one.version("influx1")) == (0, "1.3.9"), rollback.text
    assert writer.lost() == []


def test_an_inventory_that_lists_localhost_without_an_interpreter(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1")
    (one.folder / "local.ini").write_text("localhost ansible_connection=local\n")
    run = one.run("--check", "-vvv", "-i", str(one.folder / "local.ini"))
    assert run.code == 0, run.report["verdict"]
    assert "AnsiballZ_influxdb_info" not in run.console


def test_custom_paths_and_a_loopback_port_with_a_download_and_a_full_backup(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1")
    one.sh(
        "influx1",
        "set -e; systemctl stop influxdb; mkdir -p /srv/conf; mv /var/lib/influxdb /srv/influx;"
        ' sed -e \'s#/var/lib/influxdb#/srv/influx#; s/^ *#* *bind-address = ":8086"/bind-address = "127.0.0.1:9086"/\''
        " /etc/influxdb/influxdb.conf > /srv/conf/tsdb.toml;"
        " mkdir -p /etc/systemd/system/influxdb.service.d;"
        " printf '[Service]\\nExecStart=\\nExecStart=/usr/bin/influxd -config /srv/conf/tsdb.toml\\n'"
        " > /etc/systemd/system/influxdb.service.d/where.conf; systemctl daemon-reload; systemctl start influxdb; sleep 1",
    )
    file = packages() / "influxdb_1.4.3_amd64.deb"
    package = {"url": f"{lab('serve')}/{file.name}", "sha256": hashlib.sha256(file.read_bytes()).hexdigest()}
    run = one.run(fleet_package=package, influxdb_backup="legacy", influxdb_api_delegate="{{ inventory_hostname }}")
    upgraded(one, run)
    assert run.nodes["influx1"]["backup"]["kind"] == "legacy"
    assert one.sh("influx1", "curl -s -o /dev/null -D - http://127.0.0.1:9086/ping | grep -ci 'version: 1.4.3'") == "1"
    assert "ifql" in one.sh("influx1", "cat /srv/conf/tsdb.toml")


REPOSITORY = """
set -e
mkdir -p /srv/repository && cd /srv/repository
deb=influxdb_1.4.3_amd64.deb
curl -sfO "$server/$deb"
dpkg-deb -f $deb > Packages
printf 'Filename: ./%s\\nSize: %s\\nSHA256: %s\\n' $deb "$(stat -c %s $deb)" "$(sha256sum $deb | cut -d ' ' -f 1)" >> Packages
rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*
echo 'deb [trusted=yes] file:/srv/repository ./' > /etc/apt/sources.list
apt-get update
"""
"""A repository of one package on the node itself."""


def test_a_package_from_a_repository_without_a_rollback_or_backup(fleet: Callable[..., Fleet]) -> None:
    """The old package cannot be rebuilt, because some of its files are missing."""
    one = fleet("--nodes", "1", fleet_package={"repository": "influxdb"})
    one.sh("influx1", "rm /etc/logrotate.d/influxdb /usr/lib/influxdb/scripts/init.sh")
    refused(one, "package-repository", "rollback-none")

    one.sh("influx1", f"server={lab('serve')}" + REPOSITORY)
    before = one.effects("influx1")
    check = one.run("--check", "--diff", fleet_accept="rollback-none", influxdb_config_method="merge")
    assert check.code == 0, check.text
    assert "+  # max-body-size = 25000000" in check.nodes["influx1"]["config"]["diff"]
    assert one.effects("influx1") == before

    run = one.run(fleet_accept="rollback-none", influxdb_backup="none-acknowledged")
    upgraded(one, run)
    assert not (run.nodes["influx1"]["rollback_package"] or {}).get("source")
    assert run.findings("rollback-none")[0]["accepted"]
    assert run.report["plan"]["nodes"][0]["package"]["version"] == "1.4.3"
    assert run.nodes["influx1"]["backup"]["kind"] == "none-acknowledged"


def test_a_newer_core(fleet: Callable[..., Fleet]) -> None:
    """From 2.22, ansible-core masks secrets itself. A password that is also a database's name must not change any result."""
    one = fleet("--nodes", "1", "--auth", influxdb_admin_password="metrics")
    one.sh(
        "influx1", """influx -username admin -password lab-admin-pw -execute "SET PASSWORD FOR admin = 'metrics'" """
    )
    for playbook, version in (("influxdb", "1.4.3"), ("rollback", "1.3.9")):
        run = one.run(playbook=playbook, fleet_hosts="influxdb")
        assert (run.code, one.version("influx1"), run.nodes["influx1"]["data"]) == (0, version, "same"), run.text
        assert "DEPRECATION" not in run.console and "REDACTED" not in json.dumps(run.report)
