# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Installs programs from conda-forge."""

from __future__ import annotations

import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from dbfleet_lab.cache import Cache
from dbfleet_lab.shell import run

RATTLER = "py-rattler==0.30.2"
# Runs in a temporary virtual environment, so that the lab itself needs only the standard library.
INSTALL = """
import asyncio, os, sys, rattler

async def install(prefix, *specs):
    records = await rattler.solve(["conda-forge"], list(specs), virtual_packages=rattler.VirtualPackage.detect())
    await rattler.install(records, prefix, show_progress=False)

asyncio.run(install(*sys.argv[1:]))
os._exit(0)  # Skip interpreter shutdown, which can race with rattler's threads.
"""


def install(prefixes: dict[str, Path], constraints: Sequence[str] = ()) -> None:
    """Install each specification, with its dependencies, into its directory. The constraints apply to all."""
    with tempfile.TemporaryDirectory() as scratch:
        python = f"{scratch}/bin/python"
        run([sys.executable, "-m", "venv", scratch])
        run([python, "-m", "pip", "install", "--quiet", RATTLER])
        for spec, prefix in prefixes.items():
            run([python, "-c", INSTALL, str(prefix), spec, *constraints])


def program(name: str, version: str, *constraints: str) -> Path:
    """Return a package's program of the same name, which is installed on first use."""
    cache = Cache.of_user()
    prefix = cache.part("programs") / f"{name}-{version}"
    with cache.lock(prefix.name):
        if not (prefix / "complete").exists():
            install({f"{name} {version}.*": prefix}, constraints)
            (prefix / "complete").touch()
    return prefix / "bin" / name


if __name__ == "__main__":
    print(program(*sys.argv[1:]))
