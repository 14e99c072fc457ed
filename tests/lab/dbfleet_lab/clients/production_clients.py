# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Seeded clients that change production data during a run and keep its model up to date."""

from __future__ import annotations

import http.client
import json
import random
import threading
import time
from collections import Counter
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from dataclasses import replace
from pathlib import Path

from dbfleet_lab.clients.influxdb_api import Influx, Unsupported
from dbfleet_lab.datasets.production import DATABASES, MONTH, USERS
from dbfleet_lab.datasets.production_model import AUTOGEN, TELEMETRY, Delete, Grant, Model, Operation, Write
from dbfleet_lab.shell import LabError

KINDS = ("write", "overwrite", "backfill", "delete", "write", "overwrite", "drop", "grant")
CONNECT_TIMEOUT = 5
"""An engine can forward a connection to the address of a container that it has just removed, where nothing responds."""


class Clients:
    """Send operations of the given kinds in rotation: in the background as a context manager, or singly with step().

    A failed request may or may not have been applied. Operations are idempotent, so each is retried until the server
    acknowledges it, which keeps the model exact across restarts. The server must be up when the block ends.
    InfluxDB 2 has no GRANT, so there these are skipped and not counted.
    """

    def __init__(self, influx: Influx, model: Model, kinds: Sequence[str] = KINDS, interval: float = 0.2) -> None:
        self.model, self.kinds, self.interval = model, kinds, interval
        self.acknowledged: Counter[str] = Counter()
        self._influx = replace(influx)
        self._rng = random.Random(f"{model.seed} clients {len(model.log)}")
        self._steps = 0
        self._pending: Operation | None = None
        self._stop = threading.Event()

    def __enter__(self) -> Clients:
        self._stop.clear()
        pool = ThreadPoolExecutor(1)
        self._running = pool.submit(self._run)
        pool.shutdown(wait=False)
        return self

    def __exit__(self, error: object, *_: object) -> None:
        self._stop.set()
        self._running.result()
        if self._pending and not error:
            self.step()

    def step(self) -> None:
        """Send the next operation, or retry the one that failed."""
        kind = self.kinds[self._steps % len(self.kinds)]
        self._pending = self._pending or self._operation(kind)
        with closing(self._influx), suppress(Unsupported):
            self.model.apply(self._influx, self._pending)
            self.acknowledged[kind] += 1
        self._pending = None
        self._steps += 1

    def _run(self) -> None:
        while not self._stop.wait(self.interval):
            try:
                self._influx.connect(CONNECT_TIMEOUT)
                self.step()
            except (LabError, OSError, http.client.HTTPException):
                self._influx.close()

    def _operation(self, kind: str) -> Operation:
        model, rng = self.model, self._rng
        name, tags = rng.choice(model.series)
        stamp = rng.choice(model.times(rng.randrange(model.shape.weeks)))
        fields, job = model.random_fields(rng), {"job": f"job{rng.randrange(3)}"}
        # The current time, so that the continuous queries have input.
        live = [("live", series, time.time_ns(), fields) for series in (tags, {**tags, **job})]
        operations: dict[str, Operation] = {
            "write": Write(TELEMETRY, MONTH, live),
            "overwrite": Write(TELEMETRY, AUTOGEN, [(name, tags, stamp, fields)]),
            "backfill": Write(TELEMETRY, AUTOGEN, [(name, tags, stamp + rng.randrange(1, 1000), fields)]),
            "delete": Delete(TELEMETRY, name, tags, (stamp, stamp + 1000)),
            "drop": Delete(TELEMETRY, "live", job),
            "grant": Grant(
                rng.choice(DATABASES), rng.choice(list(USERS)), rng.choice(("READ", "WRITE", "ALL PRIVILEGES"))
            ),
        }
        return operations[kind]


def run_while(
    flag: str, result: str, *nodes: str, connect: Callable[[str], Influx] = Influx, kinds: Sequence[str] = KINDS
) -> None:
    """Run clients for as long as a flag file exists, then save their models, and the operation counts as result.

    nodes: an address and a model file for each node.
    """
    files = dict(zip(nodes[::2], map(Path, nodes[1::2]), strict=True))
    clients = {
        address: Clients(connect(address), Model.read(file), kinds, interval=0.5) for address, file in files.items()
    }
    with ExitStack() as running:
        for client in clients.values():
            running.enter_context(client)
        while Path(flag).exists():
            time.sleep(0.1)
    for address, file in files.items():
        clients[address].model.save(file)
    counts = {address: client.acknowledged for address, client in clients.items()}
    Path(result).write_text(json.dumps(counts), encoding="utf-8")
