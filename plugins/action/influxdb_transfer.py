# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Polls a transfer until it ends, prints its progress, and reconnects after a lost connection."""

from __future__ import annotations

from ..module_utils._errors import FleetError
from ..module_utils._influxdb.transfer.call import NEXT_RUN, too_late
from ..module_utils._influxdb.transfer.transfer import OPTIONS
from ..plugin_utils._records import Result
from . import influxdb_migrate_data


class ActionModule(influxdb_migrate_data.ActionModule):
    module = "dbfleet.upgrade.influxdb_transfer"
    label = "transfer"
    disconnect_note = "a transfer or comparison that has started continues on the node"
    spec = OPTIONS
    start_option = "begin"
    wait = 7.0
    """With the module's startup, new figures appear within 10 seconds."""

    def _timeout_error(self, progress: Result) -> FleetError:
        if self._deadline.is_total:
            return too_late(self.label, self._deadline.seconds, progress)
        return FleetError(
            f"After {self._deadline.describe()}, {progress['shards_done']} of {progress['shards_total']} shards are done",
            remedy=f"check the source server and the data nodes; then run again, which {NEXT_RUN[self.label]}",
            reason="limit",
        )

    def _print(self, text: str) -> None:
        if not self.task.check_mode:
            super()._print(text)
