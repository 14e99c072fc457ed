# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds a service's configuration files, and tells which of their settings changed. Values never leave the node.

One simple parser reads every format line by line: "[section]", and "key = value" or "key: value". It knows no nesting.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import os
import re

from ansible.module_utils.common.text.converters import to_bytes

from .. import _annotations as t  # noqa: F401
from .._host import unit_files
from .jobs import lines, paths

DIRECTORIES = (
    "/etc/{0}/*",
    "/etc/{0}/*.d/*",
    "/opt/{0}/etc/*",
    "/opt/{0}/etc/*.d/*",
    "/opt/{0}/shared/*",
    "/etc/systemd/system/{0}.service.d/*",
)
ENDINGS = (".conf", ".toml", ".yaml", ".yml", ".json", ".ini", ".cfg", ".args")
FILES = ("/etc/default/{0}", "/etc/default/{0}.dbfleet", "/etc/sysconfig/{0}")
SECTION = re.compile(r"\[+([\w. -]+)\]+\s*(?:[#;].*)?$")
ASSIGNMENT = re.compile(r"""(?:export\s+)?"?([A-Za-z_][\w.-]*)"?\s*(?:=|:\s)\s*([^=\s].*)""")
ENVIRONMENT = "Environment="
IN_SERVICE = ("couchdb.maintenance_mode", "false")
"""What the end of a maintenance can leave in local.ini. It is the default, and no setting for a tool to enforce."""


def files(names, more, root=""):
    # type: (list[str], list[str], str) -> list[str]
    """Return the configuration files of the services and packages with these names, and those of more that exist."""
    candidates = list(more)
    for name in names:
        for pattern in DIRECTORIES:
            candidates += [path for path in paths(pattern.format(name), root) if _is_configuration(path)]
        candidates += [pattern.format(name) for pattern in FILES]
    return sorted({path for path in candidates if path.startswith("/") and os.path.isfile(root + path)})


def _is_configuration(path):
    # type: (str) -> bool
    # CouchDB's default.ini is not for editing.
    return path.endswith(ENDINGS) and not path.endswith("/default.ini")


def digests(path):
    # type: (str) -> dict[str, str]
    """Return a digest for each SECTION.KEY of a file. Lines that assign nothing count under the empty name."""
    by_name = {}  # type: dict[str, str]
    section_prefix = ""
    for line in lines(path):
        header = SECTION.match(line)
        if header:
            section_prefix = header.group(1).strip() + "."
            continue
        for name, value in _assignments(line, section_prefix):
            if (name, value) == IN_SERVICE:
                continue
            # The digest of a repeated name covers all its values, in their order.
            by_name[name] = hashlib.sha256(to_bytes(by_name.get(name, "") + value)).hexdigest()
    return by_name


def _assignments(line, section_prefix):
    # type: (str, str) -> list[tuple[str, str]]
    """Return the names and values in a line. A variable of a unit is named Environment=NAME."""
    if line.startswith(ENVIRONMENT):
        variables = unit_files.assignments(unit_files.words(line[len(ENVIRONMENT) :]))
        if variables:
            return [(ENVIRONMENT + name, value) for name, value in variables.items()]
    assignment = ASSIGNMENT.match(line)
    if not assignment:
        return [("", line)]
    return [(section_prefix + assignment.group(1), assignment.group(2))]


def changes(before, after):
    # type: (dict[str, dict[str, str]], dict[str, dict[str, str]]) -> list[dict[str, t.Any]]
    """Compare the digests of files, given by path. Return how each file changed, and the names set and unset in it.

    A missing file equals one without settings. A removed file has no names under unset.
    """
    changed_files = []
    for path in sorted(set(before) | set(after)):
        old = before.get(path, {})
        new = after.get(path, {})
        if old == new:
            continue
        set_names = sorted(name for name in new if name and new[name] != old.get(name))
        unset_names = []  # type: list[str]
        if path not in before:
            change = "created"
        elif path not in after:
            change = "removed"
        else:
            change = "edited"
            unset_names = sorted(name for name in old if name and name not in new)
        changed_files.append({"path": path, "change": change, "set": set_names, "unset": unset_names})
    return changed_files
