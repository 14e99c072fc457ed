# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An upgrade and its rollback do no more harm than a restart by hand. The two other servers run on loopback."""

from __future__ import annotations

import json
import os
import signal
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from random import Random
from typing import Any

import engines
import pytest
from conftest import succeed
from influxdb2_fleet import NODE, Fleet2, needs_real_servers, verified
from runs import Run
from triggers import is_in, step
from vendor_versions import package_of

from dbfleet_lab.influx_twins.trio import Trio, seeds
from dbfleet_lab.influx_twins.twin import Twin
from dbfleet_lab.influx_twins.work import FINAL_AFTER
from dbfleet_lab.loopback.influx_server import InfluxServer
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.loopback.influxd2 import Influxd2

pytestmark = needs_real_servers

VERSIONS = {"v1": ("influxdb", "1.8.10", "1.12.4"), "v2": ("influxdb2", "2.7.12", "2.9.1")}
SWAPS = (
    step("influxdb.swap"),
    step("influxdb.restore"),
    step("influxdb2.swap"),
    step("influxdb2.restore"),
)


def loopback_servers(product: str, version: str, folder: Path) -> list[InfluxServer]:
    succeed(["dpkg-deb", "--extract", package_of(product, version), str(folder / "package")])
    kind = Influxd if product == "influxdb" else Influxd2
    return [kind(folder / name, binary=folder / "package/usr/bin/influxd") for name in ("undisturbed", "restarted")]


def accompany(run: Run, one: Fleet2, trio: Trio, restarted: InfluxServer, version: str, lateness: int) -> None:
    """Restart the second server along with ours, and hold the playbook back while clients resend and edit."""

    def serves() -> bool:
        with closing(one.client()) as client:
            return client.wait(0).lstrip("v") == version

    # Its outage encloses ours. Otherwise a run between the two stops would count against the collection.
    run.wait_until("the swap", lambda: is_in(one.latest, *SWAPS))
    trio.since = max(trio.since, time.time() - FINAL_AFTER)
    restarted.stop()
    run.wait_until("the stop", lambda: trio.ours.backs_off or serves())
    stopped = time.time()
    run.wait_until("the start", serves)
    up = time.time()
    restarted.start()
    run.wait_until("the end of the swap", lambda: not is_in(one.latest, *SWAPS))
    os.kill(run.process.pid, signal.SIGSTOP)
    try:
        trio.resend()
        trio.edit(stopped, up)
        trio.await_results(up + lateness)
    finally:
        os.kill(run.process.pid, signal.SIGCONT)


@pytest.mark.parametrize("seed", seeds())
@pytest.mark.parametrize("runtime", ["package", pytest.param("container", marks=engines.needs_engines)])
@pytest.mark.parametrize("major", VERSIONS)
def test_up_and_back(fleet: Callable[..., Any], tmp_path: Path, major: str, runtime: str, seed: int) -> None:
    product, old, new = VERSIONS[major]
    random = Random(f"{runtime} {seed}")
    if runtime == "container":
        one, variables = engines.influxdb(fleet, old, new, engines.compose), {}
    else:
        options = ["--auth"] if major == "v1" else ["--product", product]
        one = fleet(*options, "--version", old, kind=Fleet2)
        variables = {"fleet_target_version": new, "fleet_package": {"file": package_of(product, new)}}
    one.variables["influxdb_catch_up_delay"] = 15
    changes = ((new, variables), (old, {"playbook": "rollback", "fleet_hosts": "influxdb"}))

    undisturbed, restarted = loopback_servers(product, old, tmp_path)
    with undisturbed, restarted:
        trio = Trio(Twin(undisturbed.client, lead=60), Twin(restarted.client, lead=2), Twin(one.client, lead=5))
        with trio.running(random):
            for (version, arguments), lateness in zip(changes, random.sample((0, 30), 2), strict=True):
                run = one.start(**arguments)
                try:
                    accompany(run, one, trio, restarted, version, lateness)
                finally:
                    run.wait()
                report = verified(run).nodes[NODE]["scheduled_work"]
                print(json.dumps(report, indent=1))
                faults = trio.faults(report, time.time())
                faults += [f"a client read {answer}" for answer in trio.ours.answers - trio.undisturbed.answers]
                assert not faults, "\n".join(faults)
    assert trio.undisturbed.answers == {(2.5,)}
