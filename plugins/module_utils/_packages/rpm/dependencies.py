# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks a package's dependencies and file conflicts with rpm, without changing anything.

rpm itself judges the relations, in a test installation of an empty package that has them. A failure that cannot be
parsed is reported as unmet too. A dependency is met if it names one of the package's own files, which the empty one
lacks, or if the node has it under SUSE's name. Another package that owns files of the new one is a conflict.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import shutil
import tempfile

from ... import _annotations as t  # noqa: F401
from ..._host.error_output import failure_text
from . import rpm_file
from .policy import Policy

TEST = ["rpm", "-U", "--test", "--oldpackage", "--replacepkgs", "--nodigest", "--nosignature"]
NEEDED = re.compile(r"^\s+(\S+)(?: (.+))? is needed by (\(installed\) )?(\S+)$")
CONFLICT = re.compile(r"^\s+(\S+)(?: .+?)? conflicts with (\(installed\) )?(\S+)$")
OTHER_NAMES = {"shadow-utils": "shadow"}
"""SUSE's names for the dependencies that vendors declare with Red Hat's names."""
NAMED_FILES = 3
"""How many files a conflict names."""


def obstacles(package, run):
    # type: (dict[str, t.Any], t.Callable[[list[str]], t.Any]) -> dict[str, t.Any]
    """Return the part of node_install_info's result that is specific to rpm."""
    installed = run(["rpm", "-q", package["name"]])
    policy = Policy(run)
    return {
        "status": ", ".join(installed.out.split()) if installed.rc == 0 else "",
        "unmet": unmet(package, run) + file_conflicts(package, run),
        "displaced": [],
        "diverted": [],
        "pins": policy.locks(package["name"], package["version"], package["arch"]),
        "refused": policy.refused(),
    }


def unmet(package, run):
    # type: (dict[str, t.Any], t.Callable[[list[str]], t.Any]) -> list[dict[str, str]]
    """Return the unmet relations, by testing an empty package that has them."""
    directory = tempfile.mkdtemp(prefix="dbfleet-")
    try:
        empty_package = os.path.join(directory, "question.rpm")
        rpm_file.write(empty_package, _header_of(package), [])
        result = run(TEST + [empty_package])
    finally:
        shutil.rmtree(directory)

    problems = []
    for line in (result.out + result.err).splitlines():
        parsed = problem(line)
        if parsed:
            problems.append(parsed)
    if result.rc != 0 and not problems:
        problems = [{"relation": "", "found": failure_text(result)}]
    return [parsed for parsed in problems if not _is_met(parsed["relation"], package, run)]


def _header_of(package):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the tags of a package's name, version, architecture and relations."""
    epoch, _colon, version_and_release = package["version"].rpartition(":")
    version, _dash, release = version_and_release.rpartition("-")
    header = rpm_file.relation_tags(package["relations"])
    header.update(NAME=package["name"], ARCH=package["arch"], VERSION=version, RELEASE=release)
    if epoch:
        header["EPOCH"] = [int(epoch)]
    return header


def problem(line):
    # type: (str) -> dict[str, str]
    """Parse a line about an unmet relation. Return {} for any other line."""
    needed = NEEDED.match(line)
    if needed:
        name, constraint, is_needed_by_installed, needing_package = needed.groups()
        requirement = name + " " + constraint if constraint else name
        if is_needed_by_installed:
            found = "{0} needs {1}, which the new version does not provide".format(needing_package, requirement)
            return {"relation": "", "found": found}
        return {"relation": "depends on " + name, "found": "no installed package provides " + requirement}

    conflict = CONFLICT.match(line)
    if conflict:
        name, is_declared_by_installed, declaring_package = conflict.groups()
        other = declaring_package if is_declared_by_installed else name
        return {"relation": "conflicts with " + other, "found": "{0} is installed".format(other)}
    return {}


def _is_met(relation, package, run):
    # type: (str, dict[str, t.Any], t.Callable[[list[str]], t.Any]) -> bool
    """Return whether the package's own files, or a package of another name, meet a relation."""
    _verb, _space, name = relation.rpartition(" ")
    if name in package["files"]:
        return True
    return name in OTHER_NAMES and run(["rpm", "-q", "--whatprovides", OTHER_NAMES[name]]).rc == 0


def file_conflicts(package, run):
    # type: (dict[str, t.Any], t.Callable[[list[str]], t.Any]) -> list[dict[str, str]]
    """Return a conflict with each other package that owns files of this one, which rpm does not overwrite."""
    existing = [path for path in package["files"] if os.path.isfile(path)]
    if not existing:
        return []
    conflicts = []
    owners = run(["rpm", "-qf", "--qf", "%{NAME}\n"] + existing).out.splitlines()
    for owner in sorted(set(owners)):
        # For a file without an owner, rpm prints a sentence.
        if owner == package["name"] or " " in owner:
            continue
        owned = run(["rpm", "-ql", owner]).out.splitlines()
        shared = sorted(set(owned) & set(existing))
        if shared:
            found = "{0} has {1}".format(owner, ", ".join(shared[:NAMED_FILES]))
            conflicts.append({"relation": "conflicts with " + owner, "found": found})
    return conflicts
