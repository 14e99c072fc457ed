# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes a node out of service again that fails while it answers clients.

A step only asks for maintenance mode, and then fails. Every rescue around such a step includes the role's withdraw.yml.
"""

from __future__ import annotations

import time

from .....module_utils._errors import FleetError
from ...._ansible import console
from ...._node import outage
from ...._steps.errors import ModuleError, error_of
from ..scope import CloudantDb
from .maintenance import IN_MAINTENANCE, NO_ROLLBACK, OUT_OF_ROTATION, stop_server


def record_nolb(db: CloudantDb) -> None:
    """Note that the previous task has let the node answer clients, while /_up keeps it out of the load balancers."""
    db.admitted = False
    db.is_nolb = True
    if db.fleet.safe_state:
        db.fleet.safe_state = OUT_OF_ROTATION


def withdraw(db: CloudantDb, is_isolated: bool = False) -> None:
    """Stop a node that failed verification if no peer can read its users for it, or else leave it to withdraw.yml.

    A node that is neither open nor isolated is left as it is: still in maintenance mode, or back in service.
    """
    if not is_isolated and not db.is_open:
        return
    if not db.is_single and not is_isolated:
        db.withdraws = True
        return
    began = time.time()  # a server closes its port long before a slow stop ends
    try:
        stop_server(db)
    except ModuleError as error:
        _warn_not_withdrawn(db, error)
        return
    outage.begin(db.fleet, ends_with_swap=db.is_single, since=began)


def load_failure(db: CloudantDb) -> None:
    """Do nothing but set the facts of the failed step, as the first step of every rescue does."""


def record_withdrawal(db: CloudantDb) -> None:
    """Note whether the tasks of withdraw.yml have put the node back into maintenance mode."""
    db.withdraws = False
    result = db.variables["__cloudant_db_withdrawal" if db.is_couchdb else "__cloudant_db_cast_withdrawal"]
    if "after" not in result:
        _warn_not_withdrawn(db, error_of(result))
        return
    db.admitted = False
    db.is_nolb = False
    if db.fleet.safe_state:
        db.fleet.safe_state = IN_MAINTENANCE if db.is_couchdb else NO_ROLLBACK
    outage.begin(db.fleet, since=time.time() - result["seconds"])


def _warn_not_withdrawn(db: CloudantDb, error: FleetError) -> None:
    # A failure would hide the reason for the withdrawal.
    console.show(f"{db.host.name}  the node could not be taken out of service: {error.problem}")
