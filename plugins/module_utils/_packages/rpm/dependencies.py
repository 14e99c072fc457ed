# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks a package's dependencies and file conflicts with rpm, without changing anything."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import shutil
import tempfile

from ..._host.error_output import failure_text
from . import rpm_file
from .policy import Policy

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

TEST = ["rpm", "-U", "--test", "--oldpackage", "--replacepkgs", "--nodigest", "--nosignature"]
NEEDED = re.compile(r"^\s+(\S+)(?: (.+))? is needed by (\(installed\) )?(\S+)$")
CONFLICT = re.compile(r"^\s+(\S+)(?: .+?)? conflicts with (\(installed\) )?(\S+)$")
OTHER_NAMES = {"shadow-utils": "shadow"}
"""SUSE's names for the dependencies that vendors declare with Red Hat's names."""


def obstacles(package, run):
    # type: (Dict[str, Any], Callable[[List[str]], Any]) -> Dict[str, Any]
    """Return the part of node_install_info's result that is specific to rpm."""
    present, policy = run(["rpm", "-q", package["name"]]), Policy(run)
    return {
        "status": ", ".join(present.out.split()) if present.rc == 0 else "",
        "unmet": unmet(package, run) + shared(package, run),
        "displaced": [],
        "diverted": [],
        "pins": policy.locks(package["name"], package["version"], package["arch"]),
        "refused": policy.refused(),
    }


def unmet(package, run):
    # type: (Dict[str, Any], Callable[[List[str]], Any]) -> List[Dict[str, str]]
    """Return the unmet relations, by testing an empty package that has them."""
    directory = tempfile.mkdtemp(prefix="dbfleet-")
    try:
        path = os.path.join(directory, "question.rpm")
        epoch, _colon, version = package["version"].rpartition(":")
        version, _dash, release = version.rpartition("-")
        header = dict(rpm_file.relation_tags(package["relations"]), NAME=package["name"], ARCH=package["arch"])
        header.update(VERSION=version, RELEASE=release)
        rpm_file.write(path, dict(header, EPOCH=[int(epoch)]) if epoch else header, [])
        result = run(TEST + [path])
    finally:
        shutil.rmtree(directory)
    text = result.out + result.err
    found = [one for one in map(problem, text.splitlines()) if one]
    if result.rc != 0 and not found:
        found = [{"relation": "", "found": failure_text(result)}]
    return [one for one in found if not _is_met(one["relation"].rpartition(" ")[2], package, run)]


def problem(line):
    # type: (str) -> Dict[str, str]
    """Parse a line about an unmet relation. Return {} for any other line."""
    needed, conflict = NEEDED.match(line), CONFLICT.match(line)
    if needed:
        wanted = " ".join(part for part in needed.groups()[:2] if part)
        if needed.group(3):
            return {
                "relation": "",
                "found": "{0} needs {1}, which the new version does not provide".format(needed.group(4), wanted),
            }
        return {"relation": "depends on " + needed.group(1), "found": "no installed package provides " + wanted}
    if conflict:
        other = conflict.group(3 if conflict.group(2) else 1)
        return {"relation": "conflicts with " + other, "found": "{0} is installed".format(other)}
    return {}


def _is_met(name, package, run):
    # type: (str, Dict[str, Any], Callable[[List[str]], Any]) -> bool
    """Return whether the package's own files, or a package of another name, meet the dependency."""
    return name in package["files"] or (
        name in OTHER_NAMES and run(["rpm", "-q", "--whatprovides", OTHER_NAMES[name]]).rc == 0
    )


def shared(package, run):
    # type: (Dict[str, Any], Callable[[List[str]], Any]) -> List[Dict[str, str]]
    """Return the other packages that own files of this one, which rpm does not overwrite."""
    present = [path for path in package["files"] if os.path.isfile(path)]
    names = set(run(["rpm", "-qf", "--qf", "%{NAME}\n"] + present).out.splitlines()) if present else set()
    others = sorted(name for name in names if name != package["name"] and " " not in name)
    held = [(name, sorted(set(run(["rpm", "-ql", name]).out.splitlines()) & set(present))) for name in others]
    return [
        {"relation": "conflicts with " + name, "found": "{0} has {1}".format(name, ", ".join(files[:3]))}
        for name, files in held
        if files
    ]
