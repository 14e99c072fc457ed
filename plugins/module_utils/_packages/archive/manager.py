# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The package manager interface for archive installs: replaces binaries in place.

All new binaries are written beside the old ones, and the new server must print the expected version, before the first
one is renamed into place. A failure until then leaves the old binaries as they were. The renames are separate steps,
so a marker file shows an installation that was killed in between. Only binaries that are already installed are
replaced, and they keep their owner, mode and, on Python 3, extended attributes. No other file is installed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import stat

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import files
from ..._host.command import run_command
from ..._host.store import read_json, write_json
from ..conffiles import NoConffiles
from ..lock import PackageLock
from ..package_manager import Fields, Installed
from . import installation, tar_file


class ArchiveManager(object):
    """Manages the binaries of one service. While STATE_DIR/archive.json exists, an installation is incomplete."""

    def __init__(self, binary, state_dir, run=run_command, service=None):
        # type: (str, str, t.Callable[..., t.Any], t.Any) -> None
        self._binary = binary
        self._marker = os.path.join(state_dir, "archive.json")
        self._run = run
        self._service = service
        self.lock = PackageLock()

    def restore_links(self):
        # type: () -> None
        """Do nothing: binaries are replaced at the targets of their links."""

    def installed(self, _name):
        # type: (str) -> Installed
        version = installation.version(self._binary, self._run, self._service)
        return Installed(version, intact=not os.path.exists(self._marker))

    def fields(self, path):
        # type: (str) -> Fields
        """Return the name and version in an archive."""
        # The record of node_package, if it matches, saves decompressing the archive.
        record = read_json(path + ".json")
        if record.get("sha256") != files.digest_of(path):
            record = tar_file.describe(path)
        return Fields(record["name"], record["version"])

    def install(self, path, targets=None):
        # type: (str, t.Optional[dict[str, str]]) -> None
        """Replace binaries with those of an archive. targets: their paths by name; by default, the installed ones."""
        targets = targets or installation.binaries(self._binary, self._run)
        was_intact = not os.path.exists(self._marker)
        write_json(self._marker, {"archive": path}, durable=True)
        files.sync_path(os.path.dirname(self._marker))
        try:
            prepared = self._prepare(path, targets)
        except (FleetError, EnvironmentError):
            _discard(targets)
            if was_intact:  # nothing was replaced, so a rollback needs no disk space
                os.unlink(self._marker)
            raise
        for target in prepared:
            os.rename(target + files.NEW, target)
            files.sync_path(os.path.dirname(target))
        os.unlink(self._marker)

    def _prepare(self, path, targets):
        # type: (str, dict[str, str]) -> list[str]
        """Write the new binaries beside their targets, and test the server. Return the targets that the archive has."""
        _discard(targets)
        names = tar_file.extract(path, {name: target + files.NEW for name, target in targets.items()})
        for name in names:
            copy_attributes(targets[name], targets[name] + files.NEW)
        server = os.path.basename(self._binary)
        expected = self.fields(path).version
        reported = installation.version(targets[server] + files.NEW, self._run, self._service)
        if reported != expected:
            problem = "reports version " + reported if reported else "does not run on this host"
            raise FleetError(
                "{0} from {1} {2}".format(server, path, problem), "version " + expected, "use another build"
            )
        return [targets[name] for name in names]

    def changed_at(self, _name):
        # type: (str) -> float
        """Return the Unix time at which the server binary was last replaced or changed."""
        return os.stat(self._binary).st_ctime

    def conffiles(self):
        # type: () -> NoConffiles
        return NoConffiles(self._run)

    def brought(self, _name, _path):
        # type: (str, str) -> bool
        """Return False: unit files always belong to the operator."""
        return False

    def remove(self, names):
        # type: (list[str]) -> None
        """Refuse to remove any package."""
        if names:
            raise FleetError("An archive cannot displace the packages {0}".format(", ".join(names)))


def _discard(targets):
    # type: (dict[str, str]) -> None
    """Remove the new binaries that are not yet in place."""
    for target in targets.values():
        files.discard_new(target)


def copy_attributes(old, new):
    # type: (str, str) -> None
    """Copy owner, mode and extended attributes (capabilities, ACL, SELinux label), and flush the file."""
    status = os.stat(old)
    os.chown(new, status.st_uid, status.st_gid)
    os.chmod(new, stat.S_IMODE(status.st_mode))
    try:
        names = os.listxattr(old)
    except (AttributeError, OSError):  # Python 2.7, or a file system without them
        names = []
    for name in set(names) - {"security.ima", "security.evm"}:  # these describe the old content
        if name not in os.listxattr(new) or os.getxattr(new, name) != os.getxattr(old, name):
            os.setxattr(new, name, os.getxattr(old, name))
    files.sync_path(new)
