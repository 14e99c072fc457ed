# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Client of a cloudant_sync helper process, which starts before timing begins."""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import time
from pathlib import Path
from typing import Any

import common
import user
from common import ToolError

PROGRAMS = Path(__file__).resolve().parents[1]
LAB = common.REPOSITORY / "tests" / "lab"
PATIENCE = 120.0
PAUSE = 0.1


def command(installation: user.Installation, program: str, *arguments: str) -> list[str]:
    """Return the command line of a program that needs the installed collection."""
    return [str(installation.tools / "python"), "-B", str(PROGRAMS / program), *arguments]


def environment(installation: user.Installation) -> dict[str, str]:
    """Return the environment in which such a program finds the collection and the lab."""
    return {**os.environ, "PYTHONPATH": f"{installation.folder}{os.pathsep}{LAB}"}


class Gate:
    """Runs the helper process for the duration of the block."""

    def __init__(self, installation: user.Installation) -> None:
        self._installation = installation

    def __enter__(self) -> Gate:
        self._process = subprocess.Popen(
            command(self._installation, "gate.py"),
            env=environment(self._installation),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )
        return self

    def __exit__(self, *_: object) -> None:
        self._process.communicate(timeout=PATIENCE)

    def wait(self, **question: Any) -> None:
        """Wait until all replicas are in sync. Retry while nodes are not yet connected."""
        end = time.monotonic() + PATIENCE
        while not (answer := self._ask(question))["in_sync"]:
            if time.monotonic() > end:
                raise ToolError(f"not in sync after {PATIENCE:.0f} s: {answer}")
            time.sleep(PAUSE)

    def _ask(self, question: dict[str, Any]) -> dict[str, Any]:
        assert self._process.stdin is not None and self._process.stdout is not None
        with contextlib.suppress(BrokenPipeError):
            print(json.dumps(question), file=self._process.stdin, flush=True)
        line = self._process.stdout.readline()
        if not line:
            raise ToolError("gate.py exited; see its output above")
        return dict(json.loads(line))
