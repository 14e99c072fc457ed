# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the unit tests on the default Python, with --oldest on the oldest ones, or with --extra on the rest of the matrix.

PYTHONS="2.7 3.10" chooses the Pythons, TESTS="tests/unit/plugins/modules/test_x.py" the tests. With either,
nothing is left out, except that the nodes' Pythons only run the tests of node code.
"""

import os
import resource
import shutil
import sys
from functools import partial
from pathlib import Path

import common
import defaults
import venvs

NODE_TESTS = ["tests/unit/plugins/module_utils", "tests/unit/plugins/modules"]
ALL_TESTS = ["tests/unit"]
LAB_TESTS = "tests/unit/lab"
TOOL_TESTS = [LAB_TESTS, "tests/unit/real", "tests/unit/tools"]
"""Their subjects run only on the default Python."""
EXHAUSTIVE = "every_effect or any_point or at_each_change"
"""Selects the tests that kill a change at each of its steps."""
IN_PARALLEL = ["--numprocesses=auto", "--maxprocesses=8", "--dist=worksteal"]
SCRATCH_BYTES = 2 << 30
"""Bytes needed for temporary files, including those that pytest keeps from earlier runs."""


def runs_controller_code(version: str) -> bool:
    """Return whether this Python is new enough for the controller."""
    return tuple(map(int, version.split("."))) >= (3, 10)


def environment_of(version: str) -> Path:
    """Return this Python's environment, with the default ansible-core if that runs on it, or else the oldest."""
    is_new = tuple(map(int, version.split("."))) >= (3, 13)
    return venvs.environment("units" if is_new else "units-old", version)


def make_packages(collection: Path) -> None:
    """Add __init__.py to every source directory, for Python 2 and so that test files can share a name."""
    code = [file.parent for file in collection.rglob("*.py")]
    roots = {
        directory
        for start in code
        for directory in (start, *start.parents)
        if common.WORK / "units" in directory.parents
    }
    for directory in roots:
        (directory / "__init__.py").touch()


def node_ansible(directory: Path) -> Path:
    """Expose only the oldest ansible-core's module_utils, as on a node with an old Python."""
    [core] = (venvs.environment(f"core-{defaults.OLDEST_CORE}") / "lib").glob("python3*/site-packages/ansible")
    target = directory / "ansible"
    target.mkdir()
    # Besides module_utils, the package that Ansible sends to a node contains only the version.
    shutil.copy(core / "release.py", target / "__init__.py")
    (target / "module_utils").symlink_to(core / "module_utils")
    return directory


def node_tests(tests: list[str], collection: Path) -> list[str]:
    """Return the selected tests that cover node code."""
    if tests == ALL_TESTS:
        return [directory for directory in NODE_TESTS if (collection / directory).is_dir()]
    return [test for test in tests if test.startswith(tuple(NODE_TESTS))]


def scratch() -> dict[str, str]:
    """Return an environment that puts temporary files in memory if they fit, because many tests are disk-bound."""
    memory = Path("/dev/shm")
    roomy = memory.is_dir() and os.access(memory, os.W_OK) and shutil.disk_usage(memory).free >= SCRATCH_BYTES
    return {"TMPDIR": str(memory)} if roomy else {}


def run_tests(version: str, collection: Path, tests: list[str], options: list[str]) -> None:
    """Run the tests that this Python supports."""
    roots = [common.collections_path(collection), common.PYTEST_PLUGINS]
    if not runs_controller_code(version):
        roots.append(node_ansible(common.empty_directory("node")))
        tests = node_tests(tests, collection)
        if not tests:
            raise common.ToolError(f"Python {version} runs only tests of node code, and none is selected")
    python = environment_of(version) / "bin" / "python"
    environment = {
        **scratch(),
        "PYTHONPATH": os.pathsep.join(map(str, roots)),
        "PYTHONDONTWRITEBYTECODE": "",
        "PYTHONHASHSEED": "0",  # all workers must collect the tests in the same order
    }
    command: list[str | Path] = [
        python,
        "-m",
        "pytest",
        "-q",
        "-rfE",  # Python 2.7's pytest does not name the failed tests by itself
        "--durations=10",
        "-p",
        "no:cacheprovider",
        "-p",
        "skips",
    ]
    common.run(*command, *tests, *options, cwd=collection, env=environment)


def limit_open_files() -> None:
    """Lower the soft limit, because Python 2.7 closes every possible descriptor one by one for each subprocess."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(soft, 2048), hard))


def matrix(arguments: list[str]) -> dict[str, tuple[list[str], list[str]]]:
    """Return the tests and pytest's options for each Python that runs."""
    if arguments == ["--extra"]:
        found = {"3.6": (ALL_TESTS, []), "2.7": (ALL_TESTS, ["-k", EXHAUSTIVE]), defaults.PYTHON: ([LAB_TESTS], [])}
    elif arguments == ["--oldest"]:
        controller_only = [f"--ignore={path}" for path in NODE_TESTS + TOOL_TESTS]
        found = {"2.7": (ALL_TESTS, ["-k", f"not ({EXHAUSTIVE})"]), "3.10": (ALL_TESTS, controller_only)}
    else:
        found = {defaults.PYTHON: (ALL_TESTS, [f"--ignore={LAB_TESTS}", *IN_PARALLEL])}
    if os.environ.get("PYTHONS") or os.environ.get("TESTS"):
        tests = common.chosen("TESTS", ALL_TESTS)
        return {version: (tests, []) for version in common.chosen("PYTHONS", list(found))}
    return found


def units() -> bool:
    """Run the unit tests on every chosen Python."""
    limit_open_files()
    collection = common.copy_tree("units")
    make_packages(collection)
    runs = {}
    for version, (tests, options) in matrix(sys.argv[1:]).items():
        runs[f"unit tests on Python {version}"] = partial(run_tests, version, collection, tests, options)
    return common.attempt_all(runs)


if __name__ == "__main__":
    common.main(units)
