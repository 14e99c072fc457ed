# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The operations that have a part on the controller, such as following a swap. Any other is simply sent."""

from __future__ import annotations

from .._ansible.action import Action
from . import api
from .http_watch import WatchAction
from .node_backup import BackupAction
from .node_journal import JournalAction
from .node_lock import LockAction
from .node_package import PackageAction
from .node_restore import RestoreAction
from .node_swap import SwapAction

ACTIONS: dict[str, type[Action]] = {
    "http_watch": WatchAction,
    "node_backup": BackupAction,
    "node_journal": JournalAction,
    "node_lock": LockAction,
    "node_package": PackageAction,
    "node_restore": RestoreAction,
    "node_swap": SwapAction,
    **dict.fromkeys(api.OPERATIONS, api.ApiOperationAction),
}
