# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configuration, command line and periodic jobs of meta and data nodes."""

from __future__ import annotations

import re
import signal
import socket
import sys
import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path

LINE = re.compile(r'\s*(?:\[(?P<section>[\w-]+)\]|(?P<key>[\w-]+)\s*=\s*"?(?P<value>[^"]*)"?)\s*')


class Settings:
    """A configuration file."""

    def __init__(self, path: str) -> None:
        self._found: dict[tuple[str, str], str] = {}
        section = ""
        for line in Path(path).read_text(encoding="utf-8").splitlines():
            if found := LINE.fullmatch(line):
                section = found["section"] or section
                if found["key"]:
                    self._found[section, found["key"]] = found["value"]

    def text(self, section: str, key: str, default: str) -> str:
        """Return a setting. Top-level settings have an empty section name."""
        return self._found.get((section, key), default)

    def __str__(self) -> str:
        """Return the settings as the command `config` prints them, but without defaults."""
        return "\n".join(
            f'{f"[{section}]" if section else ""}\n{key} = "{value}"' for (section, key), value in self._found.items()
        )

    @property
    def hostname(self) -> str:
        """The hostname that other nodes use."""
        return self.text("", "hostname", "") or socket.gethostname()


def port(bind: str) -> int:
    """Return the port of a listen address such as :8091."""
    return int(bind.rpartition(":")[2])


def config_path(arguments: Sequence[str], version: str) -> str:
    """Return the configuration path from the command line. For `version` and `config`, print and exit."""
    if arguments[:1] == ["version"]:
        print(f"InfluxDB v{version} (git: lab)")
        sys.exit(0)
    path = arguments[arguments.index("-config") + 1]
    if arguments[0] == "config":
        print(Settings(path))
        sys.exit(0)
    return path


def write_atomically(path: Path, text: str) -> None:
    """Replace a file, so that neither another thread nor the next start finds it empty."""
    temporary = path.with_suffix(f".{threading.get_ident()}")
    temporary.write_text(text, encoding="utf-8")
    temporary.replace(path)


def repeat(work: Callable[[], None], pause: float) -> None:
    """Run a job periodically in the background."""

    def loop() -> None:
        while True:
            work()
            time.sleep(pause)

    threading.Thread(target=loop, daemon=True).start()


def wait_for_signal() -> None:
    """Wait for a stop signal."""
    end = threading.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_signal: end.set())
    # A signal delivered to another thread would not wake the main thread.
    while not end.wait(1):
        pass
