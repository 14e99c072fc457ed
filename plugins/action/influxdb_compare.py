# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Follows a comparison on the node in the same way as a transfer."""

from __future__ import annotations

from ..module_utils._influxdb.transfer.compare import OPTIONS
from . import influxdb_transfer


class ActionModule(influxdb_transfer.ActionModule):
    module = "dbfleet.upgrade.influxdb_compare"
    label = "comparison"
    spec = OPTIONS
