# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Displays a line whenever a task has been silent for some time."""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Callable, Iterator
from datetime import timedelta


class Heartbeat:
    """The silence of one worker process, which a step shares with the actions that it calls."""

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        """Record that a line was displayed."""
        self._since = time.monotonic()

    @contextlib.contextmanager
    def every(self, seconds: float, started: float, show: Callable[[str], None]) -> Iterator[None]:
        """While the block runs, call show() with the time since started after each silence of this length."""
        self._since, done = max(self._since, started), threading.Event()

        def beat() -> None:
            while not done.wait(self._since + seconds - time.monotonic()):
                if time.monotonic() >= self._since + seconds:
                    self.reset()
                    show(f"{timedelta(seconds=round(time.monotonic() - started))} elapsed")

        thread = threading.Thread(target=beat, daemon=True)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()


WORKER = Heartbeat()
