# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the operator should know about a backup's files before it is restored on this node. Read-only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import pwd
import time

from .._backup import groups
from .._backup.meter import Meter
from .._backup.records import Manifest  # noqa: F401
from .._backup.verify import verify_listing
from .._host.paths import os_path, path_text
from .._product_names import product_of
from . import listing, old_settings
from .certificates import UNKNOWN, Certificates
from .records import Files  # noqa: F401
from .relocation import MACHINE

MAX_STRAYS = 3
"""A NAS may add one to every directory."""


def survey_files(backup, manifest):
    # type: (str, Manifest) -> Files
    """Return the result files of node_restore. Raises FleetError if a file of the backup is missing."""
    strays = verify_listing(backup, manifest, Meter())
    expiries = sorted(Certificates(backup, manifest).expiries().items())
    left_out = [file for file in manifest.get("left_out", []) if file["path"]]
    missing = [file for file in left_out if not os.path.exists(os_path(file["path"]))]
    return {
        "strays": strays[:MAX_STRAYS],
        "stray_count": len(strays),
        "expired": [{"path": path_text(path), "time": moment} for path, moment in expiries if moment < time.time()],
        "unread_certificates": [path_text(path) for path, moment in expiries if moment == UNKNOWN],
        "missing": missing,
        "missing_groups": groups.missing(manifest.get("groups", [])),
        "missing_users": missing_users(backup, manifest),
        "old_settings": old_settings.survey(backup, manifest),
    }


def missing_users(backup, manifest):
    # type: (str, Manifest) -> list[str]
    """Return the owners of the data that another machine lacks, and that the package does not create."""
    server = manifest["server"]
    if server.get("container") or manifest.get(MACHINE, {}).get("is_original"):
        return []
    data = [os_path(path) for path in manifest["data"].values()]
    users = {entry["user"] for path, entry in listing.entries(backup) if path in data and entry["user"]}
    if not server.get("binary"):
        users.discard(product_of(manifest["product"]))  # the package creates it
    return sorted(user for user in users if not listing.exists(pwd.getpwnam, user))
