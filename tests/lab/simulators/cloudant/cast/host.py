# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""CAST's host operations: commands, packages and the installer's files."""

from __future__ import annotations

import subprocess
from pathlib import Path

EXTRACTED = Path("/root/cloudant")
HAS_RPM = Path("/etc/redhat-release").exists()


class CastError(Exception):
    """A CAST command failed."""


def run(*command: str) -> str:
    """Run a command and return its output."""
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if done.returncode:
        raise CastError(f"{' '.join(command)}: {(done.stderr + done.stdout).strip()}")
    return done.stdout


def version() -> str:
    """Return the installer's version."""
    return (EXTRACTED / "version.txt").read_text(encoding="ascii").strip()


def has(package: str) -> bool:
    if HAS_RPM:
        return subprocess.run(["rpm", "--quiet", "-q", package], check=False).returncode == 0
    asked = ["dpkg-query", "--show", "--showformat", "${db:Status-Status}", package]
    return subprocess.run(asked, capture_output=True, text=True, check=False).stdout == "installed"


def install(package: str) -> None:
    """Install one of the installer's packages. Fail if it is already installed."""
    if has(package):
        raise CastError(f"{package} is installed already; run cast system uninstall first")
    found = sorted((EXTRACTED / "repo").glob(f"{package}_*"))
    if not found:
        raise CastError(f"there is no {package} in {EXTRACTED}/repo")
    run(*(("rpm", "-U") if HAS_RPM else ("dpkg", "--install")), str(found[0]))


def remove(package: str) -> None:
    run(*(("rpm", "-e") if HAS_RPM else ("dpkg", "--purge")), package)
