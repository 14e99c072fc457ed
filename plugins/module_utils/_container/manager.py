# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The package manager interface for containers. A version is installed if the definition names its image."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._host.command import run_command
from .._host.store import read_json
from .._packages.conffiles import NoConffiles
from .._packages.lock import PackageLock
from .._packages.package_manager import Fields, Installed
from . import images, pinning, revisions
from .definitions import definition_of
from .products import version_of
from .reference import parse

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def defined_version(definition):
    # type: (Any) -> str
    """Return the version of the next start, or "" if only a registry knows it."""
    image, program = definition.image(), definition.container.selection["program"]
    return version_of(definition.engine, image, program) if image else parse(definition.reference()).version


class ImageManager(object):
    """change_id: the swap's. new_path, old_path: its staged images; a rollback has no new one."""

    def __init__(self, container, change_id, new_path, old_path):
        # type: (Any, str, str, str) -> None
        self._container = container
        self._revisions = revisions.of_change(change_id)
        self._new_path = new_path
        self._old_path = old_path
        self._definition = None  # type: Any
        self._last_installed = ""
        self.lock = PackageLock()

    @property
    def definition(self):
        # type: () -> Any
        """A call that only follows a running swap does not need it."""
        self._definition = self._definition or definition_of(self._container)
        return self._definition

    def installed(self, _name):
        # type: (str) -> Installed
        return Installed(self._defined_label(), True)

    def _defined_label(self):
        # type: () -> str
        """Return the defined version, with its revision if the swap changes only that."""
        version = defined_version(self.definition)
        old, new = self._revisions
        if not new or revisions.label(version, old) != read_json(self._old_path)["version"]:
            return version
        # A third revision means that the former tag has moved. pin() corrects that.
        image = self.definition.image()
        is_new = bool(image) and revisions.revision_of(image) == new
        return revisions.label(version, new if is_new else old)

    def fields(self, path):
        # type: (str) -> Fields
        return Fields(*map(read_json(path).get, Fields._fields))

    def install(self, path):
        # type: (str) -> None
        engine, record = self._container.engine, read_json(path)
        images.save_container(self._container)
        images.provide(engine, path)
        if path == self._old_path:
            reference = pinning.for_rollback(self.definition, record)
        else:
            reference = pinning.for_upgrade(engine, record)
        self.definition.set_image(reference)
        self._last_installed = path

    def pin(self):
        # type: () -> None
        """Make the definition name exactly the staged image. It can have the right version by a moving tag, or an image that is gone."""
        version = self._defined_label()
        for path in filter(None, [self._new_path, self._old_path]):
            record = read_json(path)
            if record["version"] == version and not self._is_pinned(path, record):
                self.install(path)

    def _is_pinned(self, path, record):
        # type: (str, Dict[str, Any]) -> bool
        if self.definition.image().get("Id") != record["id"]:
            return False
        reference = self.definition.reference()
        if path == self._old_path:
            return parse(reference).is_fixed or path == self._last_installed
        return bool(reference == record["reference"])

    def changed_at(self, _name):
        # type: (str) -> float
        """Return when the definition last changed. A pull can move its tag to a rebuild, and leaves no time to compare with."""
        if any(self._revisions) and self._container.inspect().get("Image") != self.definition.image().get("Id"):
            return float("inf")
        return max([0.0] + [os.stat(path).st_ctime for path in self.definition.files])

    def conffiles(self):
        # type: () -> NoConffiles
        return NoConffiles(run_command)

    def restore_links(self):
        # type: () -> None
        """An image has no files on the host."""

    def remove(self, names):
        # type: (List[str]) -> None
        """An image displaces nothing."""
