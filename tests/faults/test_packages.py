# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Non-vendor packages: Debian's InfluxDB, and packages that dpkg would reject midway."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest
from conftest import Fleet, lab, packages, refused

DEBIANS = "1.6.7~rc0"
INSTALL = "apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends influxdb influxdb-client"
INSTALLED = (
    "dpkg-query -W -f '${Package} ${Version} ${Status}\\n' influxdb influxdb-client 2>/dev/null; dpkg --verify influxdb"
)


def test_upgrade_and_rollback_of_debians_influxdb(fleet: Callable[..., Fleet]) -> None:
    """Debian ships the client in a separate package, whose binary conflicts with the vendor's package."""
    # With "warnings", the node would have no DNS to find Debian's mirror.
    one = fleet("--nodes", "1", "--version", "none", "--data", "none", "--untidy", "logins,hosts,products")
    [host] = one.hosts
    one.sh(host, f"{INSTALL} && apt-mark hold influxdb")
    lab("data", one.name, host)
    before = one.sh(host, INSTALLED)
    assert (one.version(host), before.count(" ok installed")) == (DEBIANS, 2)
    run = one.run(fleet_target_version="1.8.10", fleet_package={"file": str(packages() / "influxdb_1.8.10_amd64.deb")})
    assert run.code == 0, run.text
    assert run.findings("package-displaces")
    assert one.version(host) == "1.8.10"
    assert "reporting-disabled = true" in one.sh(host, "cat /etc/influxdb/influxdb.conf")
    back = one.run(playbook="rollback", fleet_hosts="influxdb")
    assert back.code == 0, back.text
    assert (one.version(host), one.sh(host, INSTALLED)) == (DEBIANS, before)


@pytest.mark.sample
def test_a_missing_dependency(fleet: Callable[..., Fleet], tmp_path: Path) -> None:
    """dpkg detects the missing dependency only after it has replaced the binary."""
    tree, needy = tmp_path / "tree", tmp_path / "influxdb_1.4.3_amd64.deb"
    subprocess.run(["dpkg-deb", "-R", packages() / "influxdb_1.4.3_amd64.deb", tree], check=True)
    control = tree / "DEBIAN" / "control"
    fields = [line for line in control.read_text(encoding="utf-8").splitlines() if not line.startswith("Depends:")]
    control.write_text("\n".join([*fields, "Depends: no-such-package", ""]), encoding="utf-8")
    subprocess.run(["dpkg-deb", "--root-owner-group", "-Zgzip", "-b", tree, needy], check=True, capture_output=True)
    run = refused(fleet("--nodes", "1"), "package-needs", fleet_package={"file": str(needy)})
    assert "no-such-package" in run.message("package-needs")


def test_an_interrupted_installation(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1")
    [host] = one.hosts
    one.sh(host, f"curl -s {lab('serve')}/influxdb_1.3.9_amd64.deb -o /root/old.deb && dpkg --unpack /root/old.deb")
    assert "dpkg --configure -a" in refused(one, "package-unfinished").remedy("package-unfinished")
    one.sh(host, "dpkg --configure -a")
    assert one.run().code == 0
