# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every path on hardened hosts, and what a run leaves on them. Most use rpm, because the other tests use dpkg."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

import cloudant_local_fleet as cloudant
import couchdb_fleet as couchdb
import haproxy_fleet as haproxy
import influxdb_enterprise_fleet as enterprise
import influxdb_join_fleet as join
import influxdb_legacy_fleet as legacy
import influxdb_to_enterprise_fleet as transfer
import package_sources as rpm
import pytest
from conftest import Fleet, packages

from dbfleet_lab.clients.influxdb_load import Prober
from dbfleet_lab.datasets import couch_fixture
from dbfleet_lab.shell import wait_until

server = transfer.server
Start = Callable[..., Any]
BOTH = ("--mix", "debian12=1,rhel8=1")
DATA = "influxdb|couchdb|haproxy|dpkg|rpm|systemd|sudo|logrotate|dbus"
LISTING = f"""
find /etc /usr /opt /var/lib -regextype posix-extended \\
  -regex '/var/lib/({DATA})/.*|/opt/(influxdb/shared|couchdb)/data/.*|.*/__pycache__' -prune -o -printf '%p %m %u %g %l\\n' | sort
if command -v dpkg > /dev/null; then
  dpkg --audit; dpkg -V $(dpkg-query -W -f '${{Package}} ' 'influx*' 'couch*' 'haprox*' 2> /dev/null) 2> /dev/null
else rpm -qa; rpm -Va --nomtime --nosize --nodeps; fi; true"""
"""Names, modes and owners, without the contents of data directories, and the package manager's opinion.

A rebuilt package cannot know the original size of an edited configuration file, so only digests count.
"""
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


def there_and_back(
    one: Fleet, nodes: list[str], playbook: str, check: Callable[[bool], None] = lambda _is_new: None
) -> None:
    """Upgrade, roll back and clean up. Only what the plan announced may differ afterwards.

    check is called after each change, with whether the new version should serve.
    """
    before = {node: set(one.sh(node, LISTING).splitlines()) for node in nodes}
    upgrade = one.run(playbook=playbook)
    assert (upgrade.code, set(upgrade.statuses().values())) == (0, {"done"}), upgrade.text
    check(True)
    rollback = one.run(playbook="rollback", fleet_hosts=playbook)
    assert (rollback.code, set(rollback.statuses().values())) == (0, {"done"}), rollback.text
    check(False)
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
    """The rpm package restarts a running server after the old version is removed."""
    new = {
        "deb": couchdb.package(couchdb.NEW),
        "rpm": {"file": str(packages("couchdb-rpm") / "couchdb-3.3.1-1.el8.x86_64.rpm")},
    }
    pair = fleet("--product", "couchdb", *BOTH, "--cluster", "a,b", kind=couchdb.Cluster, fleet_package=new)
    settings = "cd /opt/couchdb/etc; ls *; sha256sum vm.args"
    before, documents = pair.sh("db2", settings), couchdb.documents(pair.couch("db2"))

    def check(is_new: bool) -> None:
        assert (pair.versions(), pair.up()) == ([couchdb.NEW if is_new else couchdb.OLD] * 2, ["ok"] * 2)
        assert couchdb.documents(pair.couch("db2")) == documents
        assert (pair.sh("db2", settings), pair.left_behind()) == (before, "")

    there_and_back(pair, list(pair.hosts), "cloudant_db", check)


def test_haproxy(fleet: Start) -> None:
    """Red Hat's package restarts a running HAProxy, and its unit also reads conf.d."""
    new = {"file": str(packages("haproxy-rpm") / "haproxy-2.6.13-1.el8.x86_64.rpm")}
    options = ("--product", "couchdb", "--image", "rhel8", "--balancers", "2", "--data", "none")
    pair, nodes = fleet(*options, fleet_target_version="2.6.13", fleet_package=new), ["lb1", "lb2"]
    settings = "cd /etc/haproxy; ls; sha256sum haproxy.cfg conf.d/*; systemctl is-enabled haproxy keepalived"
    before = [pair.sh(node, settings) for node in nodes]

    def check(is_new: bool) -> None:
        assert [haproxy.version(pair, node) for node in nodes] == ["2.6.13" if is_new else "2.6.12"] * 2
        assert [pair.sh(node, settings) for node in nodes] == before

    with Prober(haproxy.address(pair), 5984, "/_up", 200, interval=0.1) as prober:
        there_and_back(pair, nodes, "cloudant_lb", check)
    assert haproxy.holds(pair, "lb1")
    assert prober.downtime < 5, prober.outages


