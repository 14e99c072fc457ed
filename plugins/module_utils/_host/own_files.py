# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tells the files that the collection adds to a service's definition from the operator's, which may have similar names."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import fnmatch
import os

NAMES = (
    "dbfleet-deferred.conf",  # deferred_start.py
    "dbfleet-held-[0-9]*.conf",  # hold.py
    "dbfleet-held.conf",  # the same, in 0.2.0
    "dbfleet-restore.conf",  # _restore/start_bar.py
    "dbfleet-series.conf",  # _influxdb/storage/compaction_guard.py
    "*.dbfleet",  # the same, in /etc/default
    "dbfleet-start.conf",  # service.py
    "zz-dbfleet-drill.conf",  # _restore/variables.py
    "zz-dbfleet-drill.env",
)


def is_own(path):
    # type: (str) -> bool
    """Return whether a drop-in or an environment file is one that the collection writes."""
    name = os.path.basename(path)
    return any(fnmatch.fnmatchcase(name, pattern) for pattern in NAMES)
