# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The package manager interface for containers. A version is installed if the definition names its image."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._host.command import run_command
from .._host.store import read_json
from .._packages.conffiles import NoConffiles
from .._packages.lock import PackageLock
from .._packages.package_manager import Fields, Installed
from .._runtime.container import Container  # noqa: F401
from . import images, pinning, revisions
from .definition import Definition  # noqa: F401
from .definitions import definition_of
from .products import version_of
from .reference import parse


def defined_version(definition):
    # type: (Definition) -> str
    """Return the version of the next start, or "" if only a registry knows it."""
    image = definition.image()
    if image:
        return version_of(definition.engine, image, definition.container.selection["program"])
    return parse(definition.reference()).version


class ImageManager(object):
    """change_id: the swap's. new_path, old_path: the records of its staged images; new_path is "" in a rollback."""

    def __init__(self, container, change_id, new_path, old_path):
        # type: (Container, str, str, str) -> None
        self._container = container
        self._revisions = revisions.of_change(change_id)
        self._new_path = new_path
        self._old_path = old_path
        self._definition = None  # type: t.Optional[Definition]
        self._last_installed = ""
        self.lock = PackageLock()

    @property
    def definition(self):
        # type: () -> Definition
        """The container's definition. It is read at its first use: a call that only follows a swap does not need it."""
        if self._definition is None:
            self._definition = definition_of(self._container)
        return self._definition

    def installed(self, _name):
        # type: (str) -> Installed
        return Installed(self._defined_label(), intact=True)

    def _defined_label(self):
        # type: () -> str
        """Return the defined version, with its revision if the swap changes only that."""
        version = defined_version(self.definition)
        old, new = self._revisions
        if not new:
            return version
        is_version_of_swap = revisions.label(version, old) == read_json(self._old_path)["version"]
        if not is_version_of_swap:
            return version
        image = self.definition.image()
        if image and revisions.revision_of(image) == new:
            return revisions.label(version, new)
        # A third revision means that the former tag has moved. pin() corrects that.
        return revisions.label(version, old)

    def fields(self, path):
        # type: (str) -> Fields
        record = read_json(path)
        return Fields(record.get("name"), record.get("version"))

    def install(self, path):
        # type: (str) -> None
        """Make the definition name a staged image. The running container is saved, and stays as it is."""
        engine = self._container.engine
        record = read_json(path)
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
        """Make the definition name exactly the staged image of its version.

        It can have the right version by a moving tag, or by an image that is gone.
        """
        version = self._defined_label()
        for path in (self._new_path, self._old_path):
            if not path:
                continue
            record = read_json(path)
            if record["version"] == version and not self._is_pinned(path, record):
                self.install(path)

    def _is_pinned(self, path, record):
        # type: (str, dict[str, t.Any]) -> bool
        """Return whether the definition names a staged image as install() would, or as safely."""
        if self.definition.image().get("Id") != record["id"]:
            return False
        reference = self.definition.reference()
        if path == self._old_path:
            return parse(reference).is_fixed or path == self._last_installed
        return bool(reference == record["reference"])

    def changed_at(self, _name):
        # type: (str) -> float
        """Return when the definition's files last changed; 0 without files; infinity if a rebuild has yet to start."""
        # A pull can move the definition's tag to a rebuild, and leaves no time to compare with.
        is_rebuild = bool(self._revisions.new)
        if is_rebuild and self._container.inspect().get("Image") != self.definition.image().get("Id"):
            return float("inf")
        change_times = [os.stat(path).st_ctime for path in self.definition.files]
        return max([0.0] + change_times)

    def conffiles(self):
        # type: () -> NoConffiles
        return NoConffiles(run_command)

    def restore_links(self):
        # type: () -> None
        """Do nothing: an image has no files on the host."""

    def remove(self, names):
        # type: (list[str]) -> None
        """Do nothing: an image displaces no package."""
