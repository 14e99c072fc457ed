# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""InfluxDB on rpm hosts, which have none of Debian's package tools. test_hardened.py runs the other paths on them."""

from __future__ import annotations

from collections.abc import Callable

import influxdb_legacy_fleet as legacy
import metastore_fleet as metastore
import pytest
from conftest import Fleet, lab, packages
from package_sources import BOTH, FRESH, REPOSITORIES, TOOLS
from swaps import SwapStep, kill_swap


@pytest.mark.sample
@pytest.mark.parametrize("image", [pytest.param("oldhost", marks=pytest.mark.smoke), "centos6"])
def test_a_host_with_python_2_and_init_scripts(fleet: Callable[..., Fleet], image: str) -> None:
    """Upgrade, repeat, and roll back with a rebuilt package."""
    old = fleet("--image", image)
    with old.writer("influx1") as writer:
        run = old.run(fleet_package=BOTH)
        assert (run.code, old.version("influx1")) == (0, "1.4.3"), run.text
        assert run.nodes["influx1"]["fingerprint"]["differences"] == []
        if image == "centos6":
            tools = old.sh("influx1", "command -v dpkg dpkg-query apt-get debconf-show update-rc.d rpm")
            assert tools == "/usr/bin/rpm"
            assert old.sh("influx1", "rpm -q influxdb; ls /etc/influxdb") == "influxdb-1.4.3-1.x86_64\ninfluxdb.conf"
        assert old.run(fleet_package=BOTH).statuses() == {"influx1": "nothing"}
        back = old.run(playbook="rollback", fleet_hosts="influxdb")
        assert (back.code, old.version("influx1")) == (0, "1.3.9"), back.text
    assert writer.lost() == []


def test_a_run_resumes_a_swap_that_was_killed_in_the_installation(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", "--image", "rhel8")
    with one.writer("influx1") as writer:
        run = kill_swap(one, lambda: one.start(fleet_package=BOTH), SwapStep("install")).wait()
    assert run.code == 0, run.text
    assert one.version("influx1") == "1.4.3"
    assert one.sh("influx1", "rpm -q influxdb") == "influxdb-1.4.3-1.x86_64"
    assert writer.lost() == []


def test_a_package_that_needs_the_old_version_is_named_before_any_change(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", "--image", "rhel8")
    one.sh(
        "influx1",
        "printf 'Name: %s\\nVersion: 1\\nRelease: 1\\nSummary: x\\nLicense: x\\nBuildArch: noarch\\n%s\\n%%description\\nx\\n%%files\\n'"
        " dashboards 'Requires: influxdb = 1.3.9' > /root/other.spec;"
        " rpmbuild --quiet -bb /root/other.spec && rpm -U /root/rpmbuild/RPMS/noarch/dashboards-1-1.noarch.rpm",
    )
    run = one.run(fleet_package=BOTH)
    assert run.code != 0
    message = run.message("package-conflicts")
    assert "dashboards-1-1.noarch" in message and "influxdb = 1.3.9" in message
    assert one.version("influx1") == "1.3.9"
    assert one.sh("influx1", "rpm -q influxdb; ls /var/lib/dbfleet 2>/dev/null || true") == "influxdb-1.3.9-1.x86_64"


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


def test_suse_gets_its_package_from_zypper_and_keeps_its_own_service(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", "--image", "rhel8", "--with", TOOLS["zypper"])
    one.sh(
        "influx1",
        f"""set -e
        mkdir -p /srv/lab /etc/zypp/repos.d; cd /srv/lab
        {REPOSITORIES["zypper"]}
        for version in 1.3.9 1.4.3; do curl -sfO {lab("serve")}/influxdb-$version.x86_64.rpm; done
        createrepo_c -q .; {FRESH["zypper"]}; zypper -n addlock influxdb""",
    )
    one.sh("influx1", SUSE)
    look = "cd /etc/systemd/system; sha256sum influxdb.service; systemctl is-enabled influxdb; ls /lib/systemd/system/influx* || true"
    before = one.sh("influx1", look)
    for options, version in (
        ({"fleet_package": {"repository": "influxdb"}}, "1.4.3"),
        ({"playbook": "rollback", "fleet_hosts": "influxdb"}, "1.3.9"),
    ):
        run = one.run(**options)
        assert run.code == 0, run.text
        assert one.version("influx1") == version
        assert one.sh("influx1", look) == before


def test_influxdb_0_7_on_an_old_host(fleet: Callable[..., legacy.Legacy]) -> None:
    """The package restarts a running server before the old version is removed."""
    new = {"file": str(packages("influxdb_legacy-rpm") / "influxdb-0.8.3-1.x86_64.rpm")}
    options = ("--product", "influxdb_legacy", "--image", "centos6", "--data", "none")
    one = fleet(*options, kind=legacy.Legacy, fleet_package=new)
    for node in one.hosts:
        legacy.fill(one.influx(node))
    settings = f"sha256sum {legacy.SHARED}/config.toml; readlink /etc/init.d/influxdb /usr/bin/influxdb; ls /etc/rc3.d"
    before, configured = one.holdings(), [one.sh(node, settings) for node in one.hosts]
    legacy.done(one, one.run(), before)
    run = legacy.rollback(one)
    assert run.code == 0, run.text
    legacy.back(one, before)
    assert [one.sh(node, settings) for node in one.hosts] == configured


def test_metastore_conversion(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--image", "centos6", *metastore.RECORDED, fleet_package=BOTH)
    before = metastore.holdings(one)
    for playbook in ("influxdb", "cleanup"):
        run = one.run(playbook=playbook)
        assert run.code == 0, run.text
    assert one.version("influx1") == "1.4.3"
    assert metastore.holdings(one) == before
