# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create the tools' virtual environments on first use.

tests/requirements/NAME.txt defines an environment; it gets the default Python, unless a line "# python:" names another.
The cached directory's name contains a digest of the requirements, so a change creates a new environment.

venvs.py NAME [PYTHON] prints the environment's bin directory.
"""

import fcntl
import hashlib
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import common
import defaults
import pythons
from common import ToolError

STAMP = "complete"


def requirement_file(name: str) -> Path:
    """Return the file that describes an environment."""
    return common.REPOSITORY / "tests" / "requirements" / f"{name}.txt"


def read_requirements(file: Path) -> str:
    """Return the text of a requirement file and of those it includes."""
    text = file.read_text(encoding="utf-8")
    included = re.findall(r"^-r +(\S+)", text, flags=re.MULTILINE)
    return text + "".join(read_requirements(file.parent / path) for path in included)


def python_version(name: str) -> str:
    """Return the version of an environment's Python."""
    match = re.search(r"^# python: (.+)$", requirement_file(name).read_text(encoding="utf-8"), flags=re.MULTILINE)
    return match[1] if match else defaults.PYTHON


def environment(name: str, version: str | None = None, owner: str = "") -> Path:
    """Return the directory of an environment, and create it if needed. Each owner gets a separate one."""
    version = version or python_version(name)
    python = pythons.find_python(version)
    digest = hashlib.sha256((owner + str(python) + read_requirements(requirement_file(name))).encode()).hexdigest()[:12]
    directory = common.CACHE / "venv" / f"{name}-py{version}-{digest}"
    directory.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{directory}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (directory / STAMP).exists():
            print(f"creating the environment {directory.name}", file=sys.stderr, flush=True)
            shutil.rmtree(directory, ignore_errors=True)
            make(directory, version, python, requirement_file(name))
            (directory / STAMP).touch()
    return directory


def make(directory: Path, version: str, python: Path, requirements: Path) -> None:
    """Create an environment and install its requirements with uv, which is three times as fast, or else with pip."""
    if tuple(map(int, version.split("."))) < (3, 8):
        # An old Python's pip cannot use current indexes. virtualenv provides a newer one.
        maker = environment(f"core-{defaults.OLDEST_CORE}") / "bin" / "python"
        common.run(maker, "-m", "virtualenv", "--quiet", "--python", python, directory)
    elif requirements == requirement_file("uv"):
        if subprocess.run([python, "-c", "import ensurepip"], capture_output=True, check=False).returncode != 0:
            install_packages(f"python{version}-venv")
        common.run(python, "-m", "venv", directory)
    else:
        uv: list[str | Path] = [environment("uv") / "bin" / "uv", "--quiet", "--cache-dir", common.CACHE / "uv"]
        common.run(*uv, "venv", "--seed", "--python", python, directory)
        install = [*uv, "pip", "install", "--compile-bytecode", "--python", directory]
        if subprocess.run([*install, "--requirement", requirements], check=False).returncode == 0:
            return
        print("uv failed; retrying with pip, whose settings uv does not read", file=sys.stderr, flush=True)
    pip: list[str | Path] = [directory / "bin" / "python", "-m", "pip", "--disable-pip-version-check", "install", "-qq"]
    common.run(*pip, "--requirement", requirements)


def install_packages(*packages: str) -> None:
    """Install Debian packages; Debian's Python keeps venv in a package of its own."""
    if not shutil.which("apt-get"):
        raise ToolError(f"apt-get is not available; install {', '.join(packages)} manually")
    root = ["env"] if os.geteuid() == 0 else ["sudo", "env"]
    common.run(*root, "DEBIAN_FRONTEND=noninteractive", "apt-get", "update", "-qq")
    common.run(*root, "DEBIAN_FRONTEND=noninteractive", "apt-get", "install", "-qq", "-y", *packages)


def show() -> bool:
    """Print the bin directory of the environment that the command line names."""
    if not 2 <= len(sys.argv) <= 3:
        raise ToolError("usage: venvs.py NAME [PYTHON]")
    print(environment(*sys.argv[1:]) / "bin")
    return True


if __name__ == "__main__":
    common.main(show)
