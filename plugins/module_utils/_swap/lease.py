# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Holds a stopped service and the package manager's lock until the swap, where a whole cluster must stop first.

A background process does that. It ends when a swap takes over, on request, or after SECONDS, in case the controller is gone.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._host import files
from .._host.job import Lock, detach, wait_until
from .._host.store import make_dir, write_json

try:
    from typing import Any, Callable  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SECONDS = 120.0


class Lease(object):
    def __init__(self, state_dir):
        # type: (str) -> None
        self.log = os.path.join(state_dir, "swap.log")
        self._wanted = os.path.join(state_dir, "hold.json")
        self._lock = Lock(os.path.join(state_dir, "hold.lock"))

    def is_active(self):
        # type: () -> bool
        return not self._lock.is_free()

    def stop(self, make_service, package_lock):
        # type: (Callable[[], Any], Any) -> None
        """Take the package manager's lock, then stop the service and hold it."""
        make_dir(os.path.dirname(self.log))
        self.end()
        package_lock.acquire()
        service, successor = make_service(), make_service()

        def prepare():
            # type: () -> None
            self._lock.take({"pid": os.getpid()})
            successor.adopt(os.getpid())
            successor.hold()

        def wait():
            # type: () -> None
            wait_until(lambda: not os.path.exists(self._wanted), SECONDS)
            successor.release()
            package_lock.release()
            files.remove_file(self._wanted)
            files.remove_file(self._lock.path)

        try:
            write_json(self._wanted, {})
            service.hold()
            service.stop()
            service.stop_by_script()
            package_lock.hand_over(lambda action: detach(action, self.log), prepare, wait)
        finally:
            service.release()

    def end(self):
        # type: () -> None
        if self.is_active():
            files.remove_file(self._wanted)
            wait_until(self._lock.is_free, SECONDS)
