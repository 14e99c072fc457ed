# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Where backups are: DIRECTORY/HOST/NAME. Many nodes may share the directory, and each writes only below its HOST."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import errno
import os
import re
import stat

from ansible.module_utils.common.text.converters import to_bytes

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import declared_mounts, procfs
from .._host.mounts import mount_table
from .._host.paths import list_dir, os_path, path_text
from .._runtime.layout import is_below

IN_STATE_DIR = "full-backup"
"""The directory for a backup that an irreversible upgrade takes by default."""
PACKAGE_STAGE = "full-backup-package"
"""In the state directory: the running version's package, while a backup without an upgrade needs it."""
PACKAGE_BESIDE_BACKUPS = ".package"
"""The same in a host's directory of backups, if the state directory has little room."""
TRIAL_CLONE = "full-backup-clone"
"""In the state directory: the files on which CouchDB tries a backup."""
JOB = "full-backup-job"
RESTORE_JOB = "restore-job"
NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]*\Z")
BESIDE_DATA = re.compile(r"[^/]\.dbfleet-")
SQUASHED_ROOT = (99, 65534, 4294967294)
"""The ids of nobody, to whom NFS gives root's files by default."""
VANISHED = "vanished"
"""The reason of the error for a backup that has gone while it was in use."""
SMB = ("cifs", "smb3")
NFS = ("nfs", "nfs4")
SMB_OWN_MODES = frozenset(["unix", "posix", "cifsacl", "modefromsid", "idsfromsid", "dynperm", "multiuser"])
"""With these options, uid and dir_mode need not apply to a new directory."""


def host_directory(directory, host):
    # type: (str, str) -> str
    """Return the directory of an inventory name's backups. Unusual characters are written as in a URL."""
    characters = to_bytes(host).decode("latin-1")
    quoted = re.sub(r"^\.|[^A-Za-z0-9._-]", lambda match: "%{0:02X}".format(ord(match.group())), characters)
    return os.path.join(os_path(directory), os_path(quoted))


def path_of(directory, host, name):
    # type: (str, str, str) -> str
    """Return the path of a backup, which need not exist."""
    if not NAME.match(name):
        expected = "the name of a directory in {0}".format(path_text(host_directory(directory, host)))
        raise FleetError('"{0}" is not the name of a backup'.format(name), expected, reason="directory")
    return os.path.join(host_directory(directory, host), os_path(name))


def backups(directory, host):
    # type: (str, str) -> list[str]
    """Return the names of a host's backups, finished or not, sorted."""
    parent = host_directory(directory, host)
    return [name for name in list_dir(parent) if NAME.match(name) and os.path.isdir(os.path.join(parent, name))]


def require_directory(directory):
    # type: (str) -> None
    """Refuse a directory that is missing. It is never created, because that would hide a missing mount."""
    if not os.path.isabs(directory):
        raise FleetError("The backup directory is {0}".format(directory), "an absolute path", reason="directory")
    if not os.path.isdir(os_path(directory)):
        problem = "There is no directory {0} for backups on the node".format(directory)
        raise FleetError(problem, remedy="mount or create it, or correct fleet_backup_dir", reason="directory")


def require_mounted(directory):
    # type: (str) -> None
    """Refuse a bare mount point. The backup would fill the local disk, and vanish below the mount later."""
    real = os.path.realpath(os_path(directory))
    mounted = os_path(mount_of(directory).point)
    for declared, source in sorted(declared_mounts.declarations().items()):
        point = _resolved(declared)
        if is_below(real, point) and not is_below(mounted, point):
            problem = "{0} is in {1}, but is not mounted".format(path_text(declared), path_text(source))
            raise FleetError(problem, remedy="mount it, or choose another fleet_backup_dir", reason="directory")


def _resolved(point):
    # type: (str) -> str
    """Return the real path of a declared mount point. One that is mounted is not touched, because it may hang."""
    if point in mount_table():
        return point
    return os.path.realpath(point)


