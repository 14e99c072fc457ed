# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""fleet_hold against the real package managers, and the hand-back."""

import pytest
from host_changes import put
from influxdb2_fleet import NODE, V1, start, target
from outcomes import done
from package_sources import BOTH, FRESH, NEW, REPOSITORIES, TOOLS

from dbfleet_lab.packaging import variants
from dbfleet_lab.packaging.influxdb2_packages import OLD as V2

VERSIONLOCK = (
    "printf '[main]\\nenabled=1\\nlocklist=/etc/dnf/locks\\n' > /etc/dnf/plugins/versionlock.conf; touch /etc/dnf/locks"
)
UPDATE = {"dnf": "dnf -y upgrade", "zypper": "zypper -n update"}


def handed_back(run):
    """Require that the report has steps for the node's other owners, and return the record behind them."""
    assert [entry["nodes"] for entry in run.report["handback"]] == [[NODE]]
    return run.nodes[NODE]["handback"]


def test_a_conversion_and_its_rollback_are_held_and_handed_back(fleet):
    one = start(fleet, V1)
    assert one.run("--check", **target(V2), fleet_hold=True).plan["nodes"][0]["hold"] == "due"
    assert not one.sh(NODE, "apt-mark showhold")
    record = handed_back(done(one, **target(V2), fleet_hold=True))
    assert (record["package"], record["version"], record["replaces"]) == ("influxdb2", f"{V2}-1", "influxdb")
    assert ("/etc/influxdb/config.toml", "created") in [(file["path"], file["change"]) for file in record["files"]]
    assert "influxdb2" in one.sh(NODE, "apt-mark showhold; apt-mark unhold influxdb2 >/dev/null").split()
    assert done(one, "nothing", **target(V2), fleet_hold=True).plan["nodes"][0]["hold"] == "due"
    assert done(one, "nothing", **target(V2), fleet_hold=True).recap("changed") == {}
    record = handed_back(done(one, playbook="rollback", fleet_hosts=NODE, fleet_hold=True))
    assert (record["package"], record["version"], record["replaces"]) == ("influxdb", f"{V1}-1", "influxdb2")
    assert "influxdb" in one.sh(NODE, "apt-mark showhold").split()


@pytest.mark.parametrize("tool", ["dnf", "zypper"])
def test_an_rpm_hold_stops_updates_but_not_this_collection(fleet, tmp_path, tool):
    one = fleet("--image", "rhel8", "--with", TOOLS[tool], fleet_package=BOTH, fleet_hosts=NODE)
    put(one, NODE, variants.influxdb_rpm(NEW, tmp_path, "2"))
    one.sh(
        NODE,
        f"set -e; mkdir -p /etc/yum.repos.d /etc/zypp/repos.d; {REPOSITORIES[tool]}; createrepo_c -q /srv/lab; {FRESH[tool]}",
    )
    if tool == "dnf":
        one.sh(NODE, "printf '[main]\\nenabled=0\\n' > /etc/dnf/plugins/versionlock.conf")
        assert one.run(fleet_hold=True).is_stopped_by("hold-unsupported")
        one.sh(NODE, VERSIONLOCK)
    for options, version in (({"fleet_hold": True}, "1.4.3"), ({"playbook": "rollback"}, "1.3.9")):
        assert handed_back(done(one, **options))["held"]
        assert one.sh(NODE, f"{UPDATE[tool]} >/dev/null && rpm -q influxdb") == f"influxdb-{version}-1.x86_64"
