# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A trial beside a loopback server."""

from __future__ import annotations

import base64
import os
import pwd
import subprocess
import time
from pathlib import Path

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import read_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import clone, control, worker
from dbfleet_lab.datasets.influxdb_fixture import ADMIN

USER = "nobody" if os.getuid() == 0 else pwd.getpwuid(os.getuid()).pw_name


def until(condition):
    deadline = time.monotonic() + 120
    while not (found := condition()):
        assert time.monotonic() < deadline
        time.sleep(0.02)
    return found


def close_segment(server, moment=1):
    """Fill the current WAL segment of db until the server begins another, and return the full one."""
    segment = max(server.wal_dir.glob("db/*/*/*.wal"))
    while segment == max(segment.parent.glob("*.wal")):
        blobs = [base64.b64encode(os.urandom(45000)).decode() for _blob in range(20)]
        server.write("db", [f'blob,n={blob[:8].encode().hex()} s="{blob}" {moment}' for blob in blobs])
    return segment


def lose_wal_in_new_version(monkeypatch):
    """Let the new version see only the TSM files of its clones."""

    def empty_wal(_source, target, *_rest):
        for segment in Path(target["wal"]).glob("*/*/*/*.wal"):
            segment.write_bytes(b"")

    monkeypatch.setattr(clone, "downgrade", empty_wal)


class Trial:
    def __init__(self, server, directory):
        self.server, self.directory = server, directory
        self.params = {name: spec.get("default") for name, spec in control.ARGUMENTS.items()}
        self.params |= {name: str(getattr(server, name)) for name in ("meta_dir", "data_dir", "wal_dir", "url")}
        self.params |= {"program": str(server.binary), "config": str(server.config_file), "process": server.process.pid}
        self.params |= {"state_dir": str(directory), "run_id": "test", "user": USER, "interval": 0}
        self.params |= {"service": "dbfleet-test", "username": ADMIN[0], "password": ADMIN[1]}
        self.path = directory / "trial"

    def call(self, check_mode=False, **options):
        return control.trial(self.params | options, check_mode)

    def run(self, **options):
        subprocess.run(["chown", "-R", USER, self.server.directory], check=False)
        return self.call(**options)

    def hold(self, monkeypatch, **options):
        """Start a trial that stays in its verification, and return the server's process ID."""
        monkeypatch.setattr(worker.Worker, "_verify", lambda *_: time.sleep(300))
        assert "resume" in self.run(interval=0.01, **options)
        until(lambda: {"url", "problem"} & set(read_json(str(self.path / "status.json"))))
        return read_json(str(self.path / "status.json"))["pid"]
