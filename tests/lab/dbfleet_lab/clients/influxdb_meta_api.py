# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A minimal meta node client that forms an InfluxDB cluster as influxd-ctl does."""

from __future__ import annotations

import json
import time
import urllib.request
from dataclasses import dataclass
from typing import Any
from urllib.error import HTTPError, URLError
from urllib.parse import urlencode

from dbfleet_lab.shell import PATIENCE, LabError

META_PORT, RPC_PORT = 8091, 8088


@dataclass(frozen=True)
class MetaNode:
    """A client for one meta node."""

    address: str

    def join(self, address: str) -> None:
        """Add a meta node, which may be this one."""
        self._post("/join", address)

    def add_data(self, address: str) -> None:
        """Add a data node."""
        self._post("/add-data", address)

    def members(self) -> list[dict[str, Any]]:
        """Return the members as this node sees them."""
        with urllib.request.urlopen(f"http://{self.address}:{META_PORT}/show-cluster", timeout=10) as answer:
            found = json.load(answer)
        return [*(found["meta"] or []), *(found["data"] or [])]

    def has_all_versions(self) -> bool:
        """Return whether every member has reported its version. Without a quorum, a node lists no members."""
        members = self.members()
        return bool(members) and all(member["version"] for member in members)

    def _post(self, path: str, address: str) -> None:
        """Retry a POST until it succeeds. A node rejects it just after startup or without a leader."""
        deadline = time.monotonic() + PATIENCE
        body = urlencode({"addr": address}).encode()
        # The simulator of InfluxDB Enterprise takes changes only from influxd-ctl.
        request = urllib.request.Request(f"http://{self.address}:{META_PORT}{path}", body, {"X-Lab-Ctl": "1"})
        while True:
            try:
                urllib.request.urlopen(request, timeout=30).close()
                return
            except HTTPError as error:
                why = error.read().decode()
            except URLError as error:
                why = str(error.reason)
            if time.monotonic() > deadline:
                raise LabError(f"{path} of {address} failed at {self.address}: {why}")
            time.sleep(0.5)
