# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ports that stay free until a server binds them, and while it restarts.

Port 0 does not give that: once the socket is closed, the kernel can give its number to any other process.
"""

from __future__ import annotations

import socket
import threading
from collections.abc import Iterator

from dbfleet_lab.shell import LabError

FIRST = 20_000
END = 32_700
"""Linux chooses ports from 32768 upward."""
BLOCK = 100
"""A process owns a block of ports for as long as it keeps the first one bound."""


class PortPool:
    """Gives out each port once, and none that another pool on this host has."""

    def __init__(self) -> None:
        self._claims: list[socket.socket] = []
        self._ports = self._free_ports()
        self._lock = threading.Lock()

    def take(self, number: int) -> list[int]:
        with self._lock:
            try:
                return [next(self._ports) for _each in range(number)]
            except StopIteration:
                raise LabError(f"no port from {FIRST} to {END} is free") from None

    def close(self) -> None:
        for claim in self._claims:
            claim.close()

    def _free_ports(self) -> Iterator[int]:
        for first in range(FIRST, END, BLOCK):
            claim = _bind(first)
            if not claim:
                continue
            self._claims.append(claim)
            for port in range(first + 1, first + BLOCK):
                if probe := _bind(port):
                    probe.close()
                    yield port


def _bind(port: int) -> socket.socket | None:
    """Return a socket that has the port but does not listen, or None if the port is in use on any address."""
    bound = socket.socket()
    try:
        bound.bind(("0.0.0.0", port))
    except OSError:
        bound.close()
        return None
    return bound
