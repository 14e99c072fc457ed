# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calls influxdb_data_verify until it has finished, and shows its progress."""

from __future__ import annotations

from . import influxdb_data_check


class ActionModule(influxdb_data_check.ActionModule):
    module = "dbfleet.upgrade.influxdb_data_verify"
    label = "verification"
