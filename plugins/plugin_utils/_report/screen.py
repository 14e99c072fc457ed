# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Live status lines at the bottom of a terminal."""

from __future__ import annotations

import shutil
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import TextIO

# Moves the cursor up by a number of lines, and erases everything below.
UP_AND_CLEAR = "\x1b[{}F\x1b[J"
TICK = 1.0  # seconds between refreshes


@dataclass
class Activity:
    """A node's phase, current task, and the phase's start time."""

    phase: str
    task: str
    since: float


class Screen:
    """Shows one line per active node. All other output must be printed inside above()."""

    def __init__(self, stream: TextIO, clock: Callable[[], float] = time.monotonic) -> None:
        self._stream = stream
        self._clock = clock
        self._nodes: dict[str, Activity] = {}
        self._lines_drawn = 0
        self._lock = threading.RLock()
        self._stopped = threading.Event()

    def start(self) -> None:
        """Start the thread that refreshes the elapsed times."""
        threading.Thread(target=self._tick, daemon=True).start()

    def _tick(self) -> None:
        while not self._stopped.wait(TICK):
            with self.above():
                pass  # leaving the block redraws the lines

    def enter(self, node: str, phase: str) -> None:
        """Show that a node entered a phase."""
        with self.above():
            self._nodes[node] = Activity(phase, "", self._clock())

    def update(self, node: str, task: str) -> None:
        """Set a node's current task, if it is in a phase."""
        if node in self._nodes:
            with self.above():
                self._nodes[node].task = task

    def leave(self, node: str) -> None:
        """Remove a node's line."""
        if node in self._nodes:
            with self.above():
                del self._nodes[node]

    def end(self) -> None:
        """Remove all lines and stop refreshing."""
        self._stopped.set()
        with self.above():
            self._nodes.clear()

    @contextmanager
    def above(self) -> Iterator[None]:
        """Erase the status lines while the caller prints, then redraw them."""
        with self._lock:
            if self._lines_drawn:
                self._stream.write(UP_AND_CLEAR.format(self._lines_drawn))
                self._lines_drawn = 0
            try:
                yield
            finally:
                lines = self._lines()
                self._stream.write("".join(f"{line}\n" for line in lines))
                self._stream.flush()
                self._lines_drawn = len(lines)

    def _lines(self) -> list[str]:
        """Return the lines that fit. A wrapped or scrolled line could not be erased."""
        size = shutil.get_terminal_size()
        height = max(1, size.lines - 2)
        lines = [self._line(node, activity) for node, activity in self._nodes.items()]
        if len(lines) > height:
            shown = lines[: height - 1]
            lines = [*shown, f"and {len(lines) - len(shown)} more nodes"]
        return [line[: size.columns - 1] for line in lines]

    def _line(self, node: str, activity: Activity) -> str:
        elapsed = max(0, int(self._clock() - activity.since))
        return f"{node:<16}  {activity.phase:<10}  {elapsed:>5} s  {activity.task}"
