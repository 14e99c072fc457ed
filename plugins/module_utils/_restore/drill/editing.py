# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Edits a restored configuration file."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os

from ansible.module_utils.common.text.converters import to_bytes

from ..._host import files


def rewrite(path, text):
    # type: (str, str) -> None
    """Replace a file's text durably, and keep its owner and mode."""
    owner = files.ownership(path)
    files.write_file(io.BytesIO(to_bytes(text)), path, (owner["uid"], owner["gid"], owner["mode"]))
    files.sync_path(os.path.dirname(os.path.realpath(path)))
