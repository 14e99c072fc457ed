# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""bbolt's own consistency check, from Debian's package of that library."""

from __future__ import annotations

import subprocess
from pathlib import Path

from dbfleet_lab.cache import Cache, digest, staged
from dbfleet_lab.packaging.influx_binaries import GO
from dbfleet_lab.shell import PATIENCE, run

SOURCE = Path(__file__).with_name("bbolt_check.go")


def check(file: Path) -> str:
    """Return the first problem of a file, or "OK"."""
    result = subprocess.run([_program(), file], capture_output=True, text=True, timeout=PATIENCE, check=False)
    return (result.stdout + result.stderr).strip()


def _program() -> Path:
    cache = Cache.of_user()
    final = cache.part("tools") / f"bbolt-{digest([], SOURCE.read_text())}"
    if not final.exists():
        with staged(final) as folder:
            command = ["go", "build", "-trimpath", "-o", str(folder / "bbolt"), str(SOURCE)]
            run(command, env={**GO, "GOCACHE": str(cache.part("go-build"))}, cwd="/")
    return final / "bbolt"
