# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every upgrade path on rpm hosts, which have none of Debian's package tools."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

import pytest
import test_cloudant_db as couchdb
import test_cloudant_lb as haproxy
import test_cloudant_local as cloudant
import test_influxdb_enterprise as enterprise
import test_influxdb_legacy as legacy
import test_metastore as metastore
from conftest import Fleet, lab, packages
from test_resume import frozen_swap, kill_swap

from dbfleet_lab.clients.influxdb_load import Prober
from dbfleet_lab.datasets import couch_fixture
from dbfleet_lab.shell import wait_until

BOTH = {
    "deb": {"file": str(packages() / "influxdb_1.4.3_amd64.deb")},
    "rpm": {"file": str(packages() / "influxdb-1.4.3.x86_64.rpm")},
}
BAD = {"file": str(packages() / "bad" / "influxdb-1.4.3.x86_64.rpm")}
OLD = ("--mix", "oldhost=1,centos6=1")
"""Init scripts and Python 2.7, which need ansible-core 2.16."""


def versions(fleet: Fleet) -> set[str]:
    return {fleet.version(node) for node in fleet.hosts}


@pytest.mark.sample
def test_old_hosts_of_both_kinds_in_one_fleet(fleet: Callable[..., Fleet]) -> None:
    """Upgrade, repeat, and roll back with rebuilt packages."""
    old = fleet(*OLD, core="2.16")
    assert old.sh("influx2", "command -v dpkg dpkg-query apt-get debconf-show update-rc.d rpm") == "/usr/bin/rpm"
    with old.writer("influx2") as writer:
        run = old.run(fleet_package=BOTH)
        assert run.code == 0, run.text
        assert versions(old) == {"1.4.3"}
        assert [node["fingerprint"]["differences"] for node in run.nodes.values()] == [[], []]
        assert old.sh("influx2", "rpm -q influxdb; ls /etc/influxdb").split() == [
            "influxdb-1.4.3-1.x86_64",
            "influxdb.conf",
        ]
        again = old.run(fleet_package=BOTH)
        assert set(again.statuses().values()) == {"nothing"}
        back = old.run(playbook="rollback", fleet_hosts="influxdb")
        assert back.code == 0, back.text
    assert versions(old) == {"1.3.9"}
    assert writer.lost() == []


@pytest.mark.parametrize(("image", "core"), [("rhel8", "2.19"), ("centos6", "2.16")])
def test_a_release_that_cannot_start_is_rolled_back(fleet: Callable[..., Fleet], image: str, core: str) -> None:
    one = fleet("--nodes", "1", "--image", image, core=core)
    with one.writer("influx1") as writer:
        run = one.run(fleet_package=BAD, influxdb_trial="never")
    assert run.statuses() == {"influx1": "rolled_back"}, run.text
    assert one.version("influx1") == "1.3.9"
    assert one.sh("influx1", "rpm -q influxdb") == "influxdb-1.3.9-1.x86_64"
    assert writer.lost() == []


@pytest.mark.parametrize("step", ["install", "ready"])
def test_a_killed_swap_is_taken_up_by_its_own_run(fleet: Callable[..., Fleet], step: str) -> None:
    one = fleet("--nodes", "1", "--image", "rhel8")
    frozen = frozen_swap(one, step)
    with one.writer("influx1") as writer:
        run = one.start(fleet_package=BOTH)
        kill_swap(one, frozen, step)
        run.wait()
    assert run.code == 0, run.text
    assert one.version("influx1") == "1.4.3"
    assert one.sh("influx1", "rpm -q influxdb") == "influxdb-1.4.3-1.x86_64"
    assert writer.lost() == []


