# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The variables that a service gets at its next start, including edits that systemd has not read yet."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible.module_utils.common.text.converters import to_native

from .. import _annotations as t  # noqa: F401
from . import procfs, unit_files

PROPERTIES = (
    "Id,FragmentPath,DropInPaths,SourcePath,NeedDaemonReload,"
    "Environment,EnvironmentFiles,EnvironmentFile,UnsetEnvironment,Group,SupplementaryGroups"
)
UNKNOWN_VERSION = 0


def at_next_start(name, run, root="", files=None):
    # type: (str, t.Callable[[list[str]], t.Any], str, t.Optional[list[str]]) -> dict[str, str]
    """Return the variables that a service will get.

    files: environment files that apply before the unit's own. For an init script, only they count.
    """
    files = files or []
    shown = show(name, run)
    is_init_script = "Id" not in shown or "SourcePath" in shown  # there is no unit, or only a generated one
    if is_init_script:
        return unit_files.script_variables(files)
    unit = unit_files.after_reload(shown, root)
    inherited = of_manager(run)
    inherited.update(of_files(files, run))
    return of_unit(unit, run, root, inherited)


def of_unit(unit, run, root="", inherited=None):
    # type: (dict[str, list[str]], t.Callable[[list[str]], t.Any], str, t.Optional[dict[str, str]]) -> dict[str, str]
    """Return the variables of a unit's properties or directives.

    Its files override Environment=, which overrides inherited. UnsetEnvironment= then removes a NAME or a NAME=VALUE.
    """
    stated = unit_files.words(" ".join(unit.get("Environment", [])))
    unset = unit_files.words(" ".join(unit.get("UnsetEnvironment", [])))
    variables = dict(inherited or {})
    variables.update(unit_files.assignments(stated))
    variables.update(of_files(unit_files.environment_files(unit, root), run))
    return {name: value for name, value in variables.items() if name not in unset and name + "=" + value not in unset}


def of_manager(run):
    # type: (t.Callable[[list[str]], t.Any]) -> dict[str, str]
    """Return the variables that systemd gives to every unit."""
    output = to_native(run(["systemctl", "show-environment"]).out)
    return unit_files.assignments(unit_files.words(output))


def of_files(paths, run):
    # type: (list[str], t.Callable[[list[str]], t.Any]) -> dict[str, str]
    """Return the variables of environment files, as this node's systemd reads them."""
    # The version matters only for a backslash.
    has_backslash = any("\\" in procfs.read_text(path) for path in paths)
    version = _systemd_version(run) if has_backslash else UNKNOWN_VERSION
    return unit_files.file_variables(paths, version)


def _systemd_version(run):
    # type: (t.Callable[[list[str]], t.Any]) -> int
    match = re.search(r"\d+", run(["systemctl", "--version"]).out)
    return int(match.group()) if match else UNKNOWN_VERSION


def with_another_unit(name, run, overridden, root=""):
    # type: (str, t.Callable[[list[str]], t.Any], list[str], str) -> dict[str, tuple[str, str]]
    """Return the value and source of each variable that stays when a package replaces the unit's main file.

    These come from the drop-ins, their environment files and systemd itself. overridden: the variables that the new
    unit's environment file sets. Of those, only the ones in a drop-in's environment file stay.
    """
    shown = show(name, run)
    if "Id" not in shown:
        return {}
    unit_name = unit_files.value(shown, "Id")
    drop_ins = unit_files.drop_ins(shown, root)
    merged = unit_files.directives(drop_ins, unit_name)

    sources = {}
    for path in drop_ins:
        for variable in of_unit(unit_files.directives([path], unit_name), run, root):
            sources[variable] = path
    set_by_files = set()
    for path in unit_files.environment_files(merged, root):
        for variable in of_files([path], run):
            sources[variable] = path
            set_by_files.add(variable)

    remaining = {}
    for variable, value in of_unit(merged, run, root, of_manager(run)).items():
        if variable in set_by_files or variable not in overridden:
            remaining[variable] = (value, sources.get(variable, "systemctl show-environment"))
    return remaining


def show(name, run):
    # type: (str, t.Callable[[list[str]], t.Any]) -> dict[str, list[str]]
    """Return the PROPERTIES of a unit; none on a node without systemd."""
    return unit_files.properties(run(["systemctl", "show", name, "--property", PROPERTIES]).out)
