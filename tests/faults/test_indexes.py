# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Series files and indexes stay correct through an upgrade, restarts, package updates and a rollback.

With the vendor's 1.8.10 and 1.12.4 in DBFLEET_LAB_PACKAGES, the tests use those. Otherwise they derive both from the lab's package.
"""

from __future__ import annotations

import shlex
from collections.abc import Callable
from pathlib import Path

import pytest
from conftest import Fleet
from influxdb_fleet import NODE
from runs import Run, phrase
from series_indexes import COMPACT, DATA, FORKING, RESTART, START, TRUNCATE, package, post, query, write

from dbfleet_lab.packaging import vendor_packages


def counts(one: Fleet) -> list[int]:
    results = [query(one, f"SELECT count(v) FROM cpu WHERE env = '{env}'") for env in ("prod", "test")]
    return [result["series"][0]["values"][0][1] if "series" in result else 0 for result in results]


def drop_test_series(one: Fleet) -> None:
    """Drop with a normal index log size, and restart: with the tiny one, the statement sometimes hangs in 1.8."""
    resize = "sed -i '/^max-index-log-file-size/s/1./{}/' /etc/influxdb/influxdb.conf; "
    one.sh(NODE, resize.format("1m") + RESTART)
    query(one, "DROP SERIES WHERE env = 'test'")
    one.sh(NODE, resize.format("1k") + RESTART)


def prepare(one: Fleet) -> None:
    """Switch to tsi1, drop the newest 500 of 1000 series, and make one segment that compacts to exactly a page."""
    settings = r'index-version = "tsi1"\nmax-index-log-file-size = "1k"'
    one.sh(NODE, rf"sed -i '/^ *index-version/d; s/^\[data\]/&\n{settings}/' /etc/influxdb/influxdb.conf; {RESTART}")
    query(one, "CREATE DATABASE app; CREATE DATABASE page")
    post(one, "write?db=page", f"m,t={'x' * 4071} v=1 1")
    write(one, "prod", range(500))
    write(one, "test", range(500, 1000))
    drop_test_series(one)


def add_series(one: Fleet) -> None:
    write(one, "prod", range(1000, 1500))
    write(one, "test", range(1500, 1501))


def upgrade(one: Fleet, version: str, directory: Path) -> Run:
    run = one.run(fleet_target_version=version, fleet_package={"file": str(package(version, directory))})
    assert run.code == 0, run.text
    return run


def roll_back(one: Fleet, rebuilds: bool = True) -> Run:
    """Roll back, and check that tags select the right series and that old and new shards are all tsi1."""
    run = one.run(playbook="rollback", fleet_hosts="influxdb")
    assert run.code == 0, run.text
    assert bool(run.findings("index-rebuild")) == rebuilds
    assert counts(one) == [1000, 1]
    write(one, "prod", range(1), second=10**7)
    drop_test_series(one)
    assert counts(one) == [1001, 0]
    assert len(one.sh(NODE, f"ls -d {DATA}/app/autogen/*/index").split()) == 2
    assert one.sh(NODE, "grep -rl influxdb.dbfleet /etc; find /etc -name '*.dbfleet'") == ""
    return run


def compacted(one: Fleet) -> list[str]:
    return one.sh(NODE, f"find {DATA} -name 0000 -size -4096k -printf '%s\\n'").split()


@pytest.mark.parametrize("image", ["debian12", "oldhost"])
def test_no_start_compacts_the_series_files(fleet: Callable[..., Fleet], tmp_path: Path, image: str) -> None:
    one = fleet("--version", "1.8.10", "--data", "none", "--image", image)
    prepare(one)
    upgrade(one, "1.12.4", tmp_path)
    one.sh(NODE, RESTART)
    update = "dpkg --force-confold -i /var/lib/dbfleet/stage/influxdb_1.12.4*.deb"
    one.sh(NODE, f"{update} && {{ systemctl daemon-reload; {RESTART}; }}")
    assert compacted(one) == []
    add_series(one)
    assert counts(one) == [1000, 1]
    roll_back(one, rebuilds=False)


def test_rollback_replaces_compacted_series_files(fleet: Callable[..., Fleet], tmp_path: Path) -> None:
    one = fleet("--version", "1.8.10", "--data", "none")
    prepare(one)
    upgrade(one, "1.12.4", tmp_path)
    one.sh(NODE, f"service influxdb stop; su -s /bin/sh -c '{COMPACT}' influxdb")
    assert "4096" in compacted(one)
    if "1.12.4" not in vendor_packages.versions(
        "influxdb"
    ):  # the lab's server crashes on that segment under any version
        one.sh(NODE, f"find {DATA}/page -name 0000 -size 4096c -exec truncate -s +1 {{}} +")
    one.sh(NODE, RESTART)
    add_series(one)
    print("points by tag after the compaction:", counts(one))
    roll_back(one)
    assert compacted(one) == []


def test_a_crash_at_startup_is_named_and_recover_repairs_it(fleet: Callable[..., Fleet], tmp_path: Path) -> None:
    one = fleet("--version", "1.8.10", "--data", "none")
    prepare(one)
    upgrade(one, "1.12.4", tmp_path)
    add_series(one)
    drop_in = "/etc/systemd/system/influxdb.service.d/crash.conf"
    files = {
        "/usr/local/bin/truncate-series": TRUNCATE,
        drop_in: "[Service]\nExecStartPre=/usr/local/bin/truncate-series\n",
    }
    if "1.8.10" not in vendor_packages.versions("influxdb"):
        files["/usr/local/bin/start.sh"] = f"#!/bin/bash\n{START}"
        files[drop_in] += f"ExecStart=\nExecStart={FORKING.replace('/usr/lib/influxdb/scripts', '/usr/local/bin')}\n"
    for path, text in files.items():
        one.sh(NODE, f"printf %s {shlex.quote(text)} >{path}; chmod 755 {path}")
    failed = one.run(playbook="rollback", fleet_hosts="influxdb", fleet_accept=["restart-differs"])
    reason = failed.nodes[NODE]["reason"]
    assert failed.code != 0 and phrase("exited during startup") in reason and "SIGBUS" in reason, failed.text
    one.sh(NODE, f"rm {drop_in}")
    # The real 1.12.4 opens those files, so it serves again. The lab's server crashes under any version.
    is_serving = "1.12.4" in vendor_packages.versions("influxdb")
    assert (phrase("assume that it is down") in str(failed.report["next"])) is not is_serving, failed.text
    recovered = one.run(playbook="rollback" if is_serving else "recover", fleet_hosts="influxdb")
    assert recovered.code == 0, recovered.text
    assert (one.version(NODE), counts(one)) == ("1.8.10", [1000, 1])
