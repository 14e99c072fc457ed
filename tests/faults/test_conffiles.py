# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""After a rollback with a rebuilt package, an ordinary package update leaves edited configuration files alone."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from conftest import CORE, Fleet, lab, packages
from defaults import OLDEST_CORE

CONFIG = "/etc/influxdb/influxdb.conf"
BAD = {
    "deb": {"file": str(packages() / "bad" / "influxdb_1.4.3_amd64.deb")},
    "rpm": {"file": str(packages() / "bad" / "influxdb-1.4.3.x86_64.rpm")},
}
UPDATE = {
    "influx1": ("dpkg --force-confold -i", "influxdb_1.3.9_amd64.deb"),
    "influx2": ("rpm -U --replacepkgs", "influxdb-1.3.9.x86_64.rpm"),
}


def states(pair: Fleet) -> list[str]:
    """Return each node's configuration files, without those that an update puts beside them."""
    return [pair.sh(node, f"sha256sum {CONFIG} /etc/logrotate.d/influxdb") for node in pair.hosts]


def update(pair: Fleet) -> None:
    """Install the vendor's package of the old version again."""
    for node, (command, file) in UPDATE.items():
        pair.sh(node, f"cd /root && curl -sfO {lab('serve')}/{file} && {command} {file} </dev/null")


@pytest.mark.parametrize(
    ("mode", "images", "core"), [("auto", "oldhost=1,centos6=1", OLDEST_CORE), ("manual", "debian12=1,rhel8=1", CORE)]
)
def test_writes_and_edits_survive_a_version_that_cannot_start(
    fleet: Callable[..., Fleet], mode: str, images: str, core: str
) -> None:
    pair = fleet("--mix", images, core=core, fleet_accept=["restart-differs"])
    for node in pair.hosts:
        pair.sh(node, f"echo '# edited' | tee -a {CONFIG} /etc/logrotate.d/influxdb")
    before = states(pair)
    with pair.writer("influx2") as writer:
        run = pair.run(fleet_canary=0, fleet_package=BAD, influxdb_trial="never", fleet_rollback=mode)
    assert set(run.statuses().values()) == {"rolled_back" if mode == "auto" else "failed"}, run.text
    assert {node["rollback_package"]["source"] for node in run.nodes.values()} == {"rebuilt"}
    if mode == "manual":
        run = pair.run(playbook="rollback", fleet_hosts="influxdb")
        assert run.code == 0, run.text
    assert not run.findings("config-unprotected")
    assert {pair.version(node) for node in pair.hosts} == {"1.3.9"}
    assert pair.sh("influx2", "rpm -q influxdb") == "influxdb-1.3.9-1.x86_64"
    assert writer.lost() == []
    assert states(pair) == before
    update(pair)
    assert states(pair) == before
