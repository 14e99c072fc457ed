# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write to each node, and scan all processes for a leaked password, while a flag file exists.

Arguments: the flag file, the result file, and the nodes as NAME=ADDRESS. The password is read from standard input.
The nodes are containers on this machine, so their processes are visible here.
"""

from __future__ import annotations

import json
import sys
import time
from contextlib import ExitStack
from pathlib import Path

from holdings import writer

PAUSE = 0.25


def told(password: bytes) -> set[str]:
    """Return the names of the processes that expose a password, each with the location: arguments or environment."""
    return {
        f"{place.name} of {process.name}: {read(process / 'comm').decode().strip()}"
        for process in Path("/proc").glob("[0-9]*")
        for place in (process / "cmdline", process / "environ")
        if password in read(place)
    }


def read(file: Path) -> bytes:
    """Read a file of a process, which may belong to another user or have exited."""
    try:
        return file.read_bytes()
    except OSError:
        return b""


def main(going_on: str, notes: str, *nodes: str) -> None:
    """Write and scan until the flag file is removed. It is deleted with the scenario, so no client outlives that."""
    password, looks, seen = sys.stdin.readline().strip().encode(), 0, set[str]()
    with ExitStack() as stack:
        clients = {name: stack.enter_context(writer(address, name)) for name, address in (n.split("=") for n in nodes)}
        while Path(going_on).exists():
            looks, seen = looks + 1, seen | told(password)
            time.sleep(PAUSE)
    written = {name: [client.acknowledged, client.refused] for name, client in clients.items()}
    Path(notes).write_text(json.dumps({"looks": looks, "told": sorted(seen), "written": written}), encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
