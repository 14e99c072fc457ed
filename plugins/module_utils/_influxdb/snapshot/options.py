# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The options of a snapshot that modules declare without loading the snapshot itself."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401

FILES = ("bolt", "sqlite")
"""The parts of InfluxDB 2 that are single files."""
FILE_OPTIONS = {part + "_path": {"type": "path"} for part in FILES}  # type: dict[str, dict[str, t.Any]]
