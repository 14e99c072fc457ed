# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records the responses of InfluxDB before 0.9 across successive upgrades."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from pathlib import Path

from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.legacy import session
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.recording import Relay, Serving, path_of
from dbfleet_lab.loopback.processes import HOST, change, ports, running
from dbfleet_lab.provisioning.influxdb import disable_reporting
from dbfleet_lab.shell import LabError, wait_until


def record(programs: Mapping[str, Path], folder: Path) -> None:
    """Record 0.7.3 with the session's data, then each later version on the same data directory."""
    if missing := ", ".join(set(session.SESSIONS) - set(programs)):
        raise LabError(f"InfluxDB before 0.9 is recorded as a chain of upgrades; add the package of {missing}")
    found = ports(3)
    packaged = next(programs["0.7.3"].rglob("versions/*/config.toml")).read_text(encoding="utf-8")
    configuration = folder / "config.toml"
    configuration.write_text(_configuration(packaged, folder, found), encoding="utf-8")

    def post(path: str, content: object) -> None:
        change(found[0], "POST", path, session.ADMIN, json.dumps(content))

    def migrated() -> None:
        shards = list((folder / "data/db/shard_db").iterdir())
        wait_until("all shards are migrated", lambda: all((shard / "MIGRATED").exists() for shard in shards))

    before = None
    for release, ask in session.SESSIONS.items():
        [program] = programs[release].rglob("versions/*/influxdb")
        with running([str(program), f"-config={configuration}"], HOST, found[0], folder / "log"):
            if not before:
                session.fill(post)
            relay = Relay(HOST, found[0], session.normal)
            with Serving(relay) as serving:
                told = ask(serving.params(username=session.ADMIN[0], password=session.ADMIN[1]), before, migrated)
            before = before or told["fingerprint"]["fingerprint"]
        relay.recording.write(path_of("influxdb_legacy", release))


def _configuration(packaged: str, folder: Path, found: list[int]) -> str:
    """Adapt the packaged 0.7.3 configuration to loopback and a directory."""
    text = disable_reporting(packaged).replace("/opt/influxdb/shared", str(folder)).replace("0.0.0.0", HOST)
    for former, port in zip((8086, 8090, 8099), found, strict=True):
        text = re.sub(rf"(?m)^(\w*port *= *){former}", rf"\g<1>{port}", text)
    return f'hostname = "{HOST}"\n' + re.sub(r"(?m)^port *= *8083.*", "", text)
