# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs servers on loopback from unpacked packages."""

from __future__ import annotations

import atexit
import base64
import http.client
import os
import socket
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

from dbfleet_lab.loopback.port_pool import PortPool
from dbfleet_lab.shell import LabError, wait_until

HOST = "127.0.0.1"
_POOL = PortPool()
atexit.register(_POOL.close)


def ports(number: int) -> list[int]:
    """Return free ports that no other test or process is given."""
    return _POOL.take(number)


def ask(
    port: int, method: str, path: str, user: tuple[str, str] | None, body: str = "", host: str = HOST
) -> tuple[int, str]:
    """Send one request; returns status and text of the response."""
    connection = http.client.HTTPConnection(host, port, timeout=60)
    headers = {"Authorization": "Basic " + base64.b64encode(":".join(user).encode()).decode()} if user else {}
    connection.request(method, path, body.encode(), headers)
    answer = connection.getresponse()
    return answer.status, answer.read().decode()


def change(port: int, method: str, path: str, user: tuple[str, str], body: str = "", host: str = HOST) -> None:
    """Send a request and fail if it is rejected."""
    status, text = ask(port, method, path, user, body, host)
    if status >= 300 or '"error"' in text:
        raise LabError(f"{method} {path} was refused: {status} {text}")


@contextmanager
def running(
    command: list[str], host: str, port: int, log: Path, environment: Mapping[str, str] | None = None
) -> Iterator[None]:
    """Run a server until the end of the with statement."""

    def answers() -> bool:
        if process.poll() is not None:
            raise SystemExit(f"{command[0]} exited with code {process.returncode}:\n{log.read_text(errors='replace')}")
        with socket.create_connection((host, port), 1):
            return True

    with log.open("ab") as output:
        process = subprocess.Popen(
            command, stdout=output, stderr=subprocess.STDOUT, env={**os.environ, **(environment or {})}
        )
    try:
        wait_until(f"{command[0]} answers", answers)
        yield
    finally:
        process.terminate()
        process.wait(30)
