# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node like an LXC container on Proxmox, with a home-made CA."""

import subprocess

import pytest
from conftest import PODMAN
from influxdb2_fleet import NODE, V1, Fleet2, verified
from runs import phrase

from dbfleet_lab.clients.influxdb_load import Writer
from dbfleet_lab.containers.node import container_name
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.provisioning.influxdb import TLS_FOLDER
from dbfleet_lab.shell import wait_until

NEW = "1.12.4"
PACKAGES = {one.version: one.file for one in vendor_packages.packages() if one.product == "influxdb"}

pytestmark = pytest.mark.skipif(
    not {V1, NEW} <= set(PACKAGES), reason=f"needs the real packages of {V1} and {NEW} in DBFLEET_LAB_PACKAGES"
)

CERTIFICATES = """
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=home -keyout ca.key -out ca.pem
echo "subjectAltName=IP:$0" > names
openssl req -newkey rsa:2048 -nodes -subj /CN=db -keyout server.key |
    openssl x509 -req -CA ca.pem -CAkey ca.key -set_serial 1 -extfile names -out server.pem
"""
# lxcfs counts /proc/uptime from the container's start. btime in /proc/stat, CLOCK_BOOTTIME and the start times of
# processes stay the host's. A time namespace would shift all four alike, and so would not show the fault.
LXC_UPTIME = "echo '1.00 1.00' > /run/lxc-uptime && mount --bind /run/lxc-uptime /proc/uptime"


def serve_with_a_plain_ca(one):
    """Replace the lab's certificate, and return the new CA's file."""
    subprocess.run(["sh", "-ec", CERTIFICATES, one.address(NODE)], cwd=one.folder, check=True)
    strict = ["openssl", "verify", "-x509_strict", "-CAfile", "ca.pem", "server.pem"]
    assert subprocess.run(strict, cwd=one.folder, check=False).returncode, "Python would accept this CA by default"
    for name in ("server.pem", "server.key"):
        one.sh(NODE, f"echo '{(one.folder / name).read_text('ascii')}' > {TLS_FOLDER}/{name}")
    ca = one.folder / "ca.pem"
    one.variables["influxdb_ca_path"] = str(ca)
    one.restart("")
    return ca


def test_an_upgrade_and_a_rollback_with_a_plain_ca_and_the_uptime_of_a_container(fleet):
    one = fleet("--nodes", "1", "--version", V1, "--auth", "--https", kind=Fleet2)
    PODMAN.run("exec", "--privileged", container_name(one.name, NODE), "sh", "-c", LXC_UPTIME)
    ca = serve_with_a_plain_ca(one)

    with Writer(one.address(NODE), user=ADMIN[0], password=ADMIN[1], ca=ca) as writer:
        wait_until("a steady writer in the server's log", lambda: len(writer.acknowledged) > 200)
        upgrade = verified(one.run(fleet_target_version=NEW, fleet_package={"file": str(PACKAGES[NEW])}))
        assert one.client().wait(5).lstrip("v") == NEW
        rollback = verified(one.roll_back())
        assert one.client().wait(5).lstrip("v") == V1

    assert writer.lost() == []
    assert one.sh(NODE, "cat /proc/uptime") == "1.00 1.00"
    # With a start in the future, no write would count as one that the restarted server has taken.
    for run in (upgrade, rollback):
        assert not run.report.get("clients"), run.text
        assert any(note.startswith(phrase("Served again")) for note in run.nodes[NODE]["clients"]["notes"]), run.text
