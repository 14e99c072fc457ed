# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the loopback servers of InfluxDB 1.x and 2 share: the process, queries and writes."""

from __future__ import annotations

import subprocess
import time
from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping, Sequence
from contextlib import closing
from pathlib import Path
from typing import Any, TypeVar

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.shell import PATIENCE, LabError

Server = TypeVar("Server", bound="InfluxServer")


class InfluxServer(ABC):
    """As a context manager, it runs for the block."""

    binary: Path | str
    log_file: Path
    process: subprocess.Popen[bytes] | None = None

    def __enter__(self: Server) -> Server:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    @abstractmethod
    def start(self) -> str:
        """Start the server, wait until it responds, and return its version."""

    @abstractmethod
    def client(self) -> Influx:
        """Return a new connection."""

    def stop(self, kill: bool = False) -> None:
        """Stop the server if it runs, with SIGTERM or SIGKILL."""
        process, self.process = self.process, None
        if not process:
            return
        try:
            if not kill:
                process.terminate()
                process.wait(PATIENCE)
        finally:
            process.kill()
            process.wait()

    def query(self, statement: str, database: str = "") -> list[dict[str, Any]]:
        """Run one statement and return its series, with times in nanoseconds."""
        with closing(self.client()) as client:
            return client.query(statement, db=database, epoch="ns")

    def write(self, database: str, lines: str | Iterable[str], policy: str = "") -> None:
        """Write line protocol, with times in nanoseconds."""
        with closing(self.client()) as client:
            client.write(database, policy, [lines] if isinstance(lines, str) else lines)

    def _launch(self, command: Sequence[Path | str], environment: Mapping[str, str] | None = None) -> str:
        with self.log_file.open("ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=subprocess.STDOUT, env=environment)
        deadline = time.monotonic() + PATIENCE
        while self.process.poll() is None and time.monotonic() < deadline:
            try:
                with closing(self.client()) as client:
                    return client.wait(0)
            except LabError:
                time.sleep(0.02)
        self.stop(kill=True)
        tail = self.log_file.read_text("utf-8", "replace")[-2000:].rstrip()
        # A test summary shows only the first line of an error, and influxd logs the cause last.
        cause = tail.rpartition("\n")[2]
        raise LabError(f"{self.binary} did not start: {cause}\n{tail}")
