# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hands a node back to whatever else manages it: names those owners, holds the package, and records what changed.

check() runs in preflight, and decides whether fleet_hold can be applied. record_baseline() runs before the change, and
hand_back() compares with that once the node has its outcome. The package of a node that has failed is not held.
A hold that cannot be set fails the node, but does not roll it back. hand_back() only reports any other error.
A container gets no hold, and a migration that installs nothing only names the service that must stay stopped.
"""

from __future__ import annotations

from typing import NamedTuple

from ansible.errors import AnsibleConnectionFailure

from ....module_utils._errors import FleetError
from ..._node.checks import finding
from ..._node.fleet import Fleet
from ..._node.owners import owner_findings, owner_names
from ..._node.product import role_record
from ..._records import Facts, Finding
from ..._records.change import ChangedFile, Handback
from ..._records.container import Container
from ..._steps.modules import NODE_HANDBACK
from ..hooks import after_hook_failure
from ..packages import moves

_JOIN = "influxdb_to_enterprise_join"
_FINISHED = ("done", "nothing", "rolled_back")
_CHANGED = ("done", "unverified")
_BROKEN = ("failed", "rollback_failed")


class _HoldObstacle(NamedTuple):
    subject: str
    problem: str
    fix: str = ""  # if there is one besides doing without the hold


def node_record(fleet: Fleet) -> Facts:
    """Return the role's record of the node, or {} if it has none."""
    if not fleet.node:
        return {}
    return role_record(fleet.variables)


def installs(fleet: Fleet) -> bool:
    """Return whether the run's path installs a package on the node. A migration leaves that of its source alone."""
    if fleet.direction == "restart" or "managed_by" not in node_record(fleet):
        return False
    return not moves(fleet.role) or fleet.node.get("path") == _JOIN


def check(fleet: Fleet) -> None:
    """Add the findings about the node's owners, and decide whether the run holds its package."""
    if fleet.direction == "restart":
        return
    node = node_record(fleet)
    if installs(fleet) and fleet.hold and not fleet.runtime:  # for a container, a full tag is a hold
        if obstacle := _hold_obstacle(fleet, node):
            fleet.findings += [_hold_finding(obstacle, fleet.direction)]
        else:
            fleet.hold_state = "held" if node["managed_by"]["held"] else "due"
    fleet.findings += owner_findings(node, will_hold=bool(fleet.hold_state))


def _hold_obstacle(fleet: Fleet, node: Facts) -> _HoldObstacle | None:
    """Return why the node's package cannot be held, or None."""
    if fleet.node.get("product") == "cloudant":
        return _HoldObstacle("installer", "the installer of Cloudant Local must be able to replace it")
    if node["managed_by"]["hold_tool"]:
        return None
    if node["package"]["manager"] == "rpm":
        return _HoldObstacle(
            subject="versionlock",
            problem="the node has no versionlock plugin of dnf 4 or yum",
            fix="install and enable python3-dnf-plugin-versionlock or yum-plugin-versionlock",
        )
    return _HoldObstacle("unpackaged", "the server was not installed by a package manager")


def _hold_finding(obstacle: _HoldObstacle, direction: str) -> Finding:
    message = f"fleet_hold cannot hold the package: {obstacle.problem}"
    remedy = "set fleet_hold=false for this host"
    if obstacle.fix:
        remedy = f"{obstacle.fix}, or {remedy}"
    return finding(
        "hold-unsupported",
        "blocker" if direction == "upgrade" else "warning",
        message,
        remedy,
        subjects=[obstacle.subject],
    )


def _handback_options(fleet: Fleet) -> Facts:
    """Return the options of node_handback that name the packages, the service and the files of the node's server."""
    node = node_record(fleet)
    packages = (fleet.new_package, fleet.old_package, node["package"])
    names = [package["name"] for package in packages if package.get("name")]
    if fleet.node.get("path") == _JOIN:  # its record describes the former server
        names.append(fleet.packages["new"].get("name") or "influxdb-data")
    files = [node.get("config_path"), *_service_files(node["service"])]
    return {
        "id": fleet.plan_node.get("backup_id"),
        "packages": list(dict.fromkeys(names)),
        "service": node["service"]["name"],
        "files": [path for path in files if path],
        "state_dir": fleet.state_dir,
    }


