# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Pools of threads that start no process."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import multiprocessing
from multiprocessing.pool import ThreadPool


def thread_pool(size):
    # type: (int) -> ThreadPool
    """Return a pool of this many threads."""
    # The pool's locks follow the start method of processes. With the default from Python 3.14 on, they would start
    # a resource tracker: a second interpreter that keeps stderr open, and warns of leaks when a detached job exits.
    if hasattr(multiprocessing, "set_start_method"):  # Python 2.7 always forks
        multiprocessing.set_start_method("fork", force=True)
    return ThreadPool(size)
