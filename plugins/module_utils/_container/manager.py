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
from . import images
from .definitions import definition_of
from .products import version_of
from .reference import parse

try:
    from typing import Any, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def defined_version(definition):
    # type: (Any) -> str
    """Return the version of the next start, or "" if only a registry knows it."""
    image, program = definition.image(), definition.container.selection["program"]
    return version_of(definition.engine, image, program) if image else parse(definition.reference()).version


class ImageManager(object):
    """paths: the staged images of the swap."""

    def __init__(self, container, paths):
        # type: (Any, List[str]) -> None
        self._container = container
        self._paths = paths
        self._definition = None  # type: Any
        self.lock = PackageLock()

    @property
    def definition(self):
        # type: () -> Any
        """A call that only follows a running swap does not need it."""
        self._definition = self._definition or definition_of(self._container)
        return self._definition

    def installed(self, _name):
        # type: (str) -> Installed
        return Installed(defined_version(self.definition), True)

    def fields(self, path):
        # type: (str) -> Fields
        return Fields(*map(read_json(path).get, Fields._fields))

    def install(self, path):
        # type: (str) -> None
        engine = self._container.engine
        images.save_container(self._container)
        images.provide(engine, path)
        self.definition.set_image(images.reference_to(engine, read_json(path), self.definition.pulls))

    def pin(self):
        # type: () -> None
        """The definition can name the right version, but by a moving tag, or an image that is gone."""
        version, image = defined_version(self.definition), self.definition.image()
        for path, record in ((path, read_json(path)) for path in self._paths):
            if record["version"] == version and (record["id"], record["reference"]) != (image.get("Id"), self.definition.reference()):
                self.install(path)

    def changed_at(self, _name):
        # type: (str) -> float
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
