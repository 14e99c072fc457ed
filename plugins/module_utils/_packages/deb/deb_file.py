# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the payload of a .deb file."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import re
import subprocess
import tarfile

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.command import PATH

CHUNK = 1 << 20


def members(path):
    # type: (str) -> dict[str, str]
    """Return the SHA-256 of each regular file and hard link, by path."""
    digests = {}  # type: dict[str, str]

    def visit(archive, member):
        # type: (tarfile.TarFile, tarfile.TarInfo) -> None
        name = _absolute(member.name)
        if member.islnk():
            digests[name] = digests[_absolute(member.linkname)]
        elif member.isfile():
            digests[name] = _digest_of(archive.extractfile(member))

    _each_member(path, visit)
    return digests


def contents(path, wanted):
    # type: (str, set[str]) -> tuple[dict[str, int], dict[str, str]]
    """Return the size of each of a package's files and the text of the wanted regular ones, both by absolute path."""
    sizes = collections.OrderedDict()  # type: dict[str, int]
    texts = {}  # type: dict[str, str]

    def visit(archive, member):
        # type: (tarfile.TarFile, tarfile.TarInfo) -> None
        name = _absolute(member.name)
        if not member.isdir():
            sizes[name] = member.size
        if member.isfile() and name in wanted:
            stream = archive.extractfile(member)  # type: t.Any
            texts[name] = stream.read().decode("utf-8", "replace")

    _each_member(path, visit)
    return sizes, texts


def _each_member(path, visit):
    # type: (str, t.Callable[[tarfile.TarFile, tarfile.TarInfo], None]) -> None
    """Call a function for each member, and read the package to its end. Raises FleetError if it is damaged."""
    # ansible-test prefers AnsibleModule.run_command, but this code also runs without a module.
    process = subprocess.Popen(  # pylint: disable=ansible-bad-function
        ["dpkg-deb", "--fsys-tarfile", path],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        env={"PATH": PATH, "LC_ALL": "C"},
    )
    read_error = ""
    try:
        with tarfile.open(fileobj=process.stdout, mode="r|") as archive:
            for member in archive:
                visit(archive, member)
    except (tarfile.TarError, EOFError, KeyError) as error:  # the last for a hard link to an unknown file
        read_error = str(error)
    _output, error_output = process.communicate()
    if process.returncode != 0 or read_error:
        reason = error_output.decode("utf-8", "replace").strip() or read_error
        raise FleetError("{0} cannot be read completely: {1}".format(path, reason))


def _digest_of(stream):
    # type: (t.Any) -> str
    digest = hashlib.sha256()
    chunk = stream.read(CHUNK)
    while chunk:
        digest.update(chunk)
        chunk = stream.read(CHUNK)
    return digest.hexdigest()


def _absolute(name):
    # type: (str) -> str
    """Return the path at which a member is installed."""
    return "/" + re.sub(r"^\.?/", "", name)
