# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""After a rollback with a rebuilt package, an ordinary package update leaves edited configuration files alone."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from conftest import Fleet, lab, packages
from test_rpm import BOTH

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
    ("how", "images"),
    [("automatic", "oldhost=1,centos6=1"), ("rollback", "debian12=1,rhel8=1"), ("recover", "debian12=1,rhel8=1")],
)
def test_edits_survive_the_next_update(fleet: Callable[..., Fleet], how: str, images: str) -> None:
    pair = fleet("--mix", images, core="2.16", fleet_accept=["restart-differs"])
    for node in pair.hosts:
        pair.sh(node, f"echo '# edited' | tee -a {CONFIG} /etc/logrotate.d/influxdb")
    before = states(pair)
    run = pair.run(
        fleet_package=BOTH if how == "rollback" else BAD,
        influxdb_trial="auto" if how == "rollback" else "never",
        fleet_rollback="manual" if how == "recover" else "auto",
    )
    assert "rebuilt" in run.text
    if how != "automatic":
        run = pair.run(playbook=how, fleet_hosts="influxdb")
        assert run.code == 0, run.text
    assert "config-unprotected" not in run.text
    assert how != "automatic" or set(run.statuses().values()) == {"rolled_back"}, run.text
    assert {pair.version(node) for node in pair.hosts} == {"1.3.9"}
    assert states(pair) == before
    update(pair)
    assert states(pair) == before
