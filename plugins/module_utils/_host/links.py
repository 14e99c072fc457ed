# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets root work in directories that a service's user can write to, without being redirected by that user's links.

A symbolic link of another user is followed only to what that user owns; links of root and of this process's user lead
anywhere. A directory is then held open and addressed through /proc, so that replacing a part of its path has no effect.

Without /proc, links are still checked, but a path can be replaced after the check. Hard links are not checked.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import errno
import os
import stat

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError

MAX_LINKS = 40
DESCRIPTORS = "/proc/self/fd"


def resolve(path, depth=0):
    # type: (str, int) -> str
    """Return the real path, which need not exist. Raise FleetError for a link that leads out of its owner's files.

    depth counts the links that have led to path.
    """
    if depth > MAX_LINKS:
        raise OSError(errno.ELOOP, os.strerror(errno.ELOOP), path)
    if not os.path.isabs(path):
        path = os.path.join(os.getcwd(), path)
    resolved = os.sep
    for name in path.split(os.sep):
        resolved = os.path.normpath(os.path.join(resolved, name))
        if os.path.islink(resolved):
            resolved = _follow(resolved, depth)
    return resolved


def _follow(link, depth):
    # type: (str, int) -> str
    """Return the real path that a link leads to. Raise FleetError if the link is unsafe."""
    link_owner = os.lstat(link).st_uid
    target = resolve(os.path.join(os.path.dirname(link), os.readlink(link)), depth + 1)
    is_trusted = link_owner in (0, os.geteuid())
    if is_trusted or link_owner == _owner(target):
        return target
    problem = "The symbolic link {0} belongs to uid {1}, and leads to {2}, which does not"
    remedy = "remove it; or, if the service may own the target, give the link to root: chown -h root {0}"
    facts = {"reason": "link-unsafe", "link": link, "target": target}
    raise FleetError(problem.format(link, link_owner, target), remedy=remedy.format(link), **facts)


def _owner(path):
    # type: (str) -> int
    """Return the uid of a path, or of its nearest parent that exists."""
    while not os.path.lexists(path):
        path = os.path.dirname(path)
    return os.lstat(path).st_uid


def unsafe(paths):
    # type: (list[str]) -> list[FleetError]
    """Return the error for each link that resolve() refuses, in these paths or below them."""
    errors = {}
    pending = list(paths)
    searched = set()  # type: set[str]
    while pending:
        try:
            path = resolve(pending.pop())
            if path in searched:
                continue
            for parent, directories, files in os.walk(path):
                entries = [os.path.join(parent, name) for name in directories + files]
                pending += [entry for entry in entries if os.path.islink(entry)]
            searched.add(path)
        except FleetError as error:
            errors[error.facts["link"]] = error
        except OSError:  # a loop, or removed meanwhile
            continue
    return [errors[link] for link in sorted(errors)]


@contextlib.contextmanager
def held(path, follow=True):
    # type: (str, bool) -> t.Iterator[str]
    """Yield a path that keeps naming this file or directory.

    Without follow, the path must be below a held one, and not a link.
    """
    real = resolve(path) if follow else path
    descriptor = os.open(real, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
    has_proc = os.path.isdir(DESCRIPTORS)
    pinned = "{0}/{1}".format(DESCRIPTORS, descriptor) if has_proc else real
    try:
        if follow and has_proc and os.readlink(pinned) != real:
            raise OSError(errno.ENOENT, "It was moved or replaced while it was opened", real)
        yield pinned
    except EnvironmentError as error:
        # An error shall name the path that the user knows, not the one in /proc.
        if error.filename and "{0}/".format(error.filename).startswith(pinned + "/"):
            error.filename = real + error.filename[len(pinned) :]
        raise
    finally:
        os.close(descriptor)


@contextlib.contextmanager
def inside(path):
    # type: (str) -> t.Iterator[str]
    """Yield the path with its directory held. Its last component may still be a link."""
    directory, name = os.path.split(path.rstrip(os.sep))
    with held(directory or os.curdir) as pinned:
        yield os.path.join(pinned, name)


def create(path, mode=0o600):
    # type: (str, int) -> t.Any
    """Return a new file for writing, in place of any file or link of that name."""
    with inside(path) as safe:
        if os.path.lexists(safe):
            os.unlink(safe)
        descriptor = os.open(safe, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    os.fchmod(descriptor, mode)
    return os.fdopen(descriptor, "wb")


def rename(path, dest):
    # type: (str, str) -> None
    """Rename an entry while the directories of both paths are held."""
    with inside(path) as source, inside(dest) as target:
        os.rename(source, target)


def make_dirs(path, mode):
    # type: (str, int) -> None
    """Create a directory and its missing parents with a mode, whatever the umask."""
    path = resolve(path)
    if os.path.isdir(path):
        return
    make_dirs(os.path.dirname(path), mode)
    with inside(path) as safe:
        os.mkdir(safe, 0o700)
        with held(safe, follow=False) as created:
            inherited_setgid = os.stat(created).st_mode & stat.S_ISGID
            os.chmod(created, mode | inherited_setgid)


def tree(path):
    # type: (str) -> t.Iterator[str]
    """Yield an entry and all below it, children first, each in a held directory. Links are not followed."""
    if stat.S_ISDIR(os.lstat(path).st_mode):
        with held(path, follow=False) as directory:
            for name in os.listdir(directory):
                for below in tree(os.path.join(directory, name)):  # pylint: disable=unknown-option-value,use-yield-from
                    yield below
    yield path


def chown_tree(path, uid, gid):
    # type: (str, int, int) -> None
    """Change the owner of an entry and of all below it. A link is changed itself, and not followed."""
    with inside(path) as safe:
        for entry in tree(safe):
            os.lchown(entry, uid, gid)
