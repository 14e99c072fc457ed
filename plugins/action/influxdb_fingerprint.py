# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module in the task's process if possible."""

from __future__ import annotations

from ..modules import influxdb_fingerprint
from ..plugin_utils._ansible.in_process import ApiAction


class ActionModule(ApiAction):
    module = influxdb_fingerprint
