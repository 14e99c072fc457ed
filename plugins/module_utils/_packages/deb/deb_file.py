# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the payload of a .deb file."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import re
import subprocess
import tarfile

from ..._errors import FleetError
from ..._host.command import PATH

try:
    from typing import Any, Callable, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def members(path):
    # type: (str) -> Dict[str, str]
    """Return the SHA-256 of each regular file and hard link, by path."""
    found = {}  # type: Dict[str, str]
    _each_member(path, lambda archive, member: _digest_member(archive, member, found))
    return found


def _each_member(path, visit):
    # type: (str, Callable[[tarfile.TarFile, tarfile.TarInfo], None]) -> None
    """Call a function for each member, and read the package to its end."""
    # ansible-test prefers AnsibleModule.run_command, but this code also runs without a module.
    process = subprocess.Popen(  # pylint: disable=ansible-bad-function
        ["dpkg-deb", "--fsys-tarfile", path],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        env={"PATH": PATH, "LC_ALL": "C"},
    )
    broken = ""
    try:
        with tarfile.open(fileobj=process.stdout, mode="r|") as archive:
            for member in archive:
                visit(archive, member)
    except (tarfile.TarError, EOFError, KeyError) as error:
        broken = str(error)
    message = process.communicate()[1].decode("utf-8", "replace")
    if process.returncode != 0 or broken:
        raise FleetError("{0} cannot be read completely: {1}".format(path, message.strip() or broken))


def _digest_member(archive, member, found):
    # type: (tarfile.TarFile, tarfile.TarInfo, Dict[str, str]) -> None
    name = _absolute(member.name)
    if member.islnk():
        found[name] = found[_absolute(member.linkname)]
    elif member.isfile():
        digest = hashlib.sha256()
        content = archive.extractfile(member)  # type: Any
        for block in iter(lambda: content.read(1 << 20), b""):
            digest.update(block)
        found[name] = digest.hexdigest()


def _absolute(name):
    # type: (str) -> str
    return "/" + re.sub(r"^\.?/", "", name)


def contents(path, wanted):
    # type: (str, List[str]) -> Tuple[List[str], Dict[str, str]]
    """Return the absolute paths of a package's files, and the text of the wanted regular files."""
    paths = []  # type: List[str]
    found = {}  # type: Dict[str, str]

    def visit(archive, member):
        # type: (tarfile.TarFile, tarfile.TarInfo) -> None
        name = _absolute(member.name)
        if not member.isdir():
            paths.append(name)
        content = archive.extractfile(member) if member.isfile() and name in wanted else None  # type: Any
        if content:
            found[name] = content.read().decode("utf-8", "replace")

    _each_member(path, visit)
    return paths, found
