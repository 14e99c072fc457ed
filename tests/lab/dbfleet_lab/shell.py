# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs commands without a shell. Errors include the command and its output."""

from __future__ import annotations

import http.client
import os
import shlex
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence

PATIENCE = 900.0
"""Timeout in seconds, long enough to catch only hangs."""


class LabError(Exception):
    """A lab operation failed. The message says why and what to do."""


class CommandFailed(LabError):
    """A command exited with a non-zero code."""

    def __init__(self, argv: Sequence[str], returncode: int, output: str) -> None:
        tail = "\n".join(output.strip().splitlines()[-15:])
        super().__init__(f"exit code {returncode} from: {shlex.join(argv)}\n{tail}")
        self.output = output


def run(
    argv: Sequence[str],
    *,
    stdin: str | None = None,
    check: bool = True,
    env: Mapping[str, str] | None = None,
    cwd: str | None = None,
    timeout: float | None = PATIENCE,
) -> subprocess.CompletedProcess[str]:
    """Run a command and return its output. `env` extends the current environment."""
    try:
        done = subprocess.run(
            list(argv),
            input=stdin if stdin is not None else "",
            capture_output=True,
            text=True,
            errors="replace",
            check=False,
            env={**os.environ, **(env or {})},
            cwd=cwd,
            timeout=timeout,
        )
    except FileNotFoundError as error:
        raise LabError(f"{argv[0]} is not installed; run: lab setup") from error
    except subprocess.TimeoutExpired as error:
        raise LabError(f"timed out after {timeout:.0f} s: {shlex.join(argv)}") from error
    if check and done.returncode:
        raise CommandFailed(argv, done.returncode, done.stderr + done.stdout)
    return done


def as_root(argv: Sequence[str], env: Mapping[str, str] | None = None) -> list[str]:
    """Wrap a command to run as root, passing `env` through sudo."""
    assigned = ["env", *(f"{name}={value}" for name, value in env.items())] if env else []
    sudo = [] if os.geteuid() == 0 else ["sudo"]
    return [*sudo, *assigned, *argv]


def wait_until(what: str, reached: Callable[[], bool], limit: float = PATIENCE) -> None:
    """Wait for a condition, retrying while the server is unreachable."""
    deadline = time.monotonic() + limit
    last = ""
    while (started := time.monotonic()) < deadline:
        try:
            if reached():
                return
            last = ""
        except (OSError, http.client.HTTPException, LabError) as error:
            last = f": {error}"
        time.sleep(min(1.0, max(0.2, 3 * (time.monotonic() - started))))  # a costly check must leave CPU for the work
    raise LabError(f"timed out after {limit:.0f} s waiting until {what}{last}")
