# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks a package's dependencies and file conflicts with dpkg, without changing anything.

dpkg itself judges the relations, in a dry run of an empty package that has them. A failure that cannot be parsed is
reported as unmet too. Another package that owns files of the new one is displaced, unless Replaces names it, in
whichever version. A swap removes a displaced package, so a conflict with it does not count; a dependency on it does.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import io
import os
import re
import shutil
import stat
import tempfile

from ... import _annotations as t  # noqa: F401
from ..._host.error_output import failure_text
from ..package_manager import DISPENSABLE
from .compression import is_readable
from .conffiles import listed_files
from .policy import pins

# Each field, and the field in which the test package declares it. dpkg checks Depends only after unpacking.
TESTED_RELATIONS = (
    ("Pre-Depends", "Pre-Depends"),
    ("Depends", "Pre-Depends"),
    ("Conflicts", "Conflicts"),
    ("Breaks", "Breaks"),
)
# The force options make dpkg report all problems instead of the first. A dry run still changes nothing.
FORCED_DPKG = ["dpkg", "--force-depends", "--force-conflicts", "--force-breaks", "--force-downgrade"]
# dpkg would log a dry run as an installation.
DRY_RUN = ["--dry-run", "--log=/dev/null"]

DIVERSION = re.compile("(?:local diversion|diversion by [^ ]+) (from|to): (.*)")
RELATED_NAME = re.compile(r"(?:^|,)\s*([^\s,(]+)")
"""A package's name in a relationship field, without its version."""


def obstacles(package, run):
    # type: (dict[str, t.Any], t.Callable[[list[str]], t.Any]) -> dict[str, t.Any]
    """Return the part of node_install_info's result that is specific to dpkg."""
    search_lines = []  # type: list[str]
    if package["files"]:
        search_lines = run(["dpkg-query", "-S"] + package["files"]).out.splitlines()
    displaced = owners(package, search_lines, run)
    displaced_names = [owner["name"] for owner in displaced]
    return {
        "status": run(["dpkg-query", "-W", "-f", "${Status}", package["name"]]).out,
        "unmet": unmet(package, displaced_names, run),
        "unreadable": [members for members in package.get("deb_members", []) if not is_readable(members, run)],
        "displaced": displaced,
        "diverted": diverted(package["files"], search_lines),
        "pins": pins(package, run),
        "refused": {},
    }


def unmet(package, displaced_names, run):
    # type: (dict[str, t.Any], list[str], t.Callable[[list[str]], t.Any]) -> list[dict[str, str]]
    """Return the unmet relations, except for conflicts with the displaced packages."""
    result = _dry_run_empty_package(package, run)
    problems = problems_in(result.out + result.err, package["name"])
    if result.rc != 0 and not problems:
        problems = [{"relation": "", "found": failure_text(result)}]

    remaining = []
    for problem in problems:
        other_package = problem["found"].split(" ")[0]
        if problem["relation"].startswith("depends") or other_package not in displaced_names:
            remaining.append(problem)
    return remaining


def _dry_run_empty_package(package, run):
    # type: (dict[str, t.Any], t.Callable[[list[str]], t.Any]) -> t.Any
    """Build an empty package with the same relations, and return the result of its dry run or of the failed build."""
    directory = tempfile.mkdtemp(prefix="dbfleet-")
    control_directory = os.path.join(directory, "DEBIAN")
    empty_package = directory + ".deb"
    try:
        os.mkdir(control_directory)
        with io.open(os.path.join(control_directory, "control"), "w", encoding="utf-8") as control:
            control.write(u"" + control_of(package))
        for path in (directory, control_directory):  # dpkg-deb refuses what a strict umask leaves
            os.chmod(path, 0o755)
        build = run(["dpkg-deb", "-b", directory, empty_package])
        if build.rc != 0:
            return build
        return run(FORCED_DPKG + DRY_RUN + ["--install", empty_package])
    finally:
        shutil.rmtree(directory)
        if os.path.exists(empty_package):
            os.remove(empty_package)


