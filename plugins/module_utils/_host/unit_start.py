# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds why systemd could not start a unit. Read-only; `root` prefixes absolute paths in tests."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os
import re
import stat

from . import unit_files
from .account import account_for, has_access
from .restart import start_command

try:
    from typing import Any, Callable, Dict, Iterator, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PROPERTIES = "ExecStartPre,ExecStartPost,WorkingDirectory,Requires,BindsTo,RootDirectory,RootImage"
UNUSABLE = {"masked": "is masked", "error": "is invalid", "bad-setting": "is invalid", "not-found": "does not exist"}
"""By LoadState."""


def blockers(shown, run, root=""):
    # type: (Dict[str, List[str]], Callable[[List[str]], Any], str) -> List[str]
    """Return the reasons. shown: the unit's properties."""
    unit = unit_files.after_reload(shown, root)
    state = (
        "masked"
        if unit_files.value(shown, "UnitFileState").startswith("masked")
        else unit_files.value(shown, "LoadState")
    )
    found = ["its unit " + UNUSABLE[state]] if state in UNUSABLE else []
    if not (unit.get("RootDirectory") or unit.get("RootImage")):
        commands = unit_files.commands(unit) + _required(unit, ["ExecStartPre", "ExecStartPost"])
        programs = [
            path for path in _literal([command[0] for command in commands]) if not os.access(root + path, os.X_OK)
        ]
        found += ["its start command {0} does not exist or is not executable".format(path) for path in programs]
        directories = [
            path for path in _literal([unit_files.value(unit, "WorkingDirectory")]) if not os.path.isdir(root + path)
        ]
        found += ["its working directory {0} does not exist".format(path) for path in directories]
    files = [path for path in _literal(unit_files.file_patterns(unit)) if not glob.glob(root + path)]
    return (
        found
        + ["its environment file {0} does not exist".format(path) for path in files]
        + list(_dependencies(shown, run))
    )


def _literal(paths):
    # type: (List[str]) -> List[str]
    """Leave out the paths that are optional, or that systemd completes."""
    return [path for path in paths if path.startswith("/") and "%" not in path]


def start_commands(name, run):
    # type: (str, Callable[[List[str]], Any]) -> List[List[str]]
    """Return the commands that a unit needs to start, each beginning with its program."""
    keys = ["ExecStartPre", "ExecStart", "ExecStartPost"]
    return _required(unit_files.properties(run(["systemctl", "show", name, "--property", ",".join(keys)]).out), keys)


def _required(unit, keys):
    # type: (Dict[str, List[str]], List[str]) -> List[List[str]]
    """Leave out the commands that may fail."""
    texts = [
        text for key in keys for text in unit.get(key, []) if not re.search(r"^[@:+!]*-| ; ignore_errors=yes", text)
    ]
    return unit_files.commands({"ExecStart": texts})


def _dependencies(shown, run):
    # type: (Dict[str, List[str]], Callable[[List[str]], Any]) -> Iterator[str]
    for name in unit_files.words(" ".join(shown.get("Requires", []) + shown.get("BindsTo", []))):
        if re.match(r"\w[\w@.-]*\.service$", name):
            state = unit_files.value(
                unit_files.properties(run(["systemctl", "show", name, "--property", "LoadState"]).out), "LoadState"
            )
            if state in UNUSABLE:
                yield "it requires {0}, which {1}".format(name, UNUSABLE[state])


def denied(shown, process, root=""):
    # type: (Dict[str, List[str]], Dict[str, Any], str) -> List[str]
    """Return a reason if the unit's user cannot execute its start command."""
    program = root + start_command(shown)[0]
    if (
        process["user"] != unit_files.value(shown, "User")
        or not os.path.isfile(program)
        or os.stat(program).st_mode & stat.S_IXOTH
    ):
        return []
    if has_access(account_for(program, process), "x", program):
        return []
    return ["its user {0} cannot execute {1}".format(process["user"], program[len(root) :])]
