# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps InfluxDB 1.x from starting on the directories that a conversion has left, whoever installs it again.

Every 1.x reads node.json in its metadata directory before anything else, and exits with the path if that is a
directory. It does not use the content.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os

from ..._host import files, links

NAME = "node.json"
TEXT = b"""This server was converted to InfluxDB 2 by dbfleet.upgrade. The data of 1.x lacks everything that was written since,
so this directory keeps 1.x from starting.

To continue with 2.x:           install the package influxdb2 again, and restart the service.
To return to 1.x with all data: ansible-playbook dbfleet.upgrade.rollback
To see where the data is:       ansible-playbook dbfleet.upgrade.status

Remove this directory only if you want 1.x without the later writes.
"""


def place(meta_dir):
    # type: (str) -> None
    """Make node.json a directory with a README. A file of that name is kept as node.json.dbfleet."""
    path = os.path.join(meta_dir, NAME)
    owner = files.ownership(meta_dir)
    if os.path.isfile(path):
        links.rename(path, path + ".dbfleet")
    links.make_dirs(path, 0o755)
    files.restore_owner(dict(owner, path=path, below=False))
    files.write_file(io.BytesIO(TEXT), os.path.join(path, "README"), (owner["uid"], owner["gid"], 0o644))


def remove(meta_dir):
    # type: (str) -> None
    """Remove that directory, and put back the file that it has replaced."""
    path = os.path.join(meta_dir, NAME)
    if os.path.isdir(path):
        files.remove_entry(path)
    if os.path.lexists(path + ".dbfleet"):
        links.rename(path + ".dbfleet", path)