def control_of(package):
    # type: (dict[str, t.Any]) -> str
    """Return the control file of an empty package with the same relations."""
    relations = collections.OrderedDict()  # type: dict[str, list[str]]
    for field, tested_field in TESTED_RELATIONS:
        if package["relations"].get(field):
            relations.setdefault(tested_field, []).append(package["relations"][field])
    lines = ["Package: " + package["name"], "Version: " + package["version"], "Architecture: " + package["arch"]]
    lines += ["{0}: {1}".format(field, ", ".join(values)) for field, values in relations.items()]
    lines += ["Maintainer: dbfleet", "Description: dependency check"]
    return "\n".join(lines) + "\n"


def problems_in(text, name):
    # type: (str, str) -> list[dict[str, str]]
    """Parse dpkg's unmet relations, such as " influxdb pre-depends on curl" followed by "  curl is not installed."."""
    relation_line = re.compile(r" {0} (?:pre-)?(depends on|conflicts with|breaks) (.*)".format(re.escape(name)))
    problems = []  # type: list[dict[str, str]]
    for line in text.splitlines():
        relation = relation_line.match(line)
        if relation:
            problems.append({"relation": " ".join(relation.groups()), "found": ""})
        elif problems and line.startswith("  "):
            problem = problems[-1]
            explanation = line.strip().rstrip(".")
            if problem["found"] and explanation:
                problem["found"] += "; "
            problem["found"] += explanation
    return problems


def owners(package, search_lines, run):
    # type: (dict[str, t.Any], list[str], t.Callable[[list[str]], t.Any]) -> list[dict[str, t.Any]]
    """Return the other packages that own files of this one. search_lines: the output of dpkg-query -S.

    dpkg does not overwrite such files unless the package declares Replaces.
    """
    replaceable = [package["name"]] + RELATED_NAME.findall(package["relations"].get("Replaces") or "")
    files_by_owner = collections.OrderedDict()  # type: dict[str, list[str]]
    for line in search_lines:
        if DIVERSION.match(line):
            continue
        owner_names, _colon, path = line.partition(": ")
        for owner in owner_names.split(", "):
            name, _colon, _architecture = owner.partition(":")
            if name not in replaceable and not os.path.isdir(path):
                files_by_owner.setdefault(owner, []).append(path)
    return [_describe_owner(owner, files, package["files"], run) for owner, files in files_by_owner.items()]


def diverted(files, search_lines):
    # type: (list[str], list[str]) -> list[dict[str, str]]
    """Return those of the files that are diverted, each with its destination."""
    # dpkg-query prints a diversion's source and destination on consecutive lines.
    destinations = {}
    source = None
    for line in search_lines:
        diversion = DIVERSION.match(line)
        if not diversion:
            continue
        direction, path = diversion.groups()
        if direction == "from":
            source = path
        elif source is not None:
            destinations[source] = path
            source = None
    return [{"path": path, "to": destinations[path]} for path in sorted(destinations) if path in files]


def _describe_owner(name, files, new_files, run):
    # type: (str, list[str], list[str], t.Callable[[list[str]], t.Any]) -> dict[str, t.Any]
    """Describe a conflicting package. needed: why dpkg would refuse to remove it, or ""."""
    version = run(["dpkg-query", "-W", "-f", "${Version}", name]).out
    removal = run(["dpkg"] + DRY_RUN + ["--remove", name])
    owned = [file.path for file in listed_files(run(["dpkg-query", "-L", name]).out)]
    programs = [path for path in owned if path not in new_files and _is_program(path)]
    return {
        "name": name,
        "version": version,
        "files": files,
        "needed": failure_text(removal) if removal.rc else "",
        "programs": programs,
    }


def _is_program(path):
    # type: (str) -> bool
    """Return whether a path is an executable that goes with its package. Configuration stays, and examples do not count."""
    if path.startswith(DISPENSABLE + ("/etc/",)) or os.path.islink(path):
        return False
    return os.path.isfile(path) and bool(os.stat(path).st_mode & stat.S_IXUSR)
