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

    def reset(self, announced: float = 0) -> None:
        """Record that a line was displayed. announced: the seconds of a wait that it has explained."""
        self._silent_since = time.monotonic() + announced

    @contextlib.contextmanager
    def every(self, seconds: float, started: float, show: Callable[[str], None]) -> Iterator[None]:
        """While the block runs, call show() with the time since started after each silence of this length."""
        self._silent_since = max(self._silent_since, started)
        block_ended = threading.Event()

        def seconds_until_due() -> float:
            return self._silent_since + seconds - time.monotonic()

        def beat() -> None:
            while not block_ended.wait(seconds_until_due()):
                if seconds_until_due() <= 0:  # unless a line was displayed during the wait
                    self.reset()
                    elapsed = timedelta(seconds=round(time.monotonic() - started))
                    show(f"{elapsed} elapsed")

        thread = threading.Thread(target=beat, daemon=True)
        thread.start()
        try:
            yield
        finally:
            block_ended.set()
            thread.join()


WORKER = Heartbeat()
