# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predicts what a change of package does to the files that define a service. Read-only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from .._errors import FleetError
from .._host import service_info, unit_start
from .._host.procfs import read_text
from .deb.conffiles import listed_files
from .queries import read_only_manager

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PATH = re.compile(r"/[\w./+-]+")
SCRIPT_BYTES = 1 << 16


def predict(package, manager, run):
    # type: (Dict[str, Any], str, Callable[..., Any]) -> Dict[str, Any]
    """Return kept, dangling, overwritten and unrotated of node_install_info. package: the module's parameters."""
    name = package["name"]
    found = service_info.service(package["service"], service_info.init_system(run), [], run)
    is_rpm = manager == "rpm"
    records = read_only_manager(is_rpm, run)
    listed = run(["rpm", "-ql", name] if is_rpm else ["dpkg-query", "-L", name]).out
    staying = set(
        map(_normal, package["files"] + ([] if is_rpm else [one.path for one in records.conffiles().listed(name)]))
    )
    owned = {_normal(path) for path, _location in listed_files(listed) if not os.path.isdir(path)}
    removed = owned - staying
    files = [path for path in service_info.service_files(found) if os.path.isfile(path) and os.path.getsize(path)]
    kept = [path for path in files if package["keep_unit"] or not records.brought(name, path)]
    # A drop-in can replace the unit's commands, so only the effective ones count.
    units = [path for path in kept if path in found["unit_files"]]
    commands = PATH.findall(
        " ".join(word for one in unit_start.start_commands(package["service"], run) for word in one)
    )
    packaged = [
        path for path in commands if _normal(path) in owned and _is_script(path) and not path.startswith("/etc/")
    ]
    named = [(path, word) for path in units for word in _paths_in(path) if word in commands]
    scripts = [word for _path, word in named if _is_script(word) and not records.brought(name, word)]
    scripts += [path for path in kept if path in found["scripts"] and not found["unit_files"]]
    named += [(path, word) for path in scripts for word in _paths_in(path)]
    logs_to_file = not found["unit_files"] or any(
        "/var/log/" in word for path in units + scripts for word in _paths_in(path)
    )
    return {
        "kept": [path for path in kept if path in found["unit_files"][:1] + found["scripts"]],
        "dangling": [{"file": path, "path": word} for path, word in sorted(set(named)) if _normal(word) in removed],
        "overwritten": sorted({path for path in packaged if not records.brought(name, path)}),
        "unrotated": sorted(path for path in removed if path.startswith("/etc/logrotate.d/") and logs_to_file),
    }


def require_usable(path, packages, name, service):
    # type: (str, Any, str, str) -> None
    """Raise FleetError if an edited file of the service uses a file that the package at path lacks. packages: Debs or Rpms."""
    package = {"name": name, "service": service, "files": packages.describe(path)["files"], "keep_unit": False}
    for one in predict(package, "rpm" if path.endswith(".rpm") else "dpkg", packages.run)["dangling"]:
        raise FleetError(
            "{file} was edited and stays, but it uses {path}, which the rollback package does not have".format(**one),
            remedy="restore the packaged file and move your settings to a drop-in, or make it start the server directly",
            reason="service-file-dangling",
        )


def _normal(path):
    # type: (str) -> str
    """Packages spell one file as /lib/NAME or /usr/lib/NAME."""
    return os.path.join(os.path.realpath(os.path.dirname(path)), os.path.basename(path))


def _is_script(path):
    # type: (str) -> bool
    return os.path.isfile(path) and os.path.getsize(path) < SCRIPT_BYTES and read_text(path).startswith("#!")


def _paths_in(path):
    # type: (str) -> List[str]
    return [
        word
        for line in read_text(path).splitlines()
        if not line.lstrip().startswith(("#", ";"))
        for word in PATH.findall(line)
    ]
