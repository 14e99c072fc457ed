# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which files decide a fault test's outcome, so that "make faults" repeats a test only if one of them has changed.

Every test depends on the collection's code, the lab and the fixtures. It also depends on the helpers, other test files
and pages of the manual that it or conftest.py names, directly or through another: in an import, or as the end of a path.
A name that is computed at run time is not seen.
"""

import ast
import hashlib
import os
from collections import defaultdict
from functools import cache
from pathlib import Path, PurePosixPath

SHARED = (
    ".python-version",
    "docs/examples/",
    "galaxy.yml",
    "meta/",
    "playbooks/",
    "plugins/",
    "requirements.txt",
    "roles/",
    "tests/fixtures/",
    "tests/lab/",
    "tests/requirements/",
)
HELPERS = ("tests/faults/", "tests/tools/")
CONFTEST = "tests/faults/conftest.py"
SETTINGS = ("DBFLEET_REPLAY_EVERY", "CORE", "DBFLEET_LAB_ENGINES", "SEEDS", "CHANGES", "HISTORY", "RECORD")
SERVER_DIRECTORIES = ("DBFLEET_BINARIES", "DBFLEET_LAB_PACKAGES", "DBFLEET_LAB_IMAGES")


def settings_digest(environment):
    """Return a digest of the variables that change what a test proves, and of the servers that they provide."""
    settings = {name: environment.get(name) for name in SETTINGS}
    for name in SERVER_DIRECTORIES:
        if environment.get(name):
            directory = Path(environment[name])
            settings[name] = _digest(directory, _files_below(directory))
    return hashlib.sha256(repr(settings).encode()).hexdigest()[:12]


def _files_below(directory):
    """Yield the relative path of each file. Unlike rglob, this follows links to directories."""
    for parent, _directories, names in os.walk(directory, followlinks=True):
        for name in names:
            path = Path(parent, name)
            if path.is_file():
                yield str(path.relative_to(directory))


def digests(root, files):
    """Return a digest of the inputs of each test file. `files` are the checkout's paths, relative to `root`."""
    files = [file for file in files if (root / file).is_file()]
    shared = [file for file in files if file.startswith(SHARED) and not file.endswith(".md")]
    shared_digest = _digest(root, shared)
    by_name = _by_name(files)
    found = {}
    for file in files:
        path = PurePosixPath(file)
        if path.match("tests/faults/test_*.py"):
            found[path.name] = shared_digest + _digest(root, _reached(root, [file, CONFTEST], by_name))
    return found


def _by_name(files):
    """Return the files that a name stands for: a page, a helper, or all files of a helper's directory."""
    found = defaultdict(list)
    for file in files:
        path = PurePosixPath(file)
        if file.startswith(HELPERS):
            found[path.parts[2]].append(file)
        elif path.suffix == ".md":
            found[path.name].append(file)
    return found


def _reached(root, starts, by_name):
    reached = set()
    pending = list(starts)
    while pending:
        file = pending.pop()
        if file in reached:
            continue
        reached.add(file)
        if file.endswith(".py"):
            for name in _names((root / file).read_bytes()):
                pending += by_name[name]
    return reached


@cache
def _names(source):
    """Return the names of files and directories that Python code may refer to."""
    modules = set()
    names = set()
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            modules.update(alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.module:
            modules.add(node.module)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str):
            names.add(node.value.rpartition("/")[2])
    for module in modules:
        package = module.partition(".")[0]
        names.update([package, f"{package}.py"])
    return names


def _digest(root, files):
    digest = hashlib.sha256()
    for file in sorted(files):
        digest.update(file.encode())
        digest.update((root / file).read_bytes())
    return digest.hexdigest()[:12]
