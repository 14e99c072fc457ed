# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the unit tests on the oldest and the newest Python, or with --extra on those in between.

Old Pythons run the tests of node code, the newest runs everything, and the others run the tests of controller code.

PYTHONS="2.7 3.11" chooses the Pythons, TESTS="tests/unit/plugins/modules/test_x.py" the tests.
"""

from __future__ import annotations

import os
import shutil
import sys
from functools import partial
from pathlib import Path

import common
import venvs

NODE_TESTS = ["tests/unit/plugins/module_utils", "tests/unit/plugins/modules"]
ALL_TESTS = ["tests/unit"]
OF_THE_LAB = "tests/unit/lab_*"
ROOM = 2 << 30
"""Bytes that the files of all tests need, those of the last runs included, which pytest keeps."""


def runs_controller_code(version: str) -> bool:
    """Say whether this Python is new enough for the controller."""
    return tuple(map(int, version.split("."))) >= (3, 10)


def make_packages(collection: Path) -> None:
    """Give every folder of code an __init__.py: Python 2 needs it, and two tests may then have one file name."""
    code = [file.parent for file in collection.rglob("*.py")]
    roots = {folder for start in code for folder in (start, *start.parents) if common.WORK / "units" in folder.parents}
    for folder in roots:
        (folder / "__init__.py").touch()


def node_ansible(folder: Path) -> Path:
    """Lay out the floor's module_utils alone, as a module finds them on a node with an old Python."""
    [core] = (venvs.environment("core-2.16") / "lib").glob("python3*/site-packages/ansible")
    target = folder / "ansible"
    target.mkdir()
    # The package that Ansible sends to a node holds nothing but the version beside module_utils.
    shutil.copy(core / "release.py", target / "__init__.py")
    (target / "module_utils").symlink_to(core / "module_utils")
    return folder


def node_tests(tests: list[str], collection: Path) -> list[str]:
    """Return those of the tests that are of node code."""
    if tests == ALL_TESTS:
        return [folder for folder in NODE_TESTS if (collection / folder).is_dir()]
    return [test for test in tests if test.startswith(tuple(NODE_TESTS))]


def scratch() -> dict[str, str]:
    """Return where tests make their files: in memory if there is room, for many of them wait for nothing but the disk."""
    memory = Path("/dev/shm")
    roomy = memory.is_dir() and os.access(memory, os.W_OK) and shutil.disk_usage(memory).free >= ROOM
    return {"TMPDIR": str(memory)} if roomy else {}


def run_tests(version: str, collection: Path, node_path: Path, left_out: list[str]) -> str:
    """Run the tests that this Python can run, and return what pytest wrote. left_out: what others run, where no tests were chosen."""
    controller = runs_controller_code(version)
    roots = [common.collections_path(collection)] if controller else [common.collections_path(collection), node_path]
    tests = common.chosen("TESTS", ALL_TESTS)
    if not controller:
        tests = node_tests(tests, collection)
        if not tests:
            return "none of these tests is one of node code"
    python = venvs.environment("units", version) / "bin" / "python"
    environment = {"PYTHONPATH": os.pathsep.join(map(str, roots)), "PYTHONDONTWRITEBYTECODE": "1", **scratch()}
    command: list[str | Path] = [python, "-m", "pytest", "-q", "--durations=10", "-p", "no:cacheprovider", *tests]
    if tests == ALL_TESTS:
        command += [f"--ignore-glob={pattern}" for pattern in left_out]
    return common.output(*command, cwd=collection, env=environment)


def units() -> bool:
    """Run the unit tests on every chosen Python."""
    collection = common.copy_tree("units")
    make_packages(collection)
    node_path = node_ansible(common.empty_folder("node"))
    oldest, *middle, newest = venvs.acceptable_pythons("units")
    extra = sys.argv[1:] == ["--extra"]
    versions = common.chosen("PYTHONS", middle if extra else [oldest, newest])
    controllers = list(filter(runs_controller_code, versions))
    left_out = {version: [OF_THE_LAB, *NODE_TESTS] for version in (controllers if extra else controllers[:-1])}
    runs = {
        version: partial(run_tests, version, collection, node_path, left_out.get(version, [])) for version in versions
    }
    return common.attempt_side_by_side({f"unit tests on Python {version}": run for version, run in runs.items()})


if __name__ == "__main__":
    common.main(units)
