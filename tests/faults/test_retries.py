# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The retry of a canceled job continues its rollout: it soaks the canary, watches it, and can be undone."""

import couchdb_fleet as couchdb
import pytest
from conftest import packages
from swaps import kill_run_in_swap
from triggers import SOAK, kill_at, step

OLD, NEW = "1.8.10", "1.12.4"
CANCELS = {
    "swap": lambda two, run: kill_run_in_swap(two, run, step("influxdb.swap", "influx1")),
    "verification": lambda _two, run: kill_at(run, step("influxdb.verify")),
    "soak": lambda _two, run: kill_at(run, *SOAK),
}


def start(fleet):
    """Return two servers, with the vendor's packages if the lab has them."""
    if package := min(packages().glob(f"influxdb_{NEW}*.deb"), default=None):
        target = {"fleet_target_version": NEW, "fleet_package": str(package)}
        return fleet("--nodes", "2", "--version", OLD, "--data", "none", **target)
    return fleet("--nodes", "2")


@pytest.mark.parametrize(
    ("moment", "has_plan", "harm"),
    [
        ("swap", True, "systemctl kill --signal KILL influxdb"),
        ("verification", False, "systemctl kill --signal KILL influxdb"),
        ("soak", True, "systemctl stop influxdb"),
    ],
)
def test_a_retry_soaks_watches_and_undoes_the_canary(fleet, moment, has_plan, harm):
    two = start(fleet)
    old = two.version("influx1")
    first = two.start(fleet_soak_time=600)
    CANCELS[moment](two, first)

    retry = two.start(fleet_soak_time=15, fleet_plan=str(first.reports / "plan.json") if has_plan else "")
    retry.wait_until("the soak begins", lambda: "Pausing for" in retry.console)
    two.sh("influx1", harm)
    assert retry.wait().statuses() == {"influx1": "relapsed", "influx2": "held"}, retry.text
    assert not retry.findings("server-interrupted")

    two.sh("influx1", "systemctl start influxdb")
    owner = first if moment == "soak" else retry
    undo = two.run(playbook="rollback", fleet_rollback_run=owner.report["run"]["id"])
    assert (undo.statuses(), two.version("influx1")) == ({"influx1": "done"}, old), undo.text


def test_a_couchdb_canary_of_an_earlier_run_stays_healthy(fleet):
    options = ("--product", "couchdb", "--nodes", "2", "--cluster", "a,b", "--balancers", "0", "--data", "none")
    two = fleet(*options, kind=couchdb.Cluster)
    assert two.run(fleet_pause_after=1).report["outcome"] == "paused"
    two.sh("db1", "systemctl restart couchdb; until curl -s localhost:5984; do sleep 0.2; done")
    run = two.run()
    assert (run.code, run.statuses()) == (0, {"db1": "nothing", "db2": "done"}), run.text
