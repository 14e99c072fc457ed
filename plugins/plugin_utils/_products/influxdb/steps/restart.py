# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds out whether a restart of the installed version would change a setting, or fail."""

from __future__ import annotations

from .....module_utils._errors import error_in
from .....module_utils._evidence import Remark
from .....module_utils._host.restart import edited
from ...._steps.modules import INFLUXDB_RESTART_INFO
from ..checks import check
from ..node import has_raft
from ..preflight import restart_findings
from ..scope import InfluxDB, InfluxServer


def compare_edited_config(db: InfluxServer, product: str = "influxdb") -> None:
    """If the configuration was edited since the server's start, find out which settings a restart would change.

    The file stays among the node's restart differences only if some differ, or if they cannot be compared.
    """
    node = db.node
    service = node["service"]
    differences = service.get("restart", {}).get("differs")
    if not differences or not node["settings"]:
        return
    edit = edited(node["config_path"])
    subjects = set(service["restart"].get("subjects", ()))
    if subjects.isdisjoint(edit.subjects):
        return

    settings = _differing_settings(db, product)
    differences = [difference for difference in differences if difference != edit.sentence]
    subjects.difference_update(edit.subjects)
    if settings.subjects:
        differences.append(f"{edit.sentence} ({settings.sentence})")
        subjects.update(settings.subjects)
    restart = {**service["restart"], "differs": differences, "subjects": sorted(subjects)}
    db.node = {**node, "service": {**service, "restart": restart}}


def _differing_settings(db: InfluxServer, product: str) -> Remark:
    """Return how the file differs from the running server's settings, or why that is unknown."""
    service = db.node["service"]
    main_process = next(process for process in db.node["processes"] if process["pid"] == service["pid"])
    result = db.host.attempt(
        INFLUXDB_RESTART_INFO,
        product=product,
        service=service["name"],
        program=main_process["exe"],
        config=db.node["config_path"],
        **db.local_options,
    )
    if "differs" not in result:
        return Remark(f"its settings cannot be compared: {error_in(result).problem}", ["uncompared"])
    return Remark("; ".join(result["differs"]), result["subjects"])


def predict_restart(db: InfluxDB) -> None:
    """Give the playbook status the findings about the next start that preflight would have."""
    compare_edited_config(db)
    fleet = db.fleet
    node = db.node.copy()
    if not node["settings"] or not fleet.state["is_sound"]:
        return
    ownership_findings = check(node, node["version"], ("ownership",))
    fleet.findings += [entry for entry in ownership_findings if entry["severity"] == "blocker"]

    # 2.x, which has no meta_dir, and the versions with raft.db get no test start.
    has_test_start = "meta_dir" in node["settings"] and not has_raft(node["version"])
    # A run that holds the lock must not meet a second server.
    if has_test_start and node["service"]["active"] and not fleet.recovery["locked"]:
        node["rehearsal"] = db.host.attempt("influxdb_rehearsal", **db.unit_options, config=node["config_path"])
        fleet.findings += restart_findings(node)
