# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The part of a swap that can run before a node is drained, so that a wait or a refusal costs it no traffic."""

from __future__ import annotations

from typing import Any

from .fleet import Fleet
from .packages import call_swap, swap_package, upgrade_options


def can_prepare(fleet: Fleet) -> bool:
    """Return whether the drain can wait for prepare_swap. That of a failed or half changed node is urgent."""
    return not fleet.failure and fleet.direction != "recover" and not fleet.recovery.get("unfinished")


def prepare_swap(fleet: Fleet, **options: Any) -> None:
    """Check and prepare the swap of the run's direction while the node is in rotation. options go to node_swap."""
    if fleet.direction == "rollback":
        options["rollback_package"] = swap_package(fleet.old_package)
    else:
        options.update(upgrade_options(fleet))
    call_swap(fleet, state="prepared", **options)
