# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import subprocess
import sys

JOB = """
import os
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.threads import thread_pool

pool = thread_pool(2)
total = sum(pool.map(abs, [-1, -2]))
os.write(1, str(total).encode("ascii"))
os._exit(0)
"""


def test_a_job_that_exits_with_an_open_pool_prints_no_warning():
    assert subprocess.check_output([sys.executable, "-c", JOB], stderr=subprocess.STDOUT) == b"3"
