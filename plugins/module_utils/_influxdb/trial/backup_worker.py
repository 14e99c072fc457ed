# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The trial of a full backup: its version must serve what its files hold.

The files are copied out as a restore copies them, and none is shared with the backup. The live server has moved on, so it
is checked only to explain a difference: what it does not serve either, or has damaged, is no fault of the backup.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import signal
import time

from ... import _annotations as t  # noqa: F401
from ..._backup import manifest
from ..._backup.extract import extract
from ..._backup.meter import Meter
from ..._host.paths import os_path
from ..._host.store import read_json, write_json
from ..._runtime.layout import is_below
from ..._text import byte_size
from ..formats import integrity
from ..snapshot import snapshot
from ..verify import rounds, start
from ..verify.verify import Verification
from . import clone
from .server import Server, Server2
from .server_factory import Prepared
from .worker import Worker

STALL_SECONDS = 600
KNOWN_PROBLEMS = ("damaged", "unserved", "unserved_names", "unlisted")
"""The parts of the live server's baseline that hold for the backup. The others vouch for the live files."""


class BackupWorker(Worker):
    """Runs the trial of the pending backup that the option backup names."""

    def _run_checks(self, binary):
        # type: (str) -> None
        storage = self._workspace.storage
        server_class = Server2 if self._is_v2 else Server
        server = server_class(binary, self._params, os.path.join(storage, "server"), self._memory_limit)
        self._extract(server.dirs)
        if self._is_v2:
            clone.clone_bolt(server.dirs["bolt"], server.dirs["bolt"], self._params)
        self._snapshot(Prepared(server, server.dirs, converted=None), checks_files=False)
        started = self._start(server)
        start.capture(snapshot.finished(storage)[-1], time.time())
        self._report(**started)

        with self._using(server, started["url"]) as params:
            self._report_version(params)
            comparison = self._complete("verification", Verification(params))["comparison"]
            # The backup cannot have a file that was deleted under the live server, and shows no sign of that.
            has_lost_files = rounds.persistent(lambda: integrity.removed_while_open(self._dirs))
            is_in_doubt = comparison["differences"] or server.watch.unopened or has_lost_files
            if is_in_doubt and self._params["verify_files"]:
                self._note_known_problems()
                comparison = self._complete("verification", Verification(params))["comparison"]
        self._check_opened(server, is_retry=True)
        self._status.update(served={}, comparison=comparison)
        self._report_outcome([], [])

    def _extract(self, dirs):
        # type: (dict[str, str]) -> None
        """Copy the backup's data into a server's directories, without the replication queues."""
        backup = os_path(self._params["backup"])
        # Only a fatal signal ends a read from a mount that hangs, so the problem is reported in advance.
        problem = "The backup could not be read from {0}.".format(self._params["backup"])
        self._report(phase="copying the backup", problem=problem)
        signal.signal(signal.SIGALRM, signal.SIG_DFL)
        signal.alarm(STALL_SECONDS)
        described = manifest.read(backup, manifest.PENDING)
        manifest.require_entries(backup, described)
        meter = Meter(self._params["bandwidth"], self._note_progress)
        meter.begin("copying", described["bytes"])
        for part, dest in dirs.items():
            _extract_part(backup, described["data"], part, dest, meter)
        signal.alarm(0)
        self._report(phase="snapshot", problem="")

    def _note_progress(self, progress):
        # type: (dict[str, t.Any]) -> None
        signal.alarm(STALL_SECONDS)
        self._report(phase="copying the backup, {0}".format(byte_size(progress["bytes_done"])))

    def _note_known_problems(self):
        # type: () -> None
        self._check_live_files(trial_follows=False)
        path = os.path.join(self._workspace.storage, snapshot.CHECKED)
        baseline = read_json(path)
        write_json(path, {name: baseline[name] for name in KNOWN_PROBLEMS})


def _extract_part(backup, paths, part, dest, meter):
    # type: (str, dict[str, str], str, str, Meter) -> None
    """Copy a part without the other parts that are inside it."""
    top = paths[part]
    inner = [path for path in paths.values() if path != top and is_below(path, top)]
    extract(backup, top, dest, meter, omit=lambda entry: any(is_below(entry, path) for path in inner))
