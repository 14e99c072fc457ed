# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds out whether a restart of the installed version would change a setting, or fail."""

from __future__ import annotations

from .....module_utils._errors import problem_of
from .....module_utils._host.restart import EDITED
from ..checks import check
from ..node import has_raft
from ..preflight import restart_findings
from ..scope import InfluxDB, InfluxServer


def compare_edited_config(db: InfluxServer, product: str = "influxdb") -> None:
    """Replace the file among the node's restart differences with the settings that differ, if any."""
    node, service = db.node, db.node["service"]
    differs = service.get("restart", {}).get("differs")
    if not differs or not node["settings"] or (edited := EDITED.format(node["config_path"])) not in differs:
        return
    found = db.host.attempt(
        "influxdb_restart_info",
        product=product,
        service=service["name"],
        program=next(one["exe"] for one in node["processes"] if one["pid"] == service["pid"]),
        config=node["config_path"],
        **db.local_options,
    )
    settings = (
        found["differs"] if "differs" in found else [f"its settings cannot be compared: {problem_of(found['msg'])}"]
    )
    differs = [one for one in differs if one != edited] + ([f"{edited} ({'; '.join(settings)})"] if settings else [])
    db.node = {**node, "service": {**service, "restart": {**service["restart"], "differs": differs}}}


def predict_restart(db: InfluxDB) -> None:
    """Give status the findings that preflight would have. A run that holds the lock must not meet a second server."""
    compare_edited_config(db)
    fleet, node = db.fleet, db.node.copy()
    if not (node["settings"] and fleet.state["is_sound"]):
        return
    fleet.findings += [one for one in check(node, node["version"], ("ownership",)) if one["severity"] == "blocker"]
    is_testable = "meta_dir" in node["settings"] and not has_raft(node["version"])
    if is_testable and node["service"]["active"] and not fleet.recovery["locked"]:
        node["rehearsal"] = db.host.attempt("influxdb_rehearsal", **db.unit_options, config=node["config_path"])
        fleet.findings += restart_findings(node)
