# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clients that write and delete numbered items, and know what a backup from any moment must hold."""

from __future__ import annotations

import base64
import math
import threading
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from dataclasses import dataclass

from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import telegraf

PAUSE = 0.1
DELETE_EVERY = 25
"""More frequent deletes would keep InfluxDB from compacting."""


@dataclass
class Item:
    """The Unix times of an item's requests."""

    sent: float
    acknowledged: float
    delete_sent: float = math.inf
    delete_acknowledged: float = math.inf


class Churn:
    """Any failed request is an error, because a backup must not disturb clients."""

    def __init__(self) -> None:
        self.items: list[Item] = []

    def write(self, number: int) -> None:
        raise NotImplementedError

    def delete(self, number: int) -> None:
        raise NotImplementedError

    def served(self) -> set[int]:
        raise NotImplementedError

    def step(self) -> None:
        number = len(self.items)
        sent = time.time()
        self.write(number)
        self.items.append(Item(sent, time.time()))
        if number % DELETE_EVERY == 0:
            victim = number // 2
            self.items[victim].delete_sent = time.time()
            self.delete(victim)
            self.items[victim].delete_acknowledged = time.time()

    @contextmanager
    def running(self) -> Iterator[None]:
        done = threading.Event()

        def run() -> None:
            while not done.wait(PAUSE):
                self.step()

        with ThreadPoolExecutor(1) as pool:
            work = pool.submit(run)
            try:
                yield
            finally:
                done.set()
            work.result()

    def violations(self, began: float, ended: float) -> list[str]:
        """Compare the server with what a backup from this period must hold, and must not hold."""
        served = self.served()
        found = []
        for number, item in enumerate(self.items):
            if item.acknowledged < began and item.delete_sent > ended and number not in served:
                found.append(f"{number} is lost")
            if item.delete_acknowledged < began and number in served:
                found.append(f"{number} was deleted")
            if item.sent > ended and number in served:
                found.append(f"{number} is newer than the backup")
        return found


class InfluxChurn(Churn):
    """Each item is a new series."""

    def __init__(self, influx: Influx) -> None:
        super().__init__()
        self._influx = influx
        with closing(influx):
            telegraf.Telegraf(hosts=20, measurements=2).load(influx)

    def write(self, number: int) -> None:
        with closing(self._influx):
            self._influx.write(telegraf.DATABASE, "autogen", [f"churn,item={number} number={number}i"])

    def delete(self, number: int) -> None:
        with closing(self._influx):
            self._influx.query(f"DELETE FROM churn WHERE item = '{number}'", db=telegraf.DATABASE)

    def served(self) -> set[int]:
        with closing(self._influx):
            found = self._influx.query("SELECT number FROM churn", db=telegraf.DATABASE)
        return {number for series in found for _time, number in series["values"]}


class CouchChurn(Churn):
    """Each item is a document with an attachment. The nodes take turns, and a compaction follows each delete."""

    def __init__(self, nodes: Sequence[Couch]) -> None:
        super().__init__()
        self._nodes = nodes
        view = {"map": "function (doc) { emit(doc.number) }"}
        nodes[0].put("churn")
        nodes[0].put("churn", "_design", "items", body={"views": {"numbers": view}})

    def write(self, number: int) -> None:
        attachment = {"content_type": "image/png", "data": base64.b64encode(b"%08d" % number * 500).decode()}
        node = self._nodes[number % len(self._nodes)]
        node.put("churn", str(number), body={"number": number, "_attachments": {"image": attachment}})

    def delete(self, number: int) -> None:
        node = self._nodes[0]
        revision = node.get("churn", str(number))["_rev"]
        node.put("churn", str(number), body={"_rev": revision, "_deleted": True})
        self.served()  # updates the index
        node.post("churn", "_compact", body={})
        node.post("churn", "_compact", "items", body={})

    def served(self) -> set[int]:
        return {row["key"] for row in self._nodes[0].get("churn", "_design", "items", "_view", "numbers")["rows"]}
