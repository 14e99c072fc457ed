# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets root work in directories that a service's user can write to, without being redirected by that user's symbolic links.

A link of another user is followed only to what that user owns. A directory is then held open and addressed through /proc, so that
replacing a part of its path has no effect.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import errno
import os
import stat

from .._errors import FleetError

try:
    from typing import Any, Iterator, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MAX_LINKS = 40
DESCRIPTORS = "/proc/self/fd"


def resolve(path, depth=0):
    # type: (str, int) -> str
    """Return the real path, which need not exist. Raise FleetError for a link that leads out of its owner's files."""
    if depth > MAX_LINKS:
        raise OSError(errno.ELOOP, os.strerror(errno.ELOOP), path)
    found = os.sep
    for name in os.path.join(os.getcwd() if not os.path.isabs(path) else "", path).split(os.sep):
        found = os.path.normpath(os.path.join(found, name))
        if os.path.islink(found):
            link, owner = found, os.lstat(found).st_uid
            found = resolve(os.path.join(os.path.dirname(link), os.readlink(link)), depth + 1)
            if owner not in (0, os.geteuid()) and owner != _owner(found):
                raise FleetError(
                    "The symbolic link {0} belongs to uid {1}, and leads to {2}, which does not".format(
                        link, owner, found
                    ),
                    remedy="remove it; or, if the service may own the target, give the link to root: chown -h root {0}".format(
                        link
                    ),
                    reason="link-unsafe",
                )
    return found


def _owner(path):
    # type: (str) -> int
    while not os.path.lexists(path):
        path = os.path.dirname(path)
    return os.lstat(path).st_uid


def unsafe(paths):
    # type: (List[str]) -> List[str]
    """Return the error for each link that resolve() refuses, in these paths or below them."""
    found, due, seen = set(), list(paths), set()  # type: Any, List[str], Any
    while due:
        try:
            path = resolve(due.pop())
            for top, directories, names in os.walk(path) if path not in seen else ():
                due += filter(os.path.islink, [os.path.join(top, name) for name in directories + names])
            seen.add(path)
        except FleetError as error:
            found.add(str(error))
        except OSError:  # a loop, or removed meanwhile
            continue
    return sorted(found)


@contextlib.contextmanager
def held(path, follow=True):
    # type: (str, bool) -> Iterator[str]
    """Yield a path that keeps naming this file or directory. Without follow, the path must be below a held one, and not a link."""
    real = resolve(path) if follow else path
    descriptor = os.open(real, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
    pinned = "{0}/{1}".format(DESCRIPTORS, descriptor) if os.path.isdir(DESCRIPTORS) else real
    try:
        if follow and pinned != real and os.readlink(pinned) != real:
            raise OSError(errno.ENOENT, "It was moved or replaced while it was opened", real)
        yield pinned
    except EnvironmentError as error:
        if error.filename and "{0}/".format(error.filename).startswith(pinned + "/"):
            error.filename = real + error.filename[len(pinned) :]
        raise
    finally:
        os.close(descriptor)


@contextlib.contextmanager
def inside(path):
    # type: (str) -> Iterator[str]
    """Yield the path with its directory held. Its last component may still be a link."""
    directory, name = os.path.split(path.rstrip(os.sep))
    with held(directory or os.curdir) as pinned:
        yield os.path.join(pinned, name)


def create(path, mode=0o600):
    # type: (str, int) -> Any
    """Return a new file for writing, in place of any file or link of that name."""
    with inside(path) as safe:
        if os.path.lexists(safe):
            os.unlink(safe)
        descriptor = os.open(safe, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    os.fchmod(descriptor, mode)
    return os.fdopen(descriptor, "wb")


def rename(path, dest):
    # type: (str, str) -> None
    with inside(path) as source, inside(dest) as target:
        os.rename(source, target)


def make_dirs(path, mode):
    # type: (str, int) -> None
    """Create a directory and its missing parents with a mode, whatever the umask."""
    path = resolve(path)
    if not os.path.isdir(path):
        make_dirs(os.path.dirname(path), mode)
        with inside(path) as safe:
            os.mkdir(safe, 0o700)
            with held(safe, follow=False) as created:
                os.chmod(created, mode | os.stat(created).st_mode & stat.S_ISGID)


def tree(path):
    # type: (str) -> Iterator[str]
    """Yield an entry and all below it, children first, each in a held directory. Links are not followed."""
    if stat.S_ISDIR(os.lstat(path).st_mode):
        with held(path, follow=False) as directory:
            for name in os.listdir(directory):
                for below in tree(os.path.join(directory, name)):  # pylint: disable=unknown-option-value,use-yield-from
                    yield below
    yield path


def chown_tree(path, uid, gid):
    # type: (str, int, int) -> None
    with inside(path) as safe:
        for entry in tree(safe):
            os.lchown(entry, uid, gid)
