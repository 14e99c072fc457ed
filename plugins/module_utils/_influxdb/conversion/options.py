# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The options of a conversion. Modules declare them without loading the conversion itself."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401

OPTIONS = {
    "meta_dir": {"type": "path", "required": True},
    "data_dir": {"type": "path", "required": True},
    "wal_dir": {"type": "path", "required": True},
    "index_version": {"type": "str", "default": "inmem"},
    "program": {"type": "path", "default": "/usr/bin/influxd"},
    "user": {"type": "str", "default": "influxdb"},
    "org": {"type": "str"},
    "username": {"type": "str"},
    "password": {"type": "str", "no_log": True},
}  # type: dict[str, dict[str, t.Any]]
