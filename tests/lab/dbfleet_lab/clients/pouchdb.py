# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs applications with real PouchDB from npm. The machine needs node and npm."""

from __future__ import annotations

import json
import shutil
import subprocess
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from dbfleet_lab.cache import LAB_DIR, Cache, digest, staged
from dbfleet_lab.shell import run

SOURCES = LAB_DIR / "pouchdb"

Command = Callable[[str], dict[str, Any]]
"""Sends "write", "rest" or "restart", and returns by client: written, stored, refusals, and why its sync has ended."""


def _install() -> Path:
    cache = Cache.of_user()
    directory = cache.part("programs") / f"pouchdb-{digest([SOURCES])}"
    with cache.lock("pouchdb"):
        if not directory.exists():
            with staged(directory) as target:
                shutil.copytree(SOURCES, target, dirs_exist_ok=True)
                run(["npm", "ci", "--prefix", str(target), "--ignore-scripts", "--no-audit", "--no-fund"])
    return directory


@contextmanager
def syncing(clients: Sequence[Mapping[str, Any]]) -> Iterator[Command]:
    """Run live syncs that retry. A client has a name, a password, a database's url, and an interval in ms."""
    argv = ["node", str(_install() / "clients.js"), json.dumps(clients)]
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:

        def send(command: str) -> dict[str, Any]:
            assert process.stdout
            print(command, file=process.stdin, flush=True)
            return dict(json.loads(process.stdout.readline()))

        yield send