def _service_files(service: Facts) -> list[str]:
    """Return the files that define the service, except those that a reboot removes."""
    definitions = service["unit_files"] if service.get("exec") else service.get("scripts", [])
    return [path for path in (*definitions, *service["environment_files"]) if not path.startswith("/run/")]


def record_baseline(fleet: Fleet) -> None:
    """Record the node's package and files before a change. The baseline of an unfinished change is kept."""
    if not installs(fleet) or fleet.runtime:
        return
    options = {"state": "recorded", **_handback_options(fleet), "keep": bool(fleet.recovery.get("unfinished"))}
    if fleet.direction == "upgrade":
        fleet.host.call_later(NODE_HANDBACK, **options)
    else:  # a failure, as on a full disk, must not prevent a rollback
        fleet.host.attempt(NODE_HANDBACK, **options)


def hand_back(fleet: Fleet) -> None:
    """Conclude a node that has its outcome, and set the report's section on it."""
    if fleet.lock_lost:
        return
    node = node_record(fleet)
    status = fleet.outcome["status"]
    if not installs(fleet):
        if fleet.role == "influxdb_to_enterprise" and status == "done":
            fleet.handback = {"retired": node["service"]["name"], "owners": owner_names(node)}
    elif fleet.runtime:
        fleet.handback = _container_handback(fleet.runtime, node)
        if fleet.config.get("diff") and node.get("config_path") and status in _CHANGED:
            edited: ChangedFile = {"path": node["config_path"], "change": "edited", "set": [], "unset": []}
            fleet.handback = {**fleet.handback, "files": [edited]}
    else:
        _hand_back_package(fleet, node, status)


def _hand_back_package(fleet: Fleet, node: Facts, status: str) -> None:
    """Hold the package if that is due, and record what has changed since the baseline."""
    is_broken = status in _BROKEN
    sets_hold = bool(fleet.hold_state) and not is_broken
    # A later run continues from this baseline, unless the change has ended or did not get past its backup.
    keeps_baseline = status not in _FINISHED and fleet.phase_entered != "backup"
    try:
        options = _handback_options(fleet)
        result = fleet.host.call(NODE_HANDBACK, state="returned", **options, hold=sets_hold, keep=keeps_baseline)
    except (FleetError, AnsibleConnectionFailure) as error:
        fleet.host.flush()  # raises the error of a journal entry that this call has carried
        result = {"handback": {"error": str(error)}, "hold_error": str(error) if sets_hold else ""}

    handback: Handback = {**result["handback"], "owners": owner_names(node)}
    if fleet.binary and not is_broken:  # no package manager knows an archive install
        handback["package"] = fleet.binary
        handback["version"] = fleet.serving or fleet.plan_node["to"]
    if fleet.displaced and fleet.direction == "upgrade" and status in _CHANGED:
        removed = {handback.get("replaces"), *(package["name"] for package in fleet.displaced)}
        handback["replaces"] = ", ".join(sorted(name for name in removed if name))
    fleet.handback = handback
    if result.get("hold_error"):
        reason = f"The package could not be held: {result['hold_error']}"
        fleet.outcome = after_hook_failure(fleet.outcome, "hold", reason)


def _container_handback(container: Container, node: Facts) -> Handback:
    """Return the container's image, where the operator must repeat it, and the data's owner if that has changed."""
    selection = container["selection"]
    files = container["edits"] or selection["files"][:1]
    if place := ", ".join(files):
        definition = f"your copy of {place}"
    else:
        definition = f"the task or script that creates the container {selection['name']}"
    if container["image_variables"]:
        definition += f", and any start script that sets {' or '.join(container['image_variables'])}"
    data_owner = ""
    if container["account"] != container["first_account"]:
        data_owner = "{}:{}".format(*container["account"])
    return {
        "image": container["reference"],
        "definition": definition,
        "data_owner": data_owner,
        "owners": owner_names(node),
    }
