# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Holds a stopped service and the package manager's lock until the swap, where a whole cluster must stop first.

A background process does that, and holds hold.lock meanwhile. It ends when hold.json is removed, by a swap that takes
over or on request, and at the latest after SECONDS, in case the controller is gone. It does not start the service.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._host import files
from .._host.job import Lock, detach, wait_until
from .._host.store import make_dir, write_json

SECONDS = 120.0


class Lease(object):
    """The background process of one state directory."""

    def __init__(self, state_dir):
        # type: (str) -> None
        self.log = os.path.join(state_dir, "swap.log")
        self._marker = os.path.join(state_dir, "hold.json")
        self._lock = Lock(os.path.join(state_dir, "hold.lock"))

    def is_active(self):
        # type: () -> bool
        return not self._lock.is_free()

    def stop(self, make_service, package_lock):
        # type: (t.Callable[[], t.Any], t.Any) -> None
        """Take the package manager's lock, stop the service, and leave both to a new background process."""
        make_dir(os.path.dirname(self.log))
        self.end()
        package_lock.acquire()
        # A hold ends with its process, so each of the two processes has its own.
        service = make_service()
        background_service = make_service()

        def spawn(action):
            # type: (t.Callable[[], None]) -> None
            detach(action, self.log)

        def take_over():
            # type: () -> None
            self._lock.take({"pid": os.getpid()})
            background_service.adopt(os.getpid())
            background_service.hold()

        def hold_until_ended():
            # type: () -> None
            wait_until(lambda: not os.path.exists(self._marker), SECONDS)
            background_service.release()
            package_lock.release()
            files.remove_file(self._marker)
            files.remove_file(self._lock.path)

        try:
            write_json(self._marker, {})
            service.hold()
            service.stop()
            service.stop_by_script()
            package_lock.hand_over(spawn, take_over, hold_until_ended)
        finally:
            service.release()

    def end(self):
        # type: () -> None
        """End the background process, if there is one, and wait for that."""
        if self.is_active():
            files.remove_file(self._marker)
            wait_until(self._lock.is_free, SECONDS)
