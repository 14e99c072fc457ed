# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predicts what a change of package does to the files that define a service. Read-only.

An edited unit, init script or environment file stays across the change, and with keep_unit an unedited one too. A unit
or script that stays may name a file of the old package which the new one lacks, and the service would then not start.

Of a unit, only the paths in its effective start commands count. Of an init script, and of a script of the operator's
that a unit starts, every absolute path outside comment lines counts. A path that a script computes is not seen, nor is
what a further script names.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import service_info, unit_start
from .._host.procfs import read_text
from .deb.conffiles import ListedFile, listed_files  # noqa: F401 (read by type comments)
from .queries import read_only_manager

PATH = re.compile(r"/[\w./+-]+")
SCRIPT_BYTES = 1 << 16
"""A file of this size or more is not read as a script."""
LOGROTATE = "/etc/logrotate.d/"

Reference = collections.namedtuple("Reference", ["file", "path"])
"""A path that a file of the service names."""


def predict(package, manager, run):
    # type: (dict[str, t.Any], str, t.Callable[..., t.Any]) -> dict[str, t.Any]
    """Return kept, dangling, overwritten and unrotated of node_install_info. package: its arguments."""
    name = package["name"]
    service = service_info.service(package["service"], service_info.init_system(run), [], run)
    is_rpm = manager == "rpm"
    packages = read_only_manager(is_rpm, run)

    def is_as_packaged(path):
        # type: (str) -> bool
        return packages.brought(name, path)

    installed = _installed_files(name, is_rpm, run)
    owned = {_normalize(file.path) for file in installed}
    remaining = list(package["files"])
    if not is_rpm:  # dpkg leaves the configuration files that a package no longer has
        remaining += [conffile.path for conffile in packages.conffiles().listed(name)]
    removed = owned - {_normalize(path) for path in remaining}

    files = [path for path in service_info.service_files(service) if os.path.isfile(path) and os.path.getsize(path)]
    kept = [path for path in files if package["keep_unit"] or not is_as_packaged(path)]
    kept_units = [path for path in kept if path in service["unit_files"]]

    # A drop-in can replace the unit's commands, so only the effective ones count.
    started = _paths_in_start_commands(package["service"], run)
    references = [reference for reference in _references_in(kept_units) if reference.path in started]
    kept_scripts = [path for _unit, path in references if _is_script(path) and not is_as_packaged(path)]
    if not service["unit_files"]:
        kept_scripts += [path for path in kept if path in service["scripts"]]
    references += _references_in(kept_scripts)
    dangling = sorted({reference for reference in references if _normalize(reference.path) in removed})

    # The installation leaves the operator's script alone if the packaged one is diverted, or if a link leads to it.
    replaced = {_normalize(file.location) for file in installed}
    packaged_scripts = [path for path in started if os.path.realpath(path) in replaced and _is_script(path)]
    overwritten = {path for path in packaged_scripts if not path.startswith("/etc/") and not is_as_packaged(path)}

    unrotated = _lost_rotations(removed, package["files"])
    if service["unit_files"] and not _names_log_file(kept_units + kept_scripts):
        # The service logs to the journal. An edited file may still rotate what syslog writes.
        unrotated = [path for path in unrotated if not is_as_packaged(path)]

    main_files = service["unit_files"][:1] + service["scripts"]  # the other unit files are drop-ins
    kept_main_files = [path for path in kept if path in main_files]
    return {
        "kept": kept_main_files,
        "dangling": [{"file": reference.file, "path": reference.path} for reference in dangling],
        "overwritten": sorted(overwritten),
        "unrotated": unrotated,
    }


def check_rollback(path, packages, name, service):
    # type: (str, t.Any, str, str) -> list[str]
    """Return the edited start scripts that the package at path replaces. packages: Debs or Rpms.

    Raises FleetError if an edited service file uses a file that the package lacks.
    """
    package = {"name": name, "service": service, "files": packages.describe(path)["files"], "keep_unit": False}
    manager = "rpm" if path.endswith(".rpm") else "dpkg"
    predicted = predict(package, manager, packages.run)
    dangling = predicted["dangling"]
    if dangling:
        problem = "{file} was edited and stays, but it uses {path}, which the rollback package does not have"
        raise FleetError(
            problem.format(**dangling[0]),
            remedy="restore the packaged file and move your settings to a drop-in, or make it start the server directly",
            reason="service-file-dangling",
        )
    return list(predicted["overwritten"])


def _lost_rotations(removed, new_files):
    # type: (set[str], list[str]) -> list[str]
    """Return the removed logrotate files, unless the new package has one. logrotate refuses two rules for one log."""
    if any(path.startswith(LOGROTATE) and not os.path.isdir(path) for path in new_files):
        return []
    return sorted(path for path in removed if path.startswith(LOGROTATE) and os.path.isfile(path))


def _installed_files(name, is_rpm, run):
    # type: (str, bool, t.Callable[..., t.Any]) -> list[ListedFile]
    """Return the files of an installed package, without its directories."""
    query = ["rpm", "-ql", name] if is_rpm else ["dpkg-query", "-L", name]
    return [file for file in listed_files(run(query).out) if not os.path.isdir(file.path)]


def _paths_in_start_commands(service_name, run):
    # type: (str, t.Callable[..., t.Any]) -> list[str]
    paths = []  # type: list[str]
    for command in unit_start.start_commands(service_name, run):
        paths += PATH.findall(" ".join(command))
    return paths


def _references_in(files):
    # type: (list[str]) -> list[Reference]
    """Return the absolute paths that these units or scripts name outside comment lines."""
    references = []  # type: list[Reference]
    for file in files:
        for line in read_text(file).splitlines():
            if not line.lstrip().startswith(("#", ";")):
                references += [Reference(file, path) for path in PATH.findall(line)]
    return references


def _names_log_file(files):
    # type: (list[str]) -> bool
    return any("/var/log/" in reference.path for reference in _references_in(files))


def _normalize(path):
    # type: (str) -> str
    """Resolve the links in a path's directory, because packages spell one file as /lib/NAME or /usr/lib/NAME."""
    return os.path.join(os.path.realpath(os.path.dirname(path)), os.path.basename(path))


def _is_script(path):
    # type: (str) -> bool
    return os.path.isfile(path) and os.path.getsize(path) < SCRIPT_BYTES and read_text(path).startswith("#!")
