# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clients that run during an upgrade: an availability probe and a writer."""

from __future__ import annotations

import http.client
import threading
import time
import urllib.parse
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from dbfleet_lab.clients.influxdb_api import chunks, tls_context

BATCH = 20
BUSY_TIMEOUT = 10.0
"""The timeout of a probe whose outages are counted: on a busy machine, a healthy server can take seconds to respond."""


@dataclass
class Prober:
    """Probes a server on a new connection each time and records outages. Default: /ping every 10 ms."""

    host: str
    port: int = 8086
    path: str = "/ping"
    status: int = 204
    interval: float = 0.01
    timeout: float = 1.0
    outages: list[tuple[float, float]] = field(default_factory=list)
    """Start and end (epoch seconds): from the last response before to the first response after."""
    _stop: threading.Event = field(default_factory=threading.Event)
    _thread: threading.Thread | None = None

    def __enter__(self) -> Prober:
        self._thread = threading.Thread(target=self._watch, daemon=True)
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        assert self._thread is not None
        self._thread.join(timeout=5 * self.timeout)

    def _watch(self) -> None:
        answered, out = time.time(), False
        while not self._stop.is_set():
            if self._responds():
                now = time.time()
                if out:
                    self.outages.append((answered, now))
                answered, out = now, False
            else:
                out = True
            self._stop.wait(self.interval)
        if out:
            self.outages.append((answered, time.time()))

    def _responds(self) -> bool:
        connection = http.client.HTTPConnection(self.host, self.port, timeout=self.timeout)
        try:
            connection.request("GET", self.path)
            return connection.getresponse().status == self.status
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()

    @property
    def downtime(self) -> float:
        """The total downtime in seconds."""
        return sum(end - start for start, end in self.outages)


@dataclass
class Writer:
    """Writes points sequentially and records those acknowledged with 204. While hurries() is true, it sends batches without a pause."""

    host: str
    port: int = 8086
    database: str = "metrics"
    user: str = ""
    password: str = ""
    interval: float = 0.05
    hurries: Callable[[], bool] = bool
    ca: Path | None = None
    acknowledged: list[int] = field(default_factory=list)
    """Timestamps (ns) of the acknowledged points."""
    _stop: threading.Event = field(default_factory=threading.Event)
    _thread: threading.Thread | None = None

    def __enter__(self) -> Writer:
        self._thread = threading.Thread(target=self._write_loop, daemon=True)
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        assert self._thread is not None
        self._thread.join(timeout=10)

    def _write_loop(self) -> None:
        while not self._stop.is_set():
            first, is_fast = time.time_ns(), self.hurries()
            stamps = range(first, first + (BATCH if is_fast else 1))
            status = self._post(
                f"/write?{self._query()}", "\n".join(f"acknowledged value=1i {stamp}" for stamp in stamps)
            )
            if status == 204:
                self.acknowledged += stamps
            self._stop.wait(0 if is_fast and status else self.interval)

    def lost(self) -> list[int]:
        """Return the acknowledged timestamps that the server lacks. Raise OSError if it is unreachable."""
        acknowledged = list(self.acknowledged)  # the writer may go on, and the query cannot return its later points
        query = self._query(q="SELECT value FROM acknowledged", epoch="ns", chunked="true")
        connection = self._connect(60)
        try:
            connection.request("GET", f"/query?{query}")
            pieces = chunks(connection.getresponse().read().decode())
        finally:
            connection.close()
        stored = {
            row[0] for piece in pieces for series in piece["results"][0].get("series", ()) for row in series["values"]
        }
        return [stamp for stamp in acknowledged if stamp not in stored]

    def _connect(self, timeout: int) -> http.client.HTTPConnection:
        if not self.ca:
            return http.client.HTTPConnection(self.host, self.port, timeout=timeout)
        return http.client.HTTPSConnection(self.host, self.port, timeout=timeout, context=tls_context(self.ca))

    def _query(self, **parameters: str) -> str:
        if self.user:
            parameters.update(u=self.user, p=self.password)
        return urllib.parse.urlencode({"db": self.database, **parameters})

    def _post(self, path: str, body: str) -> int:
        connection = self._connect(2)
        try:
            connection.request("POST", path, body.encode())
            return connection.getresponse().status
        except (OSError, http.client.HTTPException):
            return 0
        finally:
            connection.close()
