# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Translates paths between a server and its host."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import posixpath

from .. import _annotations as t  # noqa: F401


def is_below(path, top):
    # type: (str, str) -> bool
    """Return whether a path is top or lies inside it. Only the texts are compared."""
    return (path + "/").startswith(top.rstrip("/") + "/")


class Layout(object):
    """Where the host has a container's files.

    mounts: each has a source on the host and a target in the container. root: the view, which has the container's other
    files. Without either, the server runs on the host, and no path changes.
    """

    def __init__(self, mounts=(), root=""):
        # type: (t.Sequence[dict[str, t.Any]], str) -> None
        self.mounts = mounts
        self.root = root

    @classmethod
    def of(cls, selection):
        # type: (dict[str, t.Any]) -> Layout
        """Return the layout of a selection: that result of node_container, or {} for the host."""
        return cls(selection.get("mounts", ()), selection.get("root", ""))

    def mount_of(self, path, side="source"):
        # type: (str, str) -> dict[str, t.Any]
        """Return the innermost mount that has a path, or {}. side: source for a host path, target for a server's."""
        innermost = {}  # type: dict[str, t.Any]
        for mount in self.mounts:
            if not is_below(path, mount[side]):
                continue
            if not innermost or len(mount[side]) >= len(innermost[side]):  # the last of equals counts
                innermost = mount
        return innermost

    def host_path(self, path):
        # type: (str) -> str
        """Return where the host has a server's path: in a mount, or else in the view. A relative path stays."""
        if not (self.root and path.startswith("/")):
            return path
        path = posixpath.normpath(path)
        mount = self.mount_of(path, "target")
        if mount:
            return mount["source"] + path[len(mount["target"]) :]
        return self.root + path

    def server_path(self, path):
        # type: (str) -> str
        """Return the server's path for a result of host_path(). Any other text stays as it is."""
        if self.root and is_below(path, self.root):
            return path[len(self.root) :]
        mount = self.mount_of(path)
        if mount:
            return mount["target"] + path[len(mount["source"]) :]
        return path

    def resolve(self, path):
        # type: (str) -> str
        """Return the source of a mounted path in the view. Any other path names the same file as before."""
        if is_below(path, self.root):
            return self.host_path(self.server_path(path))
        return path

    def is_mounted(self, path):
        # type: (str) -> bool
        """Return whether a host path is outside the container's own file system. Without a container, all are."""
        return not self.root or not is_below(self.resolve(path), self.root)
