# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The package manager interface for archive installs: replaces binaries in place."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import stat

from ..._errors import FleetError
from ..._host import files
from ..._host.command import run_command
from ..._host.store import read_json, write_json
from ..conffiles import NoConffiles
from ..lock import PackageLock
from ..package_manager import Fields, Installed
from . import installation, tar_file

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


class ArchiveManager(object):
    """Manages the binaries of one service. While STATE_DIR/archive.json exists, an installation is incomplete."""

    def __init__(self, binary, state_dir, run=run_command, service=None):
        # type: (str, str, Callable[..., Any], Any) -> None
        self._binary = binary
        self._marker = os.path.join(state_dir, "archive.json")
        self._run = run
        self._service = service
        self.lock = PackageLock()

    def restore_links(self):
        # type: () -> None
        """Binaries are replaced at the targets of their links."""

    def installed(self, _name):
        # type: (str) -> Installed
        return Installed(installation.version(self._binary, self._run, self._service), not os.path.exists(self._marker))

    def fields(self, path):
        # type: (str) -> Fields
        """Use the record of node_package if it matches, which saves decompressing the archive."""
        record = read_json(path + ".json")
        found = record if record.get("sha256") == files.digest_of(path) else tar_file.describe(path)
        return Fields(found["name"], found["version"])

    def install(self, path, targets=None):
        # type: (str, Optional[Dict[str, str]]) -> None
        """Write all new binaries beside the old ones (targets, by name), test the server binary, then rename them into place."""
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
        # type: (str, Dict[str, str]) -> List[str]
        _discard(targets)
        names = tar_file.extract(path, {name: target + files.NEW for name, target in targets.items()})
        for name in names:
            copy_attributes(targets[name], targets[name] + files.NEW)
        server, expected = os.path.basename(self._binary), self.fields(path).version
        found = installation.version(targets[server] + files.NEW, self._run, self._service)
        if found != expected:
            problem = "reports version " + found if found else "does not run on this host"
            raise FleetError(
                "{0} from {1} {2}".format(server, path, problem), "version " + expected, "use another build"
            )
        return [targets[name] for name in names]

    def changed_at(self, _name):
        # type: (str) -> float
        return os.stat(self._binary).st_ctime

    def conffiles(self):
        # type: () -> NoConffiles
        return NoConffiles(self._run)

    def brought(self, _name, _path):
        # type: (str, str) -> bool
        """Unit files always belong to the operator."""
        return False

    def remove(self, names):
        # type: (List[str]) -> None
        if names:
            raise FleetError("An archive cannot displace the packages {0}".format(", ".join(names)))


def _discard(targets):
    # type: (Dict[str, str]) -> None
    for target in targets.values():
        files.discard_new(target)


def copy_attributes(old, new):
    # type: (str, str) -> None
    """Copy owner, mode and extended attributes (capabilities, ACL, SELinux label), and flush the file."""
    info = os.stat(old)
    os.chown(new, info.st_uid, info.st_gid)
    os.chmod(new, stat.S_IMODE(info.st_mode))
    try:
        names = os.listxattr(old)
    except (AttributeError, OSError):  # Python 2.7, or a file system without them
        names = []
    for name in set(names) - {"security.ima", "security.evm"}:  # these describe the old content
        if name not in os.listxattr(new) or os.getxattr(new, name) != os.getxattr(old, name):
            os.setxattr(new, name, os.getxattr(old, name))
    files.sync_path(new)
