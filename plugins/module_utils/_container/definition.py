# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The base of what defines a container, and so decides which image its next start runs.

A change calls set_image() while the server runs, then stop_command(), replace() and start_command(). Before a running
server gets another image, the container that the definition would create is compared with it once more. A stopped
server is not compared, nor is a return to the image of preflight, so that a rollback stays possible.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os

from ansible.module_utils.common.text.converters import to_bytes

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import files
from .._runtime.container import Container  # noqa: F401
from . import comparison


def unsafe(problem, remedy):
    # type: (str, str) -> FleetError
    """Return the error for a definition that cannot be changed safely."""
    return FleetError(problem, remedy=remedy, reason="container-definition")


def _rewrite(path, text):
    # type: (str, str) -> None
    """Replace a file's text, and keep its owner and mode."""
    owner = files.ownership(path)
    files.write_file(io.BytesIO(to_bytes(text)), path, (owner["uid"], owner["gid"], owner["mode"]))


def require_writable(path):
    # type: (str) -> None
    """Raise FleetError if a file cannot be replaced, or would not outlast a boot."""
    real_path = os.path.realpath(path)
    is_writable = os.access(real_path, os.W_OK) and os.access(os.path.dirname(real_path), os.W_OK)
    if not is_writable or real_path.startswith("/run/"):
        problem = "{0} names the image, but is read-only or temporary".format(path)
        raise unsafe(problem, "define the container in a writable file")


class Definition(object):
    """container: the runtime. described: the engine's description of it."""

    pulls = False
    """Whether each start pulls the image."""

    def __init__(self, container, described):
        # type: (Container, dict[str, t.Any]) -> None
        self.container = container
        self.engine = container.engine
        self.described = described
        self.files = []  # type: list[str]
        self.environ = {}  # type: dict[str, str]
        """The environment of stop_command() and start_command()."""
        self._was_compared = False

    def reference(self):
        # type: () -> str
        """Return the reference to the image of the next start."""
        raise NotImplementedError

    def image(self):
        # type: () -> dict[str, t.Any]
        """Describe the image of the next start; {} if it has not been pulled."""
        return dict(self.engine.inspect("image", self.reference()))

    def edits(self, reference):
        # type: (str) -> dict[str, str]
        """Return the text of each file that changes for another image. Raises FleetError if no edit is safe."""
        return {}

    def rehearse(self, reference):
        # type: (str) -> None
        """Raise FleetError if set_image() would, once the image is pulled."""
        self.edits(reference)

    def set_image(self, reference):
        # type: (str) -> None
        """Make the next start run another image. The running container stays as it is."""
        edits = self.edits(reference)
        self.require_as_planned(reference)
        for path, text in sorted(edits.items()):
            _rewrite(path, text)

    def require_as_planned(self, reference):
        # type: (str) -> None
        """Raise FleetError if the running server is to get another image, and its container would change in more."""
        if not self.container.server():
            return
        running_id = self.container.inspect().get("Image")
        # An automatic rollback returns to the image of preflight. The container that it replaces may be the one that
        # differs.
        preflight_id = self.container.selection.get("image")
        if self.engine.inspect("image", reference).get("Id", "") in (running_id, preflight_id):
            return
        comparison.require_as_planned(self)
        self._was_compared = True

    def require_compared(self):
        # type: () -> None
        """Compare before a stop that set_image() did not precede, as in a resumed change."""
        if not self._was_compared:
            self.require_as_planned(self.reference())

    def forecast(self, running):
        # type: (dict[str, t.Any]) -> comparison.Forecast
        """Return the container that this definition would create now, if it named the image of the running one."""
        raise NotImplementedError

    def image_variables(self):
        # type: () -> list[str]
        """Return the variables through which a start script could choose the image."""
        return []

    def follows_image(self):
        # type: () -> list[str]
        """Return the names of the settings that set_image() changes too."""
        return []

    def variables_behind(self, names):
        # type: (list[str]) -> dict[str, list[str]]
        """Return for each of some settings the variables through which a start script could change it."""
        return {}

    def essentials(self):
        # type: () -> dict[str, str]
        """Return the settings that decide what the server runs on, by name, if they are known without a container."""
        return {}

    def needed_networks(self, connected):
        # type: (list[str]) -> list[str]
        """Return the networks that must exist before a start. connected: those of an earlier container."""
        return connected

    def keeps_container(self):
        # type: () -> bool
        """Return whether the same container runs after a stop and a start, if it has the defined image and settings."""
        return False

    def stop_command(self, seconds):
        # type: (int) -> list[str]
        return list(self.engine.command(["stop", "-t", str(seconds), self.container.name]))

    def replace(self):
        # type: () -> None
        """Give the stopped container the defined image, unless the start does that."""

    def start_command(self):
        # type: () -> list[str]
        return list(self.engine.command(["start", self.container.name]))
