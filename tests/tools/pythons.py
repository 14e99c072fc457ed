# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find an installed Python by version."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

from common import ToolError


def candidates(version: str) -> Iterator[Path]:
    """Yield the files that may be this Python. The distribution's comes first: its optimized build is faster than pyenv's."""
    directories = [Path("/usr/bin")]
    directories += [Path(directory) for directory in os.environ.get("PATH", os.defpath).split(os.pathsep) if directory]
    pyenv = Path(os.environ.get("PYENV_ROOT") or Path.home() / ".pyenv")
    directories += sorted(pyenv.glob(f"versions/{version}.*/bin"), reverse=True)
    directories += [Path("/usr/local/bin")]
    for directory in directories:
        program = directory / f"python{version}"
        if program.exists():
            yield program


def real_interpreter(program: Path, version: str) -> Path | None:
    """Return the interpreter behind a command, or None. pyenv has shims even for versions that are not active."""
    script = "import sys; print('%d.%d %s' % (sys.version_info[0], sys.version_info[1], sys.executable))"
    try:
        result = subprocess.run([program, "-c", script], capture_output=True, text=True, timeout=60, check=False)
    except (OSError, subprocess.TimeoutExpired):
        return None
    found, _space, path = result.stdout.strip().partition(" ")
    return Path(path) if result.returncode == 0 and found == version else None


def find_python(version: str) -> Path:
    """Return the interpreter of Python X.Y."""
    for candidate in candidates(version):
        program = real_interpreter(candidate, version)
        if program:
            return program
    raise ToolError(
        f"Python {version} was not found: no working python{version} on PATH, in ~/.pyenv/versions/{version}.*/bin "
        f"(or $PYENV_ROOT), in /usr/local/bin or in /usr/bin. Install it with 'pyenv install {version}' or from the "
        "system's packages; or select others, for example: make units PYTHONS=3.11 or make sanity CORES=2.19"
    )


def find_first(versions: list[str]) -> tuple[str, Path]:
    """Return the first of several acceptable versions that is installed."""
    errors = []
    for version in versions:
        try:
            return version, find_python(version)
        except ToolError as error:
            errors.append(str(error))
    raise ToolError("\n".join(errors))
