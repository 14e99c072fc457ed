# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hands a node back to whatever else manages it: names those owners, holds the package, and records what the run changed."""

from __future__ import annotations

from ansible.errors import AnsibleConnectionFailure

from ....module_utils._errors import FleetError
from ..._node.checks import finding
from ..._node.fleet import Fleet
from ..._node.owners import owner_findings, owner_names
from ..._records import Facts, Result
from ..hooks import after_hook_failure
from ..packages import moves

_JOIN = "influxdb_to_enterprise_join"
_FINISHED = ("done", "nothing", "rolled_back")
_BROKEN = ("failed", "rollback_failed")


def node_record(fleet: Fleet) -> Facts:
    """Return the role's record of the node, or {} if it has none."""
    role = "influxdb" if fleet.role == "influxdb_to_enterprise" else fleet.role
    return fleet.variables.get(f"{role}_node", {}) if fleet.node else {}


def installs(fleet: Fleet) -> bool:
    """Return whether the run's path installs a package on the node. A migration leaves that of its source alone."""
    return "managed_by" in node_record(fleet) and (not moves(fleet.role) or fleet.node.get("path") == _JOIN)


def check(fleet: Fleet) -> None:
    """Add the findings about the node's owners, and decide whether the run holds its package."""
    node = node_record(fleet)
    if installs(fleet) and fleet.hold and not fleet.runtime:  # a full tag is a hold
        if obstacle := _hold_obstacle(fleet):
            message, remedy = (
                f"fleet_hold cannot hold the package: {obstacle[0]}",
                f"{obstacle[1]}set fleet_hold=false for this host",
            )
            fleet.findings += [
                finding("hold-unsupported", "blocker" if fleet.direction == "upgrade" else "warning", message, remedy)
            ]
        else:
            fleet.hold_state = "held" if node["managed_by"]["held"] else "due"
    fleet.findings += owner_findings(node, bool(fleet.hold_state))


def _hold_obstacle(fleet: Fleet) -> tuple[str, str] | None:
    """Return the problem, and the start of its remedy."""
    if fleet.node.get("product") == "cloudant":
        return "the installer of Cloudant Local must be able to replace it", ""
    if node_record(fleet)["managed_by"]["hold_tool"]:
        return None
    if node_record(fleet)["package"]["manager"] == "rpm":
        return (
            "the node has no versionlock plugin of dnf 4 or yum",
            "install and enable python3-dnf-plugin-versionlock or yum-plugin-versionlock, or ",
        )
    return "the server was not installed by a package manager", ""


def _call(fleet: Fleet, state: str, **options: bool) -> Result:
    node = node_record(fleet)
    packages = (fleet.new_package, fleet.old_package, node["package"])
    names = [one["name"] for one in packages if one.get("name")]
    if fleet.node.get("path") == _JOIN:  # its record describes the former server
        names.append(fleet.packages["new"].get("name") or "influxdb-data")
    return fleet.host.call(
        "node_handback",
        state=state,
        id=fleet.plan_node.get("backup_id"),
        packages=list(dict.fromkeys(names)),
        service=node["service"]["name"],
        files=list(filter(None, [node.get("config_path"), *node["service"]["environment_files"]])),
        state_dir=fleet.state_dir,
        **options,
    )


def record_baseline(fleet: Fleet) -> None:
    """A failure, as on a full disk, must not prevent a rollback."""
    if installs(fleet) and not fleet.runtime:
        try:
            _call(fleet, "recorded", keep=bool(fleet.recovery.get("unfinished")))
        except FleetError:
            if fleet.direction == "upgrade":
                raise


def _of_container(fleet: Fleet) -> Result:
    found, selection = fleet.runtime, fleet.runtime["selection"]
    place = ", ".join(found["edits"] or selection["files"][:1])
    definition = f"your copy of {place}"
    if not place:
        definition = f"the task or script that creates the container {selection['name']}"
    if found["image_variables"]:
        definition += f", and any start script that sets {' or '.join(found['image_variables'])}"
    return {
        "image": found["reference"],
        "definition": definition,
        "data_owner": "{}:{}".format(*found["account"]) if found["account"] != found["first_account"] else "",
        "owners": owner_names(node_record(fleet)),
    }


def hand_back(fleet: Fleet) -> None:
    """Conclude a node that has its outcome. A hold that cannot be set fails the node, but does not roll it back."""
    node, status = node_record(fleet), fleet.outcome["status"]
    if not installs(fleet):
        if fleet.role == "influxdb_to_enterprise" and status == "done":
            fleet.handback = {"retired": node["service"]["name"], "owners": owner_names(node)}
        return
    if fleet.runtime:
        fleet.handback = _of_container(fleet)
        return
    holds = bool(fleet.hold_state) and status not in _BROKEN
    try:
        result = _call(fleet, "returned", hold=holds, keep=status not in _FINISHED and fleet.phase_entered != "backup")
    except (FleetError, AnsibleConnectionFailure) as error:
        result = {"handback": {"error": str(error)}, "hold_error": str(error) if holds else ""}
    found = {**result["handback"], "owners": owner_names(node)}
    if fleet.binary and status not in _BROKEN:
        found.update(package=fleet.binary, version=fleet.serving or fleet.plan_node["to"])
    fleet.handback = found
    if result.get("hold_error"):
        fleet.outcome = after_hook_failure(
            fleet.outcome, "hold", f"The package could not be held: {result['hold_error']}"
        )
