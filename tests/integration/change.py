# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restart of a loopback server with the snapshot steps that a swap performs around it."""

from __future__ import annotations

import json
import multiprocessing
import os
import signal
from contextlib import contextmanager
from functools import partial
from unittest import mock

from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import Probe
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import integrity
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage import delete_log
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.swap import swap_snapshots
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import job, start
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.check import Check
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.verify import Verification
from dbfleet_lab.shell import wait_until


class RefusedPolls:
    """Counts how often the capture's process has found the server's port closed."""

    def __init__(self):
        self._count = multiprocessing.RawValue("i")

    def counting(self):
        """Count the polls of a capture that is forked within the block."""
        accepts_connections = start._accepts_connections

        def poll(address):
            is_open = accepts_connections(address)
            if not is_open:
                self._count.value += 1
            return is_open

        return mock.patch.object(start, "_accepts_connections", poll)

    def await_another(self):
        """Wait until the capture knows that no client has made the changes so far."""
        needed = self._count.value + 2  # the first may have read the files already
        wait_until("the capture finds the port closed", lambda: self._count.value >= needed)


class Change:
    def __init__(self, server, backup_dir):
        self.server, self.backup_dir, self.notes = server, backup_dir, []
        self.dirs = {name: str(getattr(server, name)) for name in ("meta_dir", "data_dir", "wal_dir")}
        backup_dir.mkdir(parents=True, exist_ok=True)

    def params(self, **options):
        user, password = self.server.credentials or (None, None)
        defaults = {name: spec.get("default") for name, spec in job.ARGUMENTS.items()}
        own = {"url": self.server.url, "username": user, "password": password, "backup_dir": str(self.backup_dir)}
        return {**defaults, **self.dirs, **own, "interval": 0, **options}

    def check(self, **options):
        result = Check(self.params(**options)).run()
        (self.backup_dir / "checked.json").write_text(json.dumps(result["baseline"]))
        return result

    def swap_options(self, rollback=False, restore=False):
        return {"snapshot": {**self.dirs, "restore": restore}, "state": "restored" if rollback else "swapped"}

    def hooks(self, rollback=False, restore=False):
        options = self.swap_options(rollback, restore)
        return swap_snapshots.from_options(options, str(self.backup_dir), Probe(f"{self.server.url}/ping"))

    def restart(self, damage=None, at_stop=None, rollback=False, restore=False):
        """damage runs between the snapshot and the start, at_stop between the stop and the snapshot."""
        self._swap_until_start(damage, at_stop, rollback, restore)
        self.server.start()

    def _swap_until_start(self, damage, at_stop=None, rollback=False, restore=False):
        changes, snapshots = self.hooks(rollback, restore)
        if rollback:
            for change in changes:
                change.refuse_undo()
            snapshots.begin_rollback(self.notes.append)
        snapshots.prepare()
        self.server.stop()
        undone = changes if rollback else []
        restores = [partial(change.undo, self.notes.append) for change in undone if not change.edits_in_place]
        edits = [partial(change.undo, self.notes.append) for change in undone if change.edits_in_place]
        polls = RefusedPolls()
        with polls.counting():
            for step in (*restores, at_stop, snapshots.take, *edits):
                if step:
                    step()
        if damage:
            damage()
            polls.await_another()  # a server this small can start between two polls

    def await_capture(self):
        latest = max(self.backup_dir.glob("snapshots/*"))
        wait_until("the start is captured", (latest / "activity/opened.json").exists)

    @contextmanager
    def late_capture(self, damage=None):
        """Restart, and let the capture notice the start only after the block."""
        self._swap_until_start(damage)
        lock = self.backup_dir / "snapshots/1/activity/lock"
        wait_until("the capture waits", lambda: lock.exists() and lock.read_text())
        pid = json.loads(lock.read_text())["pid"]
        os.kill(pid, signal.SIGSTOP)
        try:
            self.server.start()
            yield
        finally:
            os.kill(pid, signal.SIGCONT)

    def verify(self, **options):
        return Verification(self.params(**options)).run()["comparison"]

    def conclude(self, record=None):
        """Save a verdict, as the playbook does."""
        (self.backup_dir / "proved.json").write_text(json.dumps(record or {}))
        for log in self.backup_dir.glob(f"snapshots/*/activity/{delete_log.NAME}"):
            log.unlink()  # as the backfill does, which ends the process that writes it


class Change2(Change):
    def __init__(self, server, backup_dir):
        self.server, self.backup_dir, self.notes = server, backup_dir, []
        files = {"bolt_path": server.bolt_file, "sqlite_path": server.sqlite_file}
        self.dirs = {
            name: str(path) for name, path in {**files, "data_dir": server.data_dir, "wal_dir": server.wal_dir}.items()
        }
        backup_dir.mkdir(parents=True, exist_ok=True)

    def params(self, **options):
        integrity._OPEN.clear()  # each run of a module is a process of its own
        defaults = {name: spec.get("default") for name, spec in job.ARGUMENTS.items()}
        own = {"url": self.server.url, "token": self.server.token, "backup_dir": str(self.backup_dir)}
        return {**defaults, **self.dirs, **own, "interval": 0, **options}

    def swap_options(self, rollback=False, restore=False):
        return {**super().swap_options(rollback, restore), "token": self.server.token}