def test_a_cluster_of_influxdb(fleet: Start) -> None:
    """The rpm packages and the servers spell the version differently."""
    shelves = {name: str(packages(f"{name}-rpm")) for name in ("influxdb-meta", "influxdb-data")}
    file = "{{ shelves[influxdb_enterprise_package] }}/{{ influxdb_enterprise_package }}-1.8.11_c1.2.0.x86_64.rpm"
    one = fleet(
        *enterprise.OPTIONS, "--image", "rhel8", kind=enterprise.Cluster, shelves=shelves, fleet_package={"file": file}
    )
    settings = "cd /etc/influxdb; sha256sum *; systemctl is-enabled influxdb influxdb-meta 2>/dev/null || true"
    before = [one.sh(node, settings) for node in one.hosts]

    def check(is_new: bool) -> None:
        wait_until("all members run the version", lambda: one.is_whole(enterprise.NEW if is_new else enterprise.OLD))
        assert [one.sh(node, settings) for node in one.hosts] == before

    with one.clients():
        there_and_back(one, list(one.hosts), "influxdb_enterprise", check)
    run = one.run(playbook="influxdb_rebalance")
    enterprise.require_equal_replicas(run)


def test_influxdb_0_7(fleet: Start) -> None:
    new = {"file": str(packages("influxdb_legacy-rpm") / "influxdb-0.8.3-1.x86_64.rpm")}
    one = fleet(
        "--product", "influxdb_legacy", "--image", "rhel8", "--data", "none", kind=legacy.Legacy, fleet_package=new
    )
    legacy.fill(one.influx())
    before = one.holdings()
    legacy.done(one, one.run(), before)
    run = legacy.rollback(one)
    assert run.code == 0, run.text
    legacy.back(one, before)


def test_transfer(server: transfer.Server) -> None:
    transfer.finished(server, server.move(influxdb_to_enterprise_finish=True).wait())


def test_join(fleet: Start) -> None:
    old = join.simulated(fleet, "rhel8")
    files = join.prepare(old, "rpm")
    join.add_names(old)
    join.verified(old.move())
    join.verified(old.move(playbook="rollback"))
    assert (old.version("old1"), old.sh("old1", join.FILES)) == ("1.4.3", files)


def test_migration_to_a_new_cluster(fleet: Start) -> None:
    options = ("--product", "couchdb", "--image", "rhel8", "--nodes", "2", "--cluster", "old,new", "--data", "none")
    pair = fleet(*options, kind=couchdb.Cluster)
    with pair.inventory.open("a", encoding="utf-8") as inventory:
        inventory.write("cloudant_new:\n  hosts:\n    db2: {}\n")
    couch_fixture.load(pair.couch("db1"))
    run = pair.run(
        playbook="cloudant_to_new_cluster",
        cloudant_new_admin_user=couch_fixture.ADMIN[0],
        cloudant_new_admin_password=couch_fixture.ADMIN[1],
        cloudant_to_new_cluster_writes_are_off=True,
        cloudant_to_new_cluster_watch=2,
    )
    assert run.code == 0, run.text
    assert couchdb.documents(pair.couch("db2")) == couchdb.documents(pair.couch("db1"))


def test_cloudant_local(fleet: Start) -> None:
    one = fleet(
        *("--product", "cloudant", "--image", "rhel8", "--nodes", "2", "--balancers", "2"),
        kind=cloudant.Local,
        fleet_package={"file": str(packages("cloudant-rpm") / "cloudant-1.1.0-984-el8-x86_64.bin")},
        fleet_accept=["one-way", "package-unproved", "weatherreport"],
        cloudant_db_traffic_is_off=True,
    )
    before = one.documents()
    cloudant.done(one, one.run())
    cloudant.done(one, one.run(playbook="cloudant_lb"))
    assert one.documents() == before
    assert one.sh("lb1", "rpm -q cloudant-lbnode") == "cloudant-lbnode-1.1.0-984.x86_64"
