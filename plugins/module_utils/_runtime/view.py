# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The view: a directory on the host that shows a container's configuration at the paths that the server uses.

Mounts are links to their sources, so edits reach the server and outlast it. Other files are copies, which follow the running container.
Unlike /proc/PID/root, the view keeps its path while the container is stopped or replaced.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import fcntl
import io
import os
import re

from .._host import files, links, procfs
from .._host.paths import list_dir
from .._host.store import make_dir
from .layout import is_below

try:
    from typing import Any, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

DIRECTORY = "/run/dbfleet"
MAX_BYTES = 1 << 20
NAMED_FILE = re.compile(r"(?<![\w.])(/run/secrets/[\w.-]+|/[\w./@+-]+\.(?:conf|toml|ya?ml|json|pem|crt|cert?|key))\b")


@contextlib.contextmanager
def locked(directory):
    # type: (str) -> Iterator[None]
    descriptor = os.open(directory, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)


def refresh(layout, pid, directories):
    # type: (Any, int, List[str]) -> None
    """Show the mounts, the directories, and the configuration and TLS files that these or the server's invocation name."""
    root, process = "/proc/{0}/root".format(pid), procfs.process(pid)
    paths = [path for top in directories for path in _files(root, top)]
    for _level in range(2):
        sources = [inside(root, path) for path in paths] + [
            "/proc/{0}/{1}".format(pid, name) for name in ("cmdline", "environ")
        ]
        named = {path for source in sources for path in NAMED_FILE.findall(procfs.read_text(source))}
        paths = sorted({one for path in named for one in _files(root, os.path.normpath(path))}.union(paths))
    copied = {path: _read(inside(root, path)) for path in paths if not layout.mount_of(path, "target")}
    if process and procfs.alive(process):  # otherwise the listing may be incomplete
        make_dir(layout.root)
        with locked(layout.root):
            _write(layout.root, copied, dict(_links(layout, "/")))


def copies(root):
    # type: (str) -> List[str]
    """Return the server's paths of the files that are not mounted."""
    return sorted(path for path in _entries(root) if not os.path.islink(root + path))


def _entries(root):
    # type: (str) -> List[str]
    paths = [os.path.join(top, name) for top, directories, names in os.walk(root) for name in directories + names]
    return [path[len(root) :] for path in paths if os.path.islink(path) or not os.path.isdir(path)]


def inside(root, path, depth=0):
    # type: (str, str, int) -> str
    """Resolve links as the container does. The kernel would resolve an absolute one on the host."""
    found = "/"
    for name in path.split("/"):
        found = os.path.normpath(os.path.join(found, name))
        if os.path.islink(root + found):
            if depth > links.MAX_LINKS:
                return root + os.devnull
            found = inside(root, os.path.join(os.path.dirname(found), os.readlink(root + found)), depth + 1)[
                len(root) :
            ]
    return root + found


def _files(root, path, levels=2):
    # type: (str, str, int) -> List[str]
    source = inside(root, path)
    if os.path.isdir(source) and levels:
        return [one for name in os.listdir(source) for one in _files(root, os.path.join(path, name), levels - 1)]
    return [path] if os.path.isfile(source) and os.path.getsize(source) <= MAX_BYTES else []


def _read(path):
    # type: (str) -> Tuple[bytes, Tuple[int, int, int]]
    with open(path, "rb") as source:
        info = os.fstat(source.fileno())
        return source.read(MAX_BYTES), (info.st_uid, info.st_gid, info.st_mode & 0o666)


def _links(layout, path):
    # type: (Any, str) -> List[Tuple[str, str]]
    """A mount that has others inside becomes a directory of links."""
    inner = [one["target"] for one in layout.mounts if one["target"] != path and is_below(one["target"], path)]
    source = layout.host_path(path) if layout.mount_of(path, "target") else ""
    if not inner:
        return [(path, source)] if source else []
    names = {os.path.relpath(one, path).partition("/")[0] for one in inner}.union(list_dir(source) if source else ())
    return [pair for name in names for pair in _links(layout, os.path.join(path, name))]


def _write(root, copied, linked):
    # type: (str, Dict[str, Any], Dict[str, str]) -> None
    """Links go first, so that nothing is written through a stale one. A copy has the time 0: it is never an operator's edit."""
    for path in _entries(root):
        if os.readlink(root + path) != linked.get(path) if os.path.islink(root + path) else path not in copied:
            os.unlink(root + path)
    for path in [one for one in linked if not os.path.islink(root + one)]:
        files.remove_entry(root + path)
        make_dir(os.path.dirname(root + path))
        os.symlink(linked[path], root + path)
    for path, (content, owner) in copied.items():
        if not os.path.isfile(root + path) or _read(root + path) != (content, owner):
            files.remove_entry(root + path)
            make_dir(os.path.dirname(root + path))
            files.write_file(io.BytesIO(content), root + path, owner, 0)
