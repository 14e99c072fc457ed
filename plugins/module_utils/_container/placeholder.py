# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps a server's container from starting until a restore allows it, also after a kill or a reboot.

A stopped container can still be started by its restart policy. So it is replaced by a placeholder, which cannot start.
That has its name, so neither Compose nor a script can create the server, and it keeps the volumes from being removed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host.job import wait_until
from .._runtime.container import Container
from .._runtime.engine import labels
from .._runtime.launcher import MARK
from .plain import REMOVAL_SECONDS, SUCCESSOR

LABEL = "dbfleet.restore"
ENTRY_POINT = "/a-restore-is-unfinished"
"""No image has it, so the error of a start shows the name."""


class HeldContainer(Container):
    """A container that may be gone, or replaced by the placeholder. It then counts as its model: see saved()."""

    def __init__(self, selection):
        # type: (dict[str, t.Any]) -> None
        super(HeldContainer, self).__init__(selection)
        self.model = {}  # type: dict[str, t.Any]

    def inspect(self):
        # type: () -> dict[str, t.Any]
        described = super(HeldContainer, self).inspect()
        if described and LABEL in labels(described):
            return {}
        return described

    def saved(self):
        # type: () -> dict[str, t.Any]
        return self.model

    def is_held(self):
        # type: () -> bool
        described = super(HeldContainer, self).inspect()
        return bool(described) and LABEL in labels(described)

    def hold(self, image_id, volumes):
        # type: (str, list[str]) -> None
        """Replace the container, whose server must be down, by the placeholder."""
        self._remove(self.name + SUCCESSOR)
        if self.is_held():
            return
        self._remove(self.name)
        options = ["--name", self.name, "--label", MARK, "--label", LABEL, "--network=none"]
        options += ["--volume={0}:/held/{0}:ro".format(volume) for volume in volumes]
        self.engine.call(["create"] + options + ["--entrypoint", ENTRY_POINT, image_id])

    def release(self):
        # type: () -> None
        """Free the name of the placeholder, or of a container that a kill may have left half created."""
        if self.is_held():
            self.engine.call(["rm", "--volumes", self.name])  # only the empty ones that the image declares
        else:
            self._remove(self.name)

    def _remove(self, name):
        # type: (str) -> None
        if not self.engine.inspect("container", name):
            return
        result = self.engine.attempt(["rm", "--force", name])  # with --rm, the engine may be removing it already
        if not wait_until(lambda: not self.engine.inspect("container", name), REMOVAL_SECONDS):
            raise FleetError("The container {0} cannot be removed: {1}".format(name, self.engine.error_of(result)))
