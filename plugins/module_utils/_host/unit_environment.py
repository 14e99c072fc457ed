# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The variables that a service gets at its next start, including edits that systemd has not read yet."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible.module_utils.common.text.converters import to_native

from . import procfs, unit_files

try:
    from typing import Any, Callable, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PROPERTIES = (
    "Id,FragmentPath,DropInPaths,SourcePath,NeedDaemonReload,Environment,EnvironmentFiles,EnvironmentFile,UnsetEnvironment"
    ",Group,SupplementaryGroups"
)


def at_next_start(name, run, root="", files=None):
    # type: (str, Callable[[List[str]], Any], str, Optional[List[str]]) -> Dict[str, str]
    """files: environment files that apply before the unit's own. For an init script, only they count."""
    shown = show(name, run)
    if "Id" not in shown or "SourcePath" in shown:
        return unit_files.script_variables(files or [])
    return of_unit(unit_files.after_reload(shown, root), run, root, dict(of_manager(run), **of_files(files or [], run)))


def of_unit(unit, run, root="", inherited=None):
    # type: (Dict[str, List[str]], Callable[[List[str]], Any], str, Optional[Dict[str, str]]) -> Dict[str, str]
    """Return the variables of a unit's properties or directives. Its files override Environment=."""
    stated, unset = (unit_files.words(" ".join(unit.get(key, []))) for key in ("Environment", "UnsetEnvironment"))
    found = dict(inherited or {}, **unit_files.assignments(stated))
    found.update(of_files(unit_files.environment_files(unit, root), run))
    return {name: value for name, value in found.items() if name not in unset and name + "=" + value not in unset}


def of_manager(run):
    # type: (Callable[[List[str]], Any]) -> Dict[str, str]
    return unit_files.assignments(unit_files.words(to_native(run(["systemctl", "show-environment"]).out)))


def of_files(paths, run):
    # type: (List[str], Callable[[List[str]], Any]) -> Dict[str, str]
    """The version of systemd matters only for a backslash."""
    version = (
        re.findall(r"\d+", run(["systemctl", "--version"]).out)
        if any("\\" in procfs.read_text(path) for path in paths)
        else []
    )
    return unit_files.file_variables(paths, int(version[0]) if version else 0)


def with_another_unit(name, run, overridden, root=""):
    # type: (str, Callable[[List[str]], Any], List[str], str) -> Dict[str, Tuple[str, str]]
    """Return the value and source of each variable that stays when a package replaces the unit. overridden: those of its new file."""
    shown = show(name, run)
    if "Id" not in shown:
        return {}
    drop_ins, unit = unit_files.drop_ins(shown, root), unit_files.value(shown, "Id")
    merged = unit_files.directives(drop_ins, unit)
    sources = {one: path for path in drop_ins for one in of_unit(unit_files.directives([path], unit), run, root)}
    in_files = {one: path for path in unit_files.environment_files(merged, root) for one in of_files([path], run)}
    return {
        one: (value, in_files.get(one) or sources.get(one) or "systemctl show-environment")
        for one, value in of_unit(merged, run, root, of_manager(run)).items()
        if one in in_files or one not in overridden
    }


def show(name, run):
    # type: (str, Callable[[List[str]], Any]) -> Dict[str, List[str]]
    return unit_files.properties(run(["systemctl", "show", name, "--property", PROPERTIES]).out)
