# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find a Python by version. As a program, print the path of the default Python.

The system's python3 runs this file, so it and what it imports must work on Python 3.10.
"""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import common
import defaults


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
    """Return this Python, from conda-forge if the machine lacks it."""
    for candidate in candidates(version):
        if program := real_interpreter(candidate, version):
            return program
    return common.conda_program("python", version)


def show_default() -> bool:
    print(find_python(defaults.PYTHON))
    return True


if __name__ == "__main__":
    common.main(show_default)
