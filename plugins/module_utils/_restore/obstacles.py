# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses a backup whose package cannot be installed on the node as it is now. Read-only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, name_list
from .._host.paths import free_space
from .._packages import installable
from .._packages.deb.rebuild import Debs
from .._packages.rpm.rebuild import Rpms
from .._text import byte_size

CONFLICT = re.compile(r"(?:conflicts with|breaks) (\S+?)(?:-\d\S*)?(?: |$)")
"""A relation in the words of dpkg and rpm. Its group is the other package's name."""
DEPENDENCY = re.compile(r"depends on ([a-z0-9][a-z0-9+.-]*)")


def refuse(path, binary, rivals, run):
    # type: (str, t.Optional[str], list[str], t.Callable[..., t.Any]) -> None
    """Raise FleetError if there is an obstacle. binary: that of an archive. rivals: packages that are removed first."""
    if binary:
        package = {
            "name": "",
            "binary": binary,
            "files": [binary],
            "installed_size": os.path.getsize(path),
        }  # type: t.Any
    else:
        package_format = Rpms if path.endswith(Rpms.ending) else Debs  # type: t.Any
        described = package_format(run).describe(path)
        package = dict(described, version=described["package_version"], files=list(described["files"]))

    survey = installable.describe(package, [], run)
    problems = list(_problems(survey, rivals))
    if problems:
        problem = "The backup's package {0} cannot be installed: {1}".format(
            os.path.basename(path), name_list(problems)
        )
        raise FleetError(problem, remedy=_remedy(survey), reason="package")

    for directory in {os.path.dirname(file) for file in package["files"] if "/bin/" in file}:
        free = free_space(directory)["free"]
        if free < package["installed_size"]:
            problem = "There is not enough disk space for the package: {0} has {1} free".format(
                directory, byte_size(free)
            )
            raise FleetError(problem, byte_size(package["installed_size"]), "free some", reason="space")


def _remedy(survey):
    # type: (dict[str, t.Any]) -> str
    needed = [DEPENDENCY.match(unmet["relation"]) for unmet in survey["unmet"]]
    missing = [match.group(1) for match in needed if match]
    if missing and survey["manager"] == "dpkg":
        return "run apt-get install {0} on the node, and repeat the restore".format(" ".join(missing))
    return "correct that, and repeat the restore"


def _problems(survey, rivals):
    # type: (dict[str, t.Any], list[str]) -> t.Iterator[str]
    for unmet in survey["unmet"]:
        conflict = CONFLICT.match(unmet["relation"])
        if not conflict or conflict.group(1) not in rivals:
            yield "{relation} ({found})".format(**unmet).strip()
    for other in survey["displaced"]:
        if other["name"] not in rivals:
            yield "the package {0} also has {1}".format(other["name"], other["files"][0])
        elif other["needed"]:
            yield "{name} cannot be removed ({needed})".format(**other)
    for file in survey["fixed"]:
        yield "{path} is {why}".format(**file)
