# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The files of a trial, in STATE_DIR/trial. The caller may stage the package and the configuration there too.

lock          held by the supervisor and the worker
lease         touched by each call of the module; the trial ends when it is old or gone
status.json   the worker's progress and results
result.json   written when the server and its data are gone
package/      the unpacked package
storage/      the snapshot and the server's directories; a symbolic link if hard links need another file system
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._host.job import Lock
from ..._host.paths import os_path

NAME = "trial"
LEASE = "lease"


class Files(object):
    def __init__(self, state_dir):
        # type: (str) -> None
        self.path = os.path.join(os.path.abspath(os_path(state_dir)), NAME)
        self.lock = Lock(os.path.join(self.path, "lock"))
        self.lease = os.path.join(self.path, LEASE)
        self.status = os.path.join(self.path, "status.json")
        self.result = os.path.join(self.path, "result.json")
        self.log = os.path.join(self.path, "supervisor.log")
        self.package = os.path.join(self.path, "package")
        self.storage = os.path.join(self.path, "storage")