def mount_of(path):
    # type: (str) -> procfs.Mount
    """Return the nearest mount that contains a path."""
    real = os.path.realpath(os_path(path))
    above = [mount for mount in procfs.mount_entries() if is_below(real, os_path(mount.point))]
    above.sort(key=lambda mount: len(mount.point))
    if not above:  # the table of a chroot lacks its root
        return procfs.Mount(os.sep, "", "", "", [])
    return above[-1]


@contextlib.contextmanager
def watching(backup):
    # type: (str) -> t.Iterator[None]
    """Replace any error of a block if the backup has gone. Its files would seem to be missing or damaged."""
    try:
        yield
    except Exception:
        if is_reachable(backup):
            raise
        problem = "{0} has gone, or its storage no longer responds".format(path_text(backup))
        remedy = "check the mount and its file server, and repeat the command"
        raise FleetError(problem, remedy=remedy, reason=VANISHED)


def is_reachable(directory):
    # type: (str) -> bool
    """Return whether a directory is there. NFS may still know the attributes of one whose export has gone."""
    try:
        os.listdir(directory)
    except OSError as error:
        return error.errno == errno.EACCES
    return True


def require_apart(directory, paths):
    # type: (str, t.Iterable[str]) -> None
    """Refuse a directory within one of these real paths, which the backup copies and a restore moves."""
    real = os.path.realpath(os_path(directory))
    for path in paths:
        if is_below(real, path):
            problem = "The backup directory {0} is within {1}, which is backed up".format(directory, path_text(path))
            raise FleetError(problem, remedy="choose a fleet_backup_dir outside it", reason="directory")


def require_lasting(directory, state_dir):
    # type: (str, str) -> None
    """Refuse a directory among the collection's own files, which a cleanup removes."""
    real = os.path.realpath(os_path(directory))
    if is_below(real, os.path.realpath(state_dir)) or BESIDE_DATA.search(real):
        problem = "The backup directory {0} is among the files that dbfleet.upgrade.cleanup removes".format(directory)
        remedy = "choose a fleet_backup_dir outside the state directory and any *.dbfleet-* directory"
        raise FleetError(problem, remedy=remedy, reason="directory")


def require_private(path, forbidden=stat.S_IWGRP | stat.S_IWOTH):
    # type: (str, int) -> None
    """Refuse a directory that another user owns, or that has a forbidden permission.

    A backup has secrets, and a package that a restore installs as root.
    """
    info = os.stat(path)
    _require_private(path, info.st_uid, stat.S_IMODE(info.st_mode), forbidden)


def require_private_share(directory):
    # type: (str) -> None
    """Refuse an SMB mount whose options would open a new backup to other users."""
    mount = mount_of(directory)
    if mount.type not in SMB or SMB_OWN_MODES.intersection(mount.options):
        return
    values = dict(option.split("=", 1) for option in mount.options if "=" in option)
    uid = int(values.get("uid", "0"))
    mode = int(values.get("dir_mode", "0700"), 8)
    _require_private(mount.point, uid, mode, forbidden=stat.S_IRWXG | stat.S_IRWXO)


def _require_private(path, uid, mode, forbidden):
    # type: (str, int, int, int) -> None
    is_own = uid in (0, os.geteuid()) + SQUASHED_ROOT
    if is_own and not mode & forbidden:
        return
    kind = mount_of(path).type
    if kind in SMB:
        remedy = "mount it with uid=0,dir_mode=0700"
    elif kind in NFS and not is_own:
        remedy = (
            "on the NFS server, export it with anonuid=65534, or with no_root_squash and without all_squash,"
            " and give this directory to that user with chown -R"
        )
    else:
        remedy = "correct that with chown and chmod, or in the mount's options"
    problem = "{0} belongs to uid {1}, and has mode {2:04o}".format(path_text(path), uid, mode)
    raise FleetError(problem, "a directory of root with mode 0700", remedy, reason="directory")
