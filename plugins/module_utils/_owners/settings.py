# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds a service's configuration files, and tells which of their settings changed. Values never leave the node."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import os
import re

from ansible.module_utils.common.text.converters import to_bytes

from .jobs import lines, paths

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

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
ASSIGNMENT = re.compile(r"""(?:export\s+|Environment=)?"?([A-Za-z_][\w.-]*)"?\s*(?:=|:\s)\s*([^=\s].*)""")


def files(names, more, root=""):
    # type: (List[str], List[str], str) -> List[str]
    """Return the configuration files of the services and packages with these names, and those of more that exist."""
    listed = [path for name in names for pattern in DIRECTORIES for path in paths(pattern.format(name), root)]
    found = [
        path for path in listed if path.endswith(ENDINGS) and not path.endswith("/default.ini")
    ]  # CouchDB's is not for editing
    found += [pattern.format(name) for name in names for pattern in FILES] + more
    return sorted({path for path in found if path.startswith("/") and os.path.isfile(root + path)})


def digests(path):
    # type: (str) -> Dict[str, str]
    """Return a digest for each SECTION.KEY of a file. Lines that assign nothing count under the empty name."""
    found, section = {}, ""  # type: Dict[str, str], str
    for line in lines(path):
        header, assignment = SECTION.match(line), ASSIGNMENT.match(line)
        if header:
            section = header.group(1).strip() + "."
        else:
            name, value = (section + assignment.group(1), assignment.group(2)) if assignment else ("", line)
            found[name] = hashlib.sha256(to_bytes(found.get(name, "") + value)).hexdigest()
    return found


def changes(before, after):
    # type: (Dict[str, Dict[str, str]], Dict[str, Dict[str, str]]) -> List[Dict[str, Any]]
    """Compare the digests of files, given by path."""
    found = []
    for path in sorted(set(before) | set(after)):
        old, new = before.get(path, {}), after.get(path, {})
        if old != new:
            found.append(
                {
                    "path": path,
                    "change": "created" if path not in before else "edited" if path in after else "removed",
                    "set": sorted(name for name in new if name and new[name] != old.get(name)),
                    "unset": sorted(name for name in old if name and name not in new and path in after),
                }
            )
    return found
