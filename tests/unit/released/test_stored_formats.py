# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Files that released code wrote still work. tests/integration/test_released.py covers InfluxDB 1.x fingerprints and snapshots."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import run_state
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import planning, reporting
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._operations import (
    test_influxdb_legacy_fingerprint as legacy,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._swap import test_forward as swaps

RELEASED = Path(__file__).parents[2] / "fixtures" / "released"
# The recorded digest of the backup includes its owner, root.
AS_ROOT = pytest.mark.skipif(os.getuid() != 0, reason="needs root")
pytestmark = pytest.mark.parametrize(
    "release", sorted(file.parent for file in RELEASED.glob("*/interface.txt")), ids=lambda path: path.name
)


def test_a_saved_plan_admits_the_same_fleet_only(release, tmp_path):
    inputs = {**json.loads((RELEASED / "fleet.json").read_text()), "saved": str(release / "plan.json")}
    inputs.update(dest=str(tmp_path / "plan.json"), check_mode=False)
    assert planning.plan_run(**inputs)["verdict"] == "go"
    inputs["nodes"][0]["package"]["sha256"] = "b" * 64
    assert planning.plan_run(**inputs)["verdict"] == "refused"


@pytest.mark.parametrize("name", ["green", "mixed", "rollback"])
def test_a_report_renders(release, name, tmp_path):
    source = release / f"report-{name}.json"
    stored = json.loads(source.read_text())
    shutil.copyfile(source, tmp_path / "report.json")
    result = reporting.render_again(str(tmp_path), check_mode=False)
    assert result["ok"] == stored["ok"]
    for file in ("report.html", "report.md", "junit.xml"):
        assert stored["nodes"][0]["name"] in (tmp_path / file).read_text()


def test_a_legacy_fingerprint_is_a_usable_baseline(release, tmp_path):
    baseline = json.loads((release / "fingerprint-legacy.json").read_text())
    server = legacy.Running(tmp_path, "0.7.3")
    try:
        assert server.compare(baseline)["differences"]
        legacy.fill(server)
        assert server.compare(baseline)["differences"] == []
    finally:
        server.stop()


def unpack_node(archive, directory, monkeypatch):
    """Return the recorded fake node, with the paths and owners in its state adapted to this test."""
    host = swaps.watched(swaps.Host(str(directory)), monkeypatch)
    subprocess.run(["tar", "--no-same-owner", "-xpf", archive, "-C", directory], check=True)
    recorded = json.loads(host.get("host.json"))
    origin = recorded.pop("folder")
    vars(host).update(recorded)
    for file in directory.glob("state/**/*.json"):
        text = file.read_text().replace(origin, str(directory))
        for key, value in (("uid", os.getuid()), ("gid", os.getgid())):
            text = re.sub(rf'"{key}": \d+', f'"{key}": {value}', text)
        file.write_text(text)
    for copy in list(directory.glob(f"state/**{origin}")):
        os.renames(copy, str(copy).replace(origin, str(directory)))
    return host


@pytest.mark.parametrize("name", ["finished", "interrupted"])
def test_the_state_directory_is_read(release, name, tmp_path, monkeypatch):
    state = run_state.state(unpack_node(release / f"node-{name}.tar.gz", tmp_path, monkeypatch).path("state"))
    assert (state["lock"]["run_id"], state["lock"]["target"]) == ("released", swaps.NEW)
    assert state["journal"]["last"]["phase"] == "upgrade"
    assert state["backups"] == [state["swap"]["id"]] == ["influxdb-1.3.9-1.4.3"]
    assert bool(state["swap"]["finished"]) == (name == "finished")


@pytest.mark.parametrize(
    ("name", "state", "version", "config"),
    [
        pytest.param("finished", "restored", swaps.OLD, "old", marks=AS_ROOT),
        ("interrupted", "restored", swaps.OLD, "old"),
        ("interrupted", "swapped", swaps.NEW, "new"),
    ],
)
def test_a_swap_is_resumed_or_rolled_back(release, name, state, version, config, tmp_path, monkeypatch):
    host = unpack_node(release / f"node-{name}.tar.gz", tmp_path, monkeypatch)
    result = swaps.swap(host, state=state)
    assert (result["outcome"], host.running, host.get("etc/influxdb.conf")) == (state, version, config), result
