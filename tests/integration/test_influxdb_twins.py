# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The backfill against an undisturbed server and one that is only restarted. SEEDS=2-5 chooses other work."""

import json
import time
from contextlib import ExitStack
from random import Random

import pytest
from catch_up_options import options
from change import Change, Change2
from real_binaries import needs_flux

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.catch_up import catch_up
from dbfleet_lab.influx_twins.trio import RANGES, Trio, seeds
from dbfleet_lab.influx_twins.twin import Twin
from dbfleet_lab.loopback.influxd2 import Influxd2
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD
from dbfleet_lab.shell import wait_until

pytestmark = pytest.mark.parametrize("seed", seeds())

FAR_AHEAD = 600
"""With this lead, a busy machine cannot make a writer late."""


def play(servers, seed, tmp_path, *version):
    random = Random(seed)
    undisturbed, restarted, ours = servers
    trio = Trio(Twin(undisturbed.client, FAR_AHEAD), Twin(restarted.client, 1), Twin(ours.client, 1))
    with trio.running(random, aging_seconds=24):
        restarted.stop()
        stopped = time.time()
        ours.stop()
        change = (Change2 if version else Change)(ours, tmp_path / "backup/change")
        _changes, snapshots = change.hooks()
        snapshots.take()
        trio.await_results(time.time() + random.choice((2, 4)), trio.undisturbed)
        ours.start(*version)
        up = time.time()
        restarted.start()
        (tmp_path / "swap.json").write_text(json.dumps({"outages": [{"stopped": stopped, "up": up}]}))

        trio.edit(stopped, up)
        trio.ours.lead = trio.restarted.lead = FAR_AHEAD
        trio.resend()
        wait_until("the writer's lead", lambda: trio.ours.written_until > up + FAR_AHEAD)
        if seed % 2:
            ours.flush()  # this removes the deletes from the WAL
        trio.expire()
        until = time.time()
        trio.await_results(until + (20, 0, 10)[seed % 3] - 2)  # how late the backfill starts

        untouched = trio.ours.values()
        report = catch_up(options(ours, tmp_path), False)
        print(json.dumps(report, indent=1))
        faults = trio.faults(report, until, untouched)
        assert not faults, "\n".join(faults)
        assert any('"ordinary"' in sentence for sentence in report["made_up"])
        if not version:
            require_complete_range(trio, report, until)


def require_complete_range(trio, report, until):
    """Recompute a query that is never backfilled over its listed range, as the manual says."""
    [sentence] = [sentence for sentence in report["missed"] if '"rate"' in sentence]
    for start, end in RANGES.findall(sentence):
        where = f"time >= '{start}' AND time < '{end}'"
        trio.ours.query(f"SELECT derivative(sum(v)) AS v INTO out..rate FROM steady WHERE {where} GROUP BY time(2s), *")
    right = {
        point: value for point, value in trio.undisturbed.values("rate").items() if trio.since < point.time < until
    }
    assert right.items() <= trio.ours.values("rate").items()


def test_continuous_queries(start_server, seed, tmp_path):
    config = {"retention": {"check-interval": "1s"}, "continuous_queries": {"run-interval": "100ms"}}
    play([start_server(config) for _twin in range(3)], seed, tmp_path)


@needs_flux
@pytest.mark.extra
@pytest.mark.parametrize("version", [OLD, NEW])
def test_tasks(seed, tmp_path, version):
    config = {"storage-retention-check-interval": "1s"}
    with ExitStack() as stack:
        play([stack.enter_context(Influxd2(tmp_path / name, OLD, config)) for name in "abc"], seed, tmp_path, version)
