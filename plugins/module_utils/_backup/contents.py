# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Resolves and measures the paths that a backup is asked to hold."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from .. import _annotations as t  # noqa: F401
from .._host import links
from .._host.paths import os_path, path_text
from .._runtime.layout import is_below
from .writer import allocated

Size = collections.namedtuple("Size", ["length", "on_disk", "largest_file"])
ENTRY_BYTES = 4096
"""The allowance for a directory, or for the last block of a file and its lines in the lists."""


class Contents(object):
    """The real paths of node_backup's options. manifest.py describes the attributes."""

    def __init__(self, options):
        # type: (dict[str, t.Any]) -> None
        self.links = {}  # type: dict[str, str]
        self.absent = []  # type: list[str]
        self.data = {part: self.resolve(path) for part, path in options["data"].items() if path}
        self.configuration = outermost(self.resolve(path) for path in options["configuration"])
        self.supporting = outermost(self.resolve(path) for path in options["supporting"])
        self.placeholders = sorted({self._locate(path) for path in options.get("placeholders", ())})
        self.left_out = options.get("left_out", [])
        self.package = [os_path(path) for path in options["package"]]

    def resolve(self, path):
        # type: (str) -> str
        """Return the real path. Note the links on the way, and whether it exists."""
        real = self._locate(path)
        if not os.path.exists(real):
            self.absent.append(real)
        return real

    def _locate(self, path):
        # type: (str) -> str
        real = links.resolve(os_path(path))
        self.links.update(links_on(os_path(path)))
        return real

    def tops(self):
        # type: () -> list[str]
        """Return the paths that are not within another."""
        return outermost(list(self.data.values()) + self.configuration + self.supporting)

    def described(self):
        # type: () -> dict[str, t.Any]
        """Return the manifest's fields. A part of the data is listed even if it is absent."""
        replaced = list(self.data.values()) + self.configuration
        supporting = []
        for path in outermost(self.supporting):
            if not any(is_below(path, top) for top in replaced):
                supporting.append(path)
        fields = {}  # type: dict[str, t.Any]
        fields["data"] = {part: path_text(path) for part, path in self.data.items()}
        fields["configuration"] = self._existing(self.configuration)
        fields["supporting"] = self._existing(supporting)
        fields["placeholders"] = self._existing(self.placeholders)
        fields["left_out"] = self.left_out
        fields["absent"] = sorted({path_text(path) for path in self.absent})
        fields["links"] = {path_text(link): path_text(target) for link, target in self.links.items()}
        fields["package"] = [path_text(os.path.basename(path)) for path in self.package]
        return fields

    def _existing(self, paths):
        # type: (list[str]) -> list[str]
        return [path_text(path) for path in paths if path not in self.absent]


def links_on(path):
    # type: (str) -> dict[str, str]
    """Return the target of each symbolic link on the way to a path, by the link's own real path."""
    found = {}  # type: dict[str, str]
    paths = [path]
    for pending in paths:  # the list grows
        parent = os.sep
        for name in pending.split(os.sep):
            entry = os.path.normpath(os.path.join(parent, name))
            if os.path.islink(entry) and entry not in found:
                found[entry] = os.readlink(entry)
                paths.append(os.path.join(parent, found[entry]))  # pylint: disable=modified-iterating-list
            parent = os.path.realpath(entry)
    return found


def followed(path, targets):
    # type: (str, dict[str, str]) -> str
    """Return where a path led at the backup. targets: the manifest's links."""
    real = os.sep
    for name in path.split(os.sep):
        real = os.path.normpath(os.path.join(real, name))
        if real in targets:
            real = followed(os.path.join(os.path.dirname(real), targets[real]), targets)
    return real


def outermost(paths):
    # type: (t.Iterable[str]) -> list[str]
    """Return the paths that are not within another, sorted."""
    tops = []  # type: list[str]
    for path in sorted(paths):
        if not any(is_below(path, top) for top in tops):
            tops.append(path)
    return tops


def measure(paths, meter):
    # type: (t.Iterable[str], t.Any) -> Size
    """Estimate the size of a copy of files and directories. Links are followed, but each directory counts once."""
    length = 0
    on_disk = 0
    largest = 0
    visited = set()
    pending = list(paths)
    while pending:
        path = pending.pop()
        meter.add()
        try:
            info = os.stat(path)
            if not os.path.isdir(path):
                length += info.st_size
                file_bytes = allocated(path, info)
                on_disk += file_bytes
                largest = max(largest, file_bytes)
            elif (info.st_dev, info.st_ino) not in visited:
                visited.add((info.st_dev, info.st_ino))
                pending += [os.path.join(path, name) for name in os.listdir(path)]
        except OSError:  # removed meanwhile; the copy reports any other cause
            continue
        on_disk += ENTRY_BYTES
    return Size(length, on_disk, largest)
