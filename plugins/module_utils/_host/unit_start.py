# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds why systemd could not start a unit. Read-only; `root` prefixes absolute paths in tests.

It reports a unit or a required service that is masked, invalid or missing, and a start command, working directory or
environment file that is missing. The paths are those that count after a reload of systemd.

It does not check what the unit marks as optional, paths that are relative or have a specifier, or the commands and the
working directory of a unit with its own root directory. Nothing is started, so a command that would fail passes.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os
import re
import stat

from .. import _annotations as t  # noqa: F401
from . import unit_files
from .account import account_for, has_access
from .restart import start_command

PROPERTIES = "ExecStartPre,ExecStartPost,WorkingDirectory,Requires,BindsTo,RootDirectory,RootImage"
UNUSABLE = {"masked": "is masked", "error": "is invalid", "bad-setting": "is invalid", "not-found": "does not exist"}
"""By LoadState."""
MAY_FAIL = r"^[@:+!]*-| ; ignore_errors=yes"
"""Marks a command whose failure systemd ignores, in a directive or in a property."""


def blockers(shown, run, root=""):
    # type: (dict[str, list[str]], t.Callable[[list[str]], t.Any], str) -> list[str]
    """Return the reasons why a unit cannot start. shown: its properties."""
    unit = unit_files.after_reload(shown, root)
    reasons = []
    is_masked = unit_files.value(shown, "UnitFileState").startswith("masked")
    state = "masked" if is_masked else unit_files.value(shown, "LoadState")
    if state in UNUSABLE:
        reasons.append("its unit " + UNUSABLE[state])

    has_own_root = unit.get("RootDirectory") or unit.get("RootImage")
    if not has_own_root:
        for command in unit_files.commands(unit) + _required_commands(unit, ["ExecStartPre", "ExecStartPost"]):
            program = command[0]
            if _is_literal(program) and not os.access(root + program, os.X_OK):
                reasons.append("its start command {0} does not exist or is not executable".format(program))
        directory = unit_files.value(unit, "WorkingDirectory")
        if _is_literal(directory) and not os.path.isdir(root + directory):
            reasons.append("its working directory {0} does not exist".format(directory))

    for pattern in unit_files.file_patterns(unit):
        if _is_literal(pattern) and not glob.glob(root + pattern):
            reasons.append("its environment file {0} does not exist".format(pattern))
    reasons.extend(_unusable_dependencies(shown, run))
    return reasons


def _is_literal(path):
    # type: (str) -> bool
    """Return whether a path is neither optional ("-/path") nor one that systemd completes."""
    return path.startswith("/") and "%" not in path


def start_commands(name, run):
    # type: (str, t.Callable[[list[str]], t.Any]) -> list[list[str]]
    """Return the commands that a unit needs to start, each beginning with its program."""
    keys = ["ExecStartPre", "ExecStart", "ExecStartPost"]
    shown = unit_files.properties(run(["systemctl", "show", name, "--property", ",".join(keys)]).out)
    return _required_commands(shown, keys)


def _required_commands(unit, keys):
    # type: (dict[str, list[str]], list[str]) -> list[list[str]]
    """Return the commands of these directives, without those that may fail."""
    texts = []  # type: list[str]
    for key in keys:
        texts += [text for text in unit.get(key, []) if not re.search(MAY_FAIL, text)]
    return unit_files.commands({"ExecStart": texts})


def _unusable_dependencies(shown, run):
    # type: (dict[str, list[str]], t.Callable[[list[str]], t.Any]) -> t.Iterator[str]
    """Yield a reason for each required service that systemd cannot load. Other types of unit are not checked."""
    for name in unit_files.words(" ".join(shown.get("Requires", []) + shown.get("BindsTo", []))):
        if not re.match(r"\w[\w@.-]*\.service$", name):
            continue
        dependency = unit_files.properties(run(["systemctl", "show", name, "--property", "LoadState"]).out)
        state = unit_files.value(dependency, "LoadState")
        if state in UNUSABLE:
            yield "it requires {0}, which {1}".format(name, UNUSABLE[state])


def denied(shown, process, root=""):
    # type: (dict[str, list[str]], dict[str, t.Any], str) -> list[str]
    """Return a list with one reason if the unit's user cannot execute its start command, or else [].

    process is the running server. The check needs it to run as the unit's user.
    """
    program = start_command(shown)[0]
    path = root + program
    if process["user"] != unit_files.value(shown, "User") or not os.path.isfile(path):
        return []
    may_anyone_execute = os.stat(path).st_mode & stat.S_IXOTH
    if may_anyone_execute or has_access(account_for(path, process), "x", path):
        return []
    return ["its user {0} cannot execute {1}".format(process["user"], program)]
