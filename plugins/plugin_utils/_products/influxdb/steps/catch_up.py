# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backfills the scheduled work that the stops of a change have skipped."""

from __future__ import annotations

from typing import Any

from .....module_utils._errors import FleetError, error_in
from .....module_utils._verdict import ACCEPT_PARTIAL
from ...._records import Facts
from ...._records.influxdb import CatchUp
from ...._steps.modules import INFLUXDB_CATCH_UP
from ..scope import InfluxDB


def require_valid_bounds(db: InfluxDB) -> None:
    """Fail if the catch-up's delay or limit is invalid. Detection calls this, as the catch-up itself runs last."""
    if db.catch_up_delay < 0 or db.catch_up_limit < 1:
        raise FleetError(
            f"influxdb_catch_up_delay is {db.catch_up_delay} and influxdb_catch_up_limit is {db.catch_up_limit}",
            "a delay of at least 0 and a limit of at least 1",
            "correct them; to backfill nothing, set influxdb_catch_up to false",
        )


def make_up_queries(db: InfluxDB) -> None:
    """Backfill the continuous queries of 1.x. A server that is known to have none needs no module call."""
    server = db.node["server"] or {}
    databases = server.get("metadata", {}).get("databases")
    if databases is None or any(database["continuous_queries"] for database in databases):
        catch_up(db)


def catch_up(db: InfluxDB, **options: Any) -> CatchUp:
    """Run influxdb_catch_up, and add its result to that of an earlier change in this run.

    Its failure does not fail the node. Return its result, or {} if the node is about to be rolled back.
    """
    fleet = db.fleet
    if is_rollback_due(db):
        return {}  # the rollback backfills both stops
    has_stopped = bool(fleet.swap.get("downtime"))
    result = db.host.attempt(INFLUXDB_CATCH_UP, **backfill_options(db), has_stopped=has_stopped, **options)
    if "missed" not in result:  # the module has failed
        missed = f"Any task or continuous query that was due during the restart: {error_in(result).problem}"
        result = {"made_up": [], "missed": [missed], "findings": []}
    fleet.findings += result["findings"]
    add_scheduled_work(db, result["made_up"], result["missed"])
    return result


def backfill_options(db: InfluxDB) -> Facts:
    """Return the options that the operations which backfill have in common."""
    return {
        **db.local_options,
        "state_dir": db.fleet.state_dir,
        "data_dir": db.directories["data_dir"],
        "wal_dir": db.directories["wal_dir"],
        "enabled": db.catch_up,
        "delay": db.catch_up_delay,
        "limit": db.catch_up_limit,
    }


def add_scheduled_work(db: InfluxDB, made_up: list[str], missed: list[str]) -> None:
    """Add backfilled and missed runs to those that the node has for the report."""
    earlier = db.fleet.scheduled_work
    db.fleet.scheduled_work = {
        "made_up": earlier.get("made_up", []) + made_up,
        "missed": earlier.get("missed", []) + missed,
    }


def is_rollback_due(db: InfluxDB) -> bool:
    """Return whether the node will be rolled back when its phase verify has ended."""
    fleet = db.fleet
    would_roll_back = fleet.direction == "upgrade" and not fleet.failure and fleet.rollback == "auto"
    return would_roll_back and bool(fleet.swap) and _service_differs(db)


def _service_differs(db: InfluxDB) -> bool:
    """Return whether the service differs. A comparison that is only incomplete causes no rollback."""
    return any(entry["id"] != ACCEPT_PARTIAL for entry in db.fleet.service.get("findings", ()))
