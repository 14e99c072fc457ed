# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every path on hardened hosts, and what a run leaves on them."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

import pytest
import test_cloudant_db as couchdb
import test_cloudant_local as cloudant
import test_influxdb_enterprise as enterprise
import test_influxdb_join as join
import test_influxdb_legacy as legacy
import test_influxdb_to_enterprise as transfer
import test_metastore as metastore
import test_rpm as rpm
from conftest import Fleet, packages

server = transfer.server
Start = Callable[..., Any]
BOTH = ("--mix", "debian12=1,rhel8=1")
DATA = "influxdb|couchdb|haproxy|dpkg|rpm|systemd|sudo|logrotate|dbus"
LISTING = f"""
find /etc /usr /opt /var/lib -regextype posix-extended \\
  -regex '/var/lib/({DATA})/.*|/opt/(influxdb/shared|couchdb)/data/.*|.*/__pycache__' -prune -o -printf '%p %m %u %g %l\\n' | sort
if command -v dpkg > /dev/null; then
  dpkg --audit; dpkg -V $(dpkg-query -W -f '${{Package}} ' 'influx*' 'couch*' 'haprox*' 2> /dev/null) 2> /dev/null
else rpm -qa; rpm -Va --nomtime --nodeps; fi; true"""
"""Names, modes and owners, without the contents of data directories, and the package manager's opinion."""
ANNOUNCED = {
    r"/var/lib/dbfleet": "state directory",
    r"/opt/couchdb/(lib|releases)/\S+ 755 couchdb couchdb $": "",  # The lab's rpm does not own its directories.
    r".*\.dbfleet-aside": "dbfleet-aside",
}
"""What may stay, and the words in the plan that announce it."""


@pytest.fixture(name="fleet")
def hardened_fleet(fleet: Start) -> Start:
    """rpm nodes get the umask 027, which Red Hat's baseline has."""
    return lambda *options, **more: fleet(*options, "--hardened", "027" if "rhel8" in options else "077", **more)


def there_and_back(one: Fleet, nodes: list[str], playbook: str, **back: Any) -> None:
    """Upgrade, roll back and clean up. Only what the plan announced may differ afterwards."""
    before = {node: set(one.sh(node, LISTING).splitlines()) for node in nodes}
    upgrade = one.run(playbook=playbook)
    assert (upgrade.code, set(upgrade.statuses().values())) == (0, {"done"}), upgrade.text
    rollback = one.run(playbook="rollback", fleet_hosts=playbook, **back)
    assert (rollback.code, set(rollback.statuses().values())) == (0, {"done"}), rollback.text
    cleanup = one.run(playbook="cleanup", fleet_hosts=playbook)
    assert cleanup.code == 0, cleanup.text
    plan = (upgrade.reports / "plan.json").read_text(encoding="utf-8")
    allowed = [pattern for pattern, words in ANNOUNCED.items() if words in plan]
    changed = {node: before[node] ^ set(one.sh(node, LISTING).splitlines()) for node in nodes}
    found = [
        f"{node} {line}" for node in nodes for line in sorted(changed[node]) if not re.match("|".join(allowed), line)
    ]
    assert not found, "\n".join(found)


@pytest.mark.sample
def test_influxdb(fleet: Start) -> None:
    pair = fleet(*BOTH, fleet_package=rpm.BOTH)
    with pair.writer("influx1") as writer:
        there_and_back(pair, list(pair.hosts), "influxdb")
    assert writer.lost() == []


def test_couchdb(fleet: Start) -> None:
    new = {
        "deb": couchdb.package(couchdb.NEW),
        "rpm": {"file": str(packages("couchdb-rpm") / "couchdb-3.3.1-1.el8.x86_64.rpm")},
    }
    pair = fleet("--product", "couchdb", *BOTH, "--cluster", "a,b", kind=couchdb.Cluster, fleet_package=new)
    there_and_back(pair, list(pair.hosts), "cloudant_db")


@pytest.mark.parametrize("image", ["debian12", "rhel8"])
def test_haproxy(fleet: Start, image: str) -> None:
    file = (
        packages("haproxy-rpm") / "haproxy-2.6.13-1.el8.x86_64.rpm"
        if image == "rhel8"
        else packages() / "haproxy_2.6.13_amd64.deb"
    )
    options = ("--product", "couchdb", "--image", image, "--balancers", "2", "--data", "none")
    pair = fleet(*options, fleet_target_version="2.6.13", fleet_package={"file": str(file)})
    there_and_back(pair, ["lb1", "lb2"], "cloudant_lb")


def test_a_cluster_of_influxdb(fleet: Start) -> None:
    one = fleet(*enterprise.OPTIONS, kind=enterprise.Cluster)
    there_and_back(one, list(one.hosts), "influxdb_enterprise")


def test_influxdb_0_7(fleet: Start) -> None:
    new = {
        "deb": {"file": str(packages() / "influxdb_0.8.3_amd64.deb")},
        "rpm": {"file": str(packages("influxdb_legacy-rpm") / "influxdb-0.8.3-1.x86_64.rpm")},
    }
    pair = fleet("--product", "influxdb_legacy", *BOTH, "--data", "none", kind=legacy.Legacy, fleet_package=new)
    for node in pair.hosts:
        legacy.fill(pair.influx(node))
    before = pair.holdings()
    legacy.done(pair, pair.run(), before)
    run = legacy.rollback(pair)
    assert run.code == 0, run.text
    legacy.back(pair, before)


def test_metastore_conversion(fleet: Start) -> None:
    pair = fleet(*BOTH, *metastore.RECORDED, fleet_package=rpm.BOTH)
    before = metastore.holdings(pair)
    run = pair.run()
    assert (run.code, rpm.versions(pair)) == (0, {"1.4.3"}), run.text
    assert metastore.holdings(pair) == before


def test_transfer(server: transfer.Server) -> None:
    transfer.finished(server, server.move(influxdb_to_enterprise_finish=True).wait())


@pytest.mark.parametrize(("image", "kind"), [("debian12", "deb"), ("rhel8", "rpm")])
def test_join(fleet: Start, image: str, kind: str) -> None:
    old = join.simulated(fleet, image)
    files = join.prepare(old, kind)
    join.add_names(old)
    join.verified(old.move())
    join.verified(old.move(playbook="rollback"))
    assert (old.version("old1"), old.sh("old1", join.FILES)) == ("1.4.3", files)


def test_cloudant_local(fleet: Start) -> None:
    usual = {"fleet_accept": ["one-way", "weatherreport"], "cloudant_db_traffic_is_off": True}
    one = fleet("--product", "cloudant", "--nodes", "1", "--balancers", "2", kind=cloudant.Local, **usual)
    cloudant.done(one, one.run())
    cloudant.done(one, one.run(playbook="cloudant_lb"))


@pytest.mark.parametrize(
    "path", [rpm.test_a_cluster_of_influxdb, rpm.test_cloudant_local, rpm.test_migration_to_a_new_cluster]
)
def test_with_rpm(fleet: Start, path: Callable[[Start], None]) -> None:
    path(fleet)
