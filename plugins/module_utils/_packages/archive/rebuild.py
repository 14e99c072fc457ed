# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Archives as a package format for staging: inspected, unpacked, or built from the installed binaries."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import os
import tarfile

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import links
from ..._host.command import run_command
from ..conffiles import NoConffiles
from ..listing import Listing
from . import installation, tar_file


class Archives(object):
    """The counterpart of Debs and Rpms for the service that runs binary. There is no cache and no repository."""

    ending = tar_file.SUFFIX
    cache = "the staging directory"

    def __init__(self, binary, run=run_command):
        # type: (str, t.Callable[..., t.Any]) -> None
        self.binary = binary
        self.run = run
        self.conffiles = NoConffiles(run)

    def file_name(self, record):
        # type: (dict[str, t.Any]) -> str
        return "{name}_{version}_{arch}".format(**record) + self.ending

    def fields(self, path):
        # type: (str) -> dict[str, str]
        """Return name, version and arch of an archive, which must contain the server, and that server's path."""
        archive = tar_file.describe(path)
        server = os.path.basename(self.binary)
        if server not in archive["binaries"]:
            raise FleetError("{0} does not contain {1}".format(path, server))
        return {"name": archive["name"], "version": archive["version"], "arch": archive["arch"], "binary": self.binary}

    def members(self, path):
        # type: (str) -> dict[str, str]
        """Return the SHA-256 of each file, by name."""
        digests = {}
        for entry in tar_file.entries(path):
            digest = hashlib.sha256()
            chunk = entry.content.read(tar_file.CHUNK)
            while chunk:
                digest.update(chunk)
                chunk = entry.content.read(tar_file.CHUNK)
            digests[entry.name] = digest.hexdigest()
        return digests

    def require_permitted(self, path):
        # type: (str) -> None
        """Accept any archive: no package manager has a say."""

    def unpack(self, path, root):
        # type: (str, str) -> None
        """Unpack the binaries below root, in the directory that the server has on the node."""
        directory = root + os.path.normpath(os.path.dirname(self.binary))
        links.make_dirs(directory, 0o755)  # a test start runs them as the service's user
        destinations = {name: os.path.join(directory, name) for name in tar_file.BINARIES}
        extracted = tar_file.extract(path, destinations)
        os.chmod(root, 0o755)
        for name in extracted:
            os.chmod(destinations[name], 0o755)

    def cached(self, _name):
        # type: (str) -> list[str]
        return []

    def available(self, _name):
        # type: (str) -> Listing
        return Listing([], error="", has_failed=False)

    def installed(self, _name):
        # type: (str) -> dict[str, str]
        """Return name, version and arch of the installed server."""
        return installation.fields(self.binary, self.run)

    def files(self, _name):
        # type: (str) -> list[tuple[str, str]]
        """Return the name and the path of each installed binary."""
        return sorted(installation.binaries(self.binary, self.run).items())

    def build(self, name, files, directory):
        # type: (str, list[tuple[str, str]], str) -> str
        """Pack the installed binaries for a rollback, and return the archive's path."""
        path = os.path.join(directory, "package" + self.ending)
        top = "{name}-{version}/".format(**self.installed(name))
        with tarfile.open(path, "w:gz", compresslevel=1, dereference=True) as archive:
            for binary_name, location in files:
                archive.add(location, top + binary_name)
        return path
