# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The view: a directory on the host that shows a container's configuration at the paths that the server uses.

Mounts are links to their sources, so edits reach the server and outlast it. Other files are copies, which follow the
running container. Unlike /proc/PID/root, the view keeps its path while the container is stopped or replaced.

A refresh never writes into a mount, and resolves the container's links inside the container. It copies only files of up
to MAX_BYTES: those in the product's configuration directories, and those that such a file, the server's arguments or
its environment name in the form of NAMED_FILE.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import fcntl
import io
import os
import re

from .. import _annotations as t  # noqa: F401
from .._host import files, links, procfs
from .._host.paths import list_dir
from .._host.store import make_dir
from .layout import (
    Layout,  # noqa: F401
    is_below,
)

DIRECTORY = "/run/dbfleet"
SECRETS = "/run/secrets"
"""Where a container gets its secrets."""
MAX_BYTES = 1 << 20
NAMED_FILE = re.compile(r"(?<![\w.])(/run/secrets/[\w.-]+|/[\w./@+-]+\.(?:conf|toml|ya?ml|json|pem|crt|cert?|key))\b")
NAMING_STEPS = 2
"""How far names are followed: an argument names a configuration file, which names a certificate."""
DIRECTORY_LEVELS = 2

_Copy = collections.namedtuple("_Copy", ["content", "owner"])
"""A file of the container. owner: its uid, gid and mode."""


@contextlib.contextmanager
def locked(directory):
    # type: (str) -> t.Iterator[None]
    """Hold an exclusive lock on a directory, after waiting for any other holder."""
    descriptor = os.open(directory, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)


def root_of(pid):
    # type: (int) -> str
    """Return the host's path to the root directory of a process."""
    return "/proc/{0}/root".format(pid)


def refresh(layout, pid, directories):
    # type: (Layout, int, list[str]) -> None
    """Make the view show a server's mounts, the files in its configuration directories, and the files that it names."""
    root = root_of(pid)
    process = procfs.process(pid)
    paths = []  # type: list[str]
    for directory in directories:
        paths += _files(root, directory)
    for _step in range(NAMING_STEPS):
        paths = sorted(_named_files(pid, paths).union(paths))
    copied = {path: _read(inside(root, path)) for path in paths if not layout.mount_of(path, "target")}
    if not (process and procfs.alive(process)):  # the listing may be incomplete
        return
    make_dir(layout.root)
    with locked(layout.root):
        _write(layout.root, copied, _links(layout, "/"))


def copies(root):
    # type: (str) -> list[str]
    """Return the server's paths of the files in a view that are not mounted."""
    return sorted(path for path in _entries(root) if not os.path.islink(root + path))


def inside(root, path, depth=0):
    # type: (str, str, int) -> str
    """Return the host's path of a container's path, with links resolved as the container does.

    The kernel would resolve an absolute link on the host. A loop of links leads to the container's /dev/null.
    """
    resolved = "/"
    for name in path.split("/"):
        resolved = os.path.normpath(os.path.join(resolved, name))
        if os.path.islink(root + resolved):
            if depth > links.MAX_LINKS:
                return root + os.devnull
            target = os.path.join(os.path.dirname(resolved), os.readlink(root + resolved))
            resolved = inside(root, target, depth + 1)[len(root) :]
    return root + resolved


def is_small_file(path):
    # type: (str) -> bool
    return os.path.isfile(path) and os.path.getsize(path) <= MAX_BYTES


def _entries(root):
    # type: (str) -> list[str]
    """Return the server's paths of the files and links in a view."""
    entries = []
    for parent, directories, names in os.walk(root):
        for name in directories + names:
            path = os.path.join(parent, name)
            if os.path.islink(path) or not os.path.isdir(path):
                entries.append(path[len(root) :])
    return entries


def _files(root, path, levels=DIRECTORY_LEVELS):
    # type: (str, str, int) -> list[str]
    """Return the container's paths of the small files at a path, or up to some levels below it."""
    source = inside(root, path)
    if os.path.isdir(source) and levels:
        paths = []  # type: list[str]
        for name in os.listdir(source):
            paths += _files(root, os.path.join(path, name), levels - 1)
        return paths
    if is_small_file(source):
        return [path]
    return []


def _named_files(pid, paths):
    # type: (int, list[str]) -> set[str]
    """Return the existing files that some files of a container name, or the arguments or variables of its server."""
    root = root_of(pid)
    sources = [inside(root, path) for path in paths]
    sources += ["/proc/{0}/{1}".format(pid, name) for name in ("cmdline", "environ")]
    named = set()  # type: set[str]
    for source in sources:
        named.update(NAMED_FILE.findall(procfs.read_text(source)))
    existing = set()  # type: set[str]
    for path in named:
        existing.update(_files(root, os.path.normpath(path)))
    return existing


def _read(path):
    # type: (str) -> _Copy
    with open(path, "rb") as source:
        info = os.fstat(source.fileno())
        return _Copy(source.read(MAX_BYTES), (info.st_uid, info.st_gid, info.st_mode & 0o666))


def _links(layout, path):
    # type: (Layout, str) -> dict[str, str]
    """Return the links that the view needs at a container's path and below it: the host's path for each."""
    source = layout.host_path(path) if layout.mount_of(path, "target") else ""
    targets = [mount["target"] for mount in layout.mounts]
    inner_targets = [target for target in targets if target != path and is_below(target, path)]
    if source and not inner_targets:
        return {path: source}

    # A directory that has mounts inside becomes a directory of links, even if it is a mount itself.
    names = {os.path.relpath(target, path).partition("/")[0] for target in inner_targets}
    if source:
        names.update(list_dir(source))
    linked = {}  # type: dict[str, str]
    for name in names:
        linked.update(_links(layout, os.path.join(path, name)))
    return linked


def _write(root, copied, linked):
    # type: (str, dict[str, _Copy], dict[str, str]) -> None
    """Make a view have exactly these copies and links. Those that are right already stay."""
    # Links are corrected before any copy is written, so that nothing is written through a stale one.
    for path in _entries(root):
        if os.path.islink(root + path):
            is_stale = os.readlink(root + path) != linked.get(path)
        else:
            is_stale = path not in copied
        if is_stale:
            os.unlink(root + path)

    missing_links = [path for path in linked if not os.path.islink(root + path)]
    for path in missing_links:
        _make_room(root + path)
        os.symlink(linked[path], root + path)

    for path, copy in copied.items():
        if not os.path.isfile(root + path) or _read(root + path) != copy:
            _make_room(root + path)
            # With the time 0, a copy never counts as an operator's edit.
            files.write_file(io.BytesIO(copy.content), root + path, copy.owner, mtime=0)


def _make_room(path):
    # type: (str) -> None
    """Remove whatever is at a path, and create its directory."""
    files.remove_entry(path)
    make_dir(os.path.dirname(path))
