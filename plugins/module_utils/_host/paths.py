# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""File system helpers for paths in any encoding."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import errno
import glob
import os
import re
import shutil

from ansible.module_utils.common.text.converters import to_bytes, to_native

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from . import links


def os_path(text):
    # type: (str) -> str
    """Convert a path for the os module. Python 3.6 assumes ASCII in the C locale."""
    if hasattr(os, "fsdecode"):
        return os.fsdecode(to_bytes(text))
    return to_bytes(text)  # Python 2.7


def path_text(path):
    # type: (str) -> str
    """Convert a path from the os module to text, in any locale."""
    return to_native(to_bytes(path))


def list_dir(directory):
    # type: (str) -> list[str]
    """Return the sorted names in a directory, or [] if it does not exist. Raises FleetError if it cannot be read."""
    try:
        return sorted(os.listdir(directory))
    except OSError as error:
        if error.errno == errno.ENOENT:
            return []
        raise unreadable(directory, error)


def status(path, follow):
    # type: (str, bool) -> t.Optional[os.stat_result]
    """Return the stat result of a path, or None if it does not exist.

    Raises FleetError if it cannot be read, and with follow also for a link to nothing.
    """
    try:
        return os.stat(path) if follow else os.lstat(path)
    except OSError as error:
        if error.errno == errno.ENOENT and not os.path.islink(path):
            return None
        raise unreadable(path, error)


@contextlib.contextmanager
def unless_removed():
    # type: () -> t.Iterator[None]
    """Skip the rest of a block if another process has just removed a file that it uses."""
    try:
        yield
    except EnvironmentError as error:
        if error.errno != errno.ENOENT:
            raise


def unreadable(path, error):
    # type: (str, EnvironmentError) -> FleetError
    return FleetError(
        "{0} cannot be read: {1}".format(path_text(path), error.strerror),
        "a path that can be read",
        "run as root, and check the disk below it",
    )


def move_aside(path, directory):
    # type: (str, str) -> str
    """Move an entry below directory to the same place below DIRECTORY.dbfleet-aside, and return the new path.

    That sibling is usually on the same file system. A name that is taken gets the suffix -2, -3 and so on.
    """
    aside = "{0}.dbfleet-aside".format(directory.rstrip(os.sep))
    first_choice = os.path.join(aside, os.path.relpath(path, directory))
    links.make_dirs(os.path.dirname(first_choice), 0o700)
    dest = first_choice
    number = 1
    while os.path.lexists(dest):
        number += 1
        dest = "{0}-{1}".format(first_choice, number)
    with links.inside(path) as source, links.inside(dest) as target:
        shutil.move(source, target)
    return path_text(dest)


def move_matches_aside(directory, pattern):
    # type: (str, str) -> list[str]
    """Move aside what a glob pattern matches below a directory, and return the new paths."""
    paths = matches(directory, pattern)
    if pattern.startswith("*"):
        # A wildcard skips names that start with a dot, which is valid in the name of a database.
        paths += matches(directory, "." + pattern)
    return [move_aside(path, directory) for path in paths]


def matches(directory, pattern):
    # type: (str, str) -> list[str]
    """Return what a glob pattern matches below a directory, sorted."""
    escaped_directory = re.sub(r"([*?[])", r"[\1]", directory)  # Python 2.7 has no glob.escape
    return sorted(glob.glob(os.path.join(escaped_directory, pattern)))


def free_space(path):
    # type: (str) -> dict[str, int]
    """Return the free and total bytes and the device of the file system for path, which need not exist."""
    while not os.path.exists(path) and path != os.path.dirname(path):
        path = os.path.dirname(path)
    file_system = os.statvfs(path)
    return {
        "free": file_system.f_bavail * file_system.f_frsize,
        "total": file_system.f_blocks * file_system.f_frsize,
        "device": os.stat(path).st_dev,
    }
