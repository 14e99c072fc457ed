# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module in the task's process if possible."""

from __future__ import annotations

from ansible_collections.dbfleet.upgrade.plugins.modules import influxdb_info
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._in_process import ApiAction


class ActionModule(ApiAction):
    module = influxdb_info
