# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks a package's dependencies and file conflicts with dpkg, without changing anything."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import io
import os
import re
import shutil
import tempfile

from ..._host.error_output import failure_text
from .compression import is_readable
from .policy import pins

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

# dpkg checks Depends only after unpacking, so the test package declares it as Pre-Depends.
TESTED_RELATIONS = (
    ("Pre-Depends", "Pre-Depends"),
    ("Depends", "Pre-Depends"),
    ("Conflicts", "Conflicts"),
    ("Breaks", "Breaks"),
)
# The force options make dpkg report all problems instead of the first. A dry run still changes nothing.
DRY_RUN = ["dpkg", "--force-depends", "--force-conflicts", "--force-breaks", "--force-downgrade"]
# dpkg would log a dry run as an installation.
NO_LOG_DRY_RUN = ["--dry-run", "--log=/dev/null"]

DIVERSION = re.compile("(?:local diversion|diversion by [^ ]+) (from|to): (.*)")


def obstacles(package, run):
    # type: (Dict[str, Any], Callable[[List[str]], Any]) -> Dict[str, Any]
    """Return the part of node_install_info's result that is specific to dpkg."""
    searched = run(["dpkg-query", "-S"] + package["files"]).out.splitlines() if package["files"] else []
    displaced = owners(package, searched, run)
    return {
        "status": run(["dpkg-query", "-W", "-f", "${Status}", package["name"]]).out,
        "unmet": unmet(package, [one["name"] for one in displaced], run),
        "unreadable": [members for members in package.get("deb_members", []) if not is_readable(members, run)],
        "displaced": displaced,
        "diverted": diverted(package["files"], searched),
        "pins": pins(package, run),
        "refused": {},
    }


def unmet(package, without, run):
    # type: (Dict[str, Any], List[str], Callable[[List[str]], Any]) -> List[Dict[str, str]]
    """Return the unmet relations, by testing an empty package that has them. Conflicts with the packages in without are ignored."""
    directory = tempfile.mkdtemp(prefix="dbfleet-")
    try:
        os.mkdir(os.path.join(directory, "DEBIAN"))
        with io.open(os.path.join(directory, "DEBIAN", "control"), "w", encoding="utf-8") as control:
            control.write(u"" + control_of(package))
        for path in (directory, directory + "/DEBIAN"):  # dpkg-deb refuses what a strict umask leaves
            os.chmod(path, 0o755)
        built = run(["dpkg-deb", "-b", directory, directory + ".deb"])
        result = run(DRY_RUN + NO_LOG_DRY_RUN + ["--install", directory + ".deb"]) if built.rc == 0 else built
    finally:
        shutil.rmtree(directory)
        if os.path.exists(directory + ".deb"):
            os.remove(directory + ".deb")
    problems = problems_in(result.out + result.err, package["name"])
    if result.rc != 0 and not problems:
        problems = [{"relation": "", "found": failure_text(result)}]
    return [
        one
        for one in problems
        if not (one["found"].split(" ")[0] in without and not one["relation"].startswith("depends"))
    ]


def control_of(package):
    # type: (Dict[str, Any]) -> str
    """Return the control file of an empty package with the same relations."""
    fields = collections.OrderedDict()  # type: Dict[str, List[str]]
    for field, shown in TESTED_RELATIONS:
        if package["relations"].get(field):
            fields.setdefault(shown, []).append(package["relations"][field])
    lines = ["Package: " + package["name"], "Version: " + package["version"], "Architecture: " + package["arch"]]
    lines += ["{0}: {1}".format(field, ", ".join(values)) for field, values in fields.items()]
    return "\n".join(lines + ["Maintainer: dbfleet", "Description: dependency check", ""])


def problems_in(text, name):
    # type: (str, str) -> List[Dict[str, str]]
    """Parse dpkg's unmet relations, such as " influxdb pre-depends on curl" followed by " curl is not installed."."""
    found = []  # type: List[Dict[str, str]]
    for line in text.splitlines():
        relation = re.match(r" {0} (?:pre-)?(depends on|conflicts with|breaks) (.*)".format(re.escape(name)), line)
        if relation:
            found.append({"relation": " ".join(relation.groups()), "found": ""})
        elif found and line.startswith("  "):
            found[-1]["found"] = "; ".join(part for part in (found[-1]["found"], line.strip().rstrip(".")) if part)
    return found


def owners(package, searched, run):
    # type: (Dict[str, Any], List[str], Callable[[List[str]], Any]) -> List[Dict[str, Any]]
    """Return the other packages that own files of this one. searched: the output of dpkg-query -S.

    dpkg does not overwrite such files unless the package declares Replaces.
    """
    held = collections.OrderedDict()  # type: Dict[str, List[str]]
    allowed = re.findall(r"(?:^|,)\s*([^\s,(]+)", package["relations"].get("Replaces") or "")
    for line in searched:
        names, _colon, path = line.partition(": ")
        for name in [] if DIVERSION.match(line) else names.split(", "):
            if name.partition(":")[0] not in [package["name"]] + allowed and not os.path.isdir(path):
                held.setdefault(name, []).append(path)
    return [_owner(name, files, run) for name, files in held.items()]


def diverted(files, searched):
    # type: (List[str], List[str]) -> List[Dict[str, str]]
    """Return the diverted files. dpkg-query prints source and destination on consecutive lines."""
    ends = [match.groups() for match in map(DIVERSION.match, searched) if match]
    pairs = {source[1]: target[1] for source, target in zip(ends, ends[1:]) if (source[0], target[0]) == ("from", "to")}
    return [{"path": path, "to": pairs[path]} for path in sorted(pairs) if path in files]


def _owner(name, files, run):
    # type: (str, List[str], Callable[[List[str]], Any]) -> Dict[str, Any]
    """Describe a conflicting package. needed: why dpkg would refuse to remove it, or ""."""
    version = run(["dpkg-query", "-W", "-f", "${Version}", name]).out
    removal = run(["dpkg"] + NO_LOG_DRY_RUN + ["--remove", name])
    return {"name": name, "version": version, "files": files, "needed": failure_text(removal) if removal.rc else ""}