def test_blockers_are_reported_before_any_change(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", "--image", "rhel8")
    one.sh(
        "influx1",
        "printf 'Name: %s\\nVersion: 1\\nRelease: 1\\nSummary: x\\nLicense: x\\nBuildArch: noarch\\n%s\\n%%description\\nx\\n%%files\\n'"
        " dashboards 'Requires: influxdb = 1.3.9' > /root/other.spec;"
        " rpmbuild --quiet -bb /root/other.spec && rpm -U /root/rpmbuild/RPMS/noarch/dashboards-1-1.noarch.rpm",
    )
    for package, words in [
        (BOTH, "dashboards-1-1.noarch needs influxdb = 1.3.9"),
        ({"deb": BOTH["deb"]}, "fleet_package has no rpm package"),
        (BOTH["deb"], "is a package for dpkg, but the node uses rpm"),
    ]:
        run = one.run(fleet_package=package)
        assert run.code != 0
        assert words in " ".join(run.text.split()), run.text
    assert one.version("influx1") == "1.3.9"
    assert one.sh("influx1", "rpm -q influxdb; ls /var/lib/dbfleet 2>/dev/null || true") == "influxdb-1.3.9-1.x86_64"


LAB = "[lab]\\nname=lab\\nbaseurl=file:///srv/lab\\ngpgcheck=0\\n"
REPOSITORIES = {
    "dnf": f"""
        printf '{LAB}' > /etc/yum.repos.d/lab.repo
        printf '[main]\\nenabled = 0\\n' > /etc/dnf/plugins/local.conf""",
    "zypper": f"""
        printf '{LAB}' > /etc/zypp/repos.d/lab.repo""",
}
"""Commands that configure a repository. Debian's dnf enables a local one that does not work."""
TOOLS = {"dnf": "dnf,dnf-plugins-core,createrepo-c", "zypper": "zypper,createrepo-c"}
FRESH = {"dnf": "dnf -q makecache", "zypper": "zypper -q -n refresh"}


@pytest.mark.parametrize("tool", REPOSITORIES)
def test_a_release_that_the_nodes_own_repositories_offer(fleet: Callable[..., Fleet], tool: str) -> None:
    one = fleet("--nodes", "1", "--image", "rhel8", "--with", TOOLS[tool])
    one.sh(
        "influx1",
        f"""set -e
        mkdir -p /srv/lab /etc/yum.repos.d /etc/zypp/repos.d; cd /srv/lab
        {REPOSITORIES[tool]}
        for version in 1.3.9 1.4.3; do curl -sfO {lab("serve")}/influxdb-$version.x86_64.rpm; done
        createrepo_c -q .; {FRESH[tool]}""",
    )
    run = one.run(fleet_package={"repository": "influxdb"})
    assert run.code == 0, run.text
    assert one.version("influx1") == "1.4.3"
    assert one.sh("influx1", "rpm -q influxdb") == "influxdb-1.4.3-1.x86_64"


SUSE = """set -e
rm /etc/redhat-release
printf 'NAME="SLES"\\nVERSION="12-SP5"\\nVERSION_ID="12.5"\\nID="sles"\\nID_LIKE="suse"\\n' > /etc/os-release
provided=$(rpm -q --provides system | grep -vE '^(system|shadow-utils)' | tr '\\n' ' ')
printf '%s\\n' 'Name: system' 'Version: 2' 'Release: 1' 'Summary: x' 'License: x' 'BuildArch: noarch' \
    "Provides: $provided shadow" '%description' x '%files' > /root/system.spec
rpmbuild --quiet -bb /root/system.spec
rpm -U --nodeps /root/rpmbuild/RPMS/noarch/system-2-1.noarch.rpm
mv /lib/systemd/system/influxdb.service /etc/systemd/system/influxdb.service
systemctl daemon-reload; systemctl reenable influxdb"""
"""Has a node be one of SUSE's: the vendor's package brings no service there, and shadow-utils has another name."""


def test_a_service_that_somebody_made_on_suse_is_kept(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", "--image", "rhel8")
    one.sh("influx1", SUSE)
    look = "cd /etc/systemd/system; sha256sum influxdb.service; systemctl is-enabled influxdb; ls /lib/systemd/system/influx* || true"
    before = one.sh("influx1", look)
    for options, version in (({}, "1.4.3"), ({"playbook": "rollback", "fleet_hosts": "influxdb"}, "1.3.9")):
        run = one.run(fleet_package=BOTH, **options)
        assert run.code == 0, run.text
        assert one.version("influx1") == version
        assert one.sh("influx1", look) == before


def test_couchdb(fleet: couchdb.Start) -> None:
    """The package restarts a running server after the old version is removed."""
    one = fleet("--product", "couchdb", "--image", "rhel8", "--nodes", "1", kind=couchdb.Cluster)
    settings = "cd /opt/couchdb/etc; ls *; sha256sum vm.args"
    before = [one.sh(node, settings) for node in one.hosts]
    documents = [couchdb.documents(one.couch(node)) for node in one.hosts]
    new = {"file": str(packages("couchdb-rpm") / "couchdb-3.3.1-1.el8.x86_64.rpm")}
    for options, version in (({}, couchdb.NEW), ({"playbook": "rollback", "fleet_hosts": "cloudant_db"}, couchdb.OLD)):
        run = one.run(fleet_package=new, **options)
        assert run.code == 0, run.text
        couchdb.is_whole(one, version)
        assert [couchdb.documents(one.couch(node)) for node in one.hosts] == documents
        assert [one.sh(node, settings) for node in one.hosts] == before


def test_a_cluster_of_influxdb(fleet: enterprise.Start) -> None:
    """The packages and the servers spell the version differently."""
    shelves = {name: str(packages(f"{name}-rpm")) for name in ("influxdb-meta", "influxdb-data")}
    kind = "{{ influxdb_enterprise_package }}"
    new = {"file": f"{{{{ shelves[influxdb_enterprise_package] }}}}/{kind}-1.8.11_c1.2.0.x86_64.rpm"}
    one = fleet(*enterprise.OPTIONS, "--image", "rhel8", kind=enterprise.Cluster, shelves=shelves, fleet_package=new)
    settings = "cd /etc/influxdb; sha256sum *; systemctl is-enabled influxdb influxdb-meta 2>/dev/null || true"
    before = [one.sh(node, settings) for node in one.hosts]
    with one.clients():
        for options, version in (
            ({}, enterprise.NEW),
            ({"playbook": "rollback", "fleet_hosts": "influxdb_enterprise"}, enterprise.OLD),
        ):
            run = one.run(**options)
            assert run.code == 0, run.text
            wait_until("all members have the release", partial(one.is_whole, version))
            assert [one.sh(node, settings) for node in one.hosts] == before
    run = one.run(playbook="influxdb_rebalance")
    assert run.code == 0 and "no differences" in run.text, run.text


def test_influxdb_0_7_on_old_hosts_and_on_others(fleet: Callable[..., legacy.Legacy]) -> None:
    """The package restarts a running server before the old version is removed."""
    new = {"file": str(packages("influxdb_legacy-rpm") / "influxdb-0.8.3-1.x86_64.rpm")}
    options = ("--product", "influxdb_legacy", "--mix", "rhel8=1,centos6=1", "--data", "none")
    one = fleet(*options, kind=legacy.Legacy, core="2.16", fleet_package=new)
    for node in one.hosts:
        legacy.fill(one.influx(node))
    settings = f"sha256sum {legacy.SHARED}/config.toml; readlink /etc/init.d/influxdb /usr/bin/influxdb; ls /etc/rc3.d"
    before, configured = one.holdings(), [one.sh(node, settings) for node in one.hosts]
    legacy.done(one, one.run(), before)
    run = legacy.rollback(one)
    assert run.code == 0, run.text
    legacy.back(one, before)
    assert [one.sh(node, settings) for node in one.hosts] == configured


def test_balancers(fleet: Callable[..., Fleet]) -> None:
    """Red Hat's package restarts a running HAProxy, and its unit also reads conf.d."""
    new = {"file": str(packages("haproxy-rpm") / "haproxy-2.6.13-1.el8.x86_64.rpm")}
    options = ("--product", "couchdb", "--image", "rhel8", "--balancers", "2", "--data", "none")
    pair = fleet(*options, fleet_target_version="2.6.13", fleet_package=new)
    settings = "cd /etc/haproxy; ls; sha256sum haproxy.cfg conf.d/*; systemctl is-enabled haproxy keepalived"
    before = [pair.sh(node, settings) for node in ("lb1", "lb2")]
    with Prober(haproxy.address(pair), 5984, "/_up", 200, interval=0.1) as prober:
        for playbook, version in (("cloudant_lb", "2.6.13"), ("rollback", "2.6.12")):
            run = pair.run(playbook=playbook, fleet_hosts="cloudant_lb")
            assert run.code == 0, run.text
            assert [haproxy.version(pair, node) for node in ("lb1", "lb2")] == [version] * 2
            assert [pair.sh(node, settings) for node in ("lb1", "lb2")] == before
    assert haproxy.holds(pair, "lb1")
    assert prober.downtime < 5, prober.outages


def test_metastore_conversion(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--image", "centos6", *metastore.RECORDED, core="2.16", fleet_package=BOTH)
    before = metastore.holdings(one)
    for playbook in ("influxdb", "cleanup"):
        run = one.run(playbook=playbook)
        assert run.code == 0, run.text
    assert one.version("influx1") == "1.4.3"
    assert metastore.holdings(one) == before


def test_migration_to_a_new_cluster(fleet: couchdb.Start) -> None:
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


def test_cloudant_local(fleet: Callable[..., cloudant.Local]) -> None:
    one = fleet(
        *("--product", "cloudant", "--image", "rhel8", "--nodes", "2", "--balancers", "2"),
        kind=cloudant.Local,
        fleet_package={"file": str(packages("cloudant-rpm") / "cloudant-1.1.0-984-el8-x86_64.bin")},
        fleet_accept=["one-way", "weatherreport"],
        cloudant_db_traffic_is_off=True,
    )
    before = one.documents()
    cloudant.done(one, one.run())
    cloudant.done(one, one.run(playbook="cloudant_lb"))
    assert one.documents() == before
    assert one.sh("lb1", "rpm -q cloudant-lbnode") == "cloudant-lbnode-1.1.0-984.x86_64"
