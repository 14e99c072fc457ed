# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks, installs and restores the package of Apache CouchDB.

The checks add findings and change nothing on the node. A change is one node_swap, which stops the server before it
installs the package. A cluster member then starts in maintenance mode, and rejoin.py verifies it. A single node serves
until its stop and from its start, as in a plain restart.

Once a member runs the new version, a failure leaves it in maintenance mode instead of rolling it back, unless it is
unusable. undo refuses to swap back if the node reports a newer disk format than was recorded. If the node does not
report its formats, undo refuses only where this run has started a version that is known to convert the data.
"""

from __future__ import annotations

import re
from collections.abc import Callable

from .....module_utils._clients.usage import new_use
from .....module_utils._errors import FleetError
from .....module_utils._evidence import not_checked
from .....module_utils._verdict import ACCEPT_PARTIAL
from ...._node import before_drain, downgrade, packages
from ...._node.changes import read_note
from ...._node.checks import blocker_messages, finding, rollback_package_findings
from ...._records import Facts, Finding, Result
from ...._records.change import Swap
from ...._records.couchdb import CopiesInfo
from ...._records.node import Change
from ...._steps.modules import CLOUDANT_COPIES_INFO
from .. import compatibility, erlang_gap, formats, lockout
from ..balancers import drain_findings, drain_gaps, health_check_findings
from ..clients import broken_uses, client_findings
from ..configuration import configuration_findings, edited_default_findings, ready_probe
from ..scope import CloudantDb
from .maintenance import (
    DOWN,
    IN_MAINTENANCE,
    IN_SERVICE,
    predict_service,
    prepare_config,
    rotation_options,
    set_safe_state,
)

VERIFIED_FILE = re.compile(r"^\S+ +(\w +)?/", re.MULTILINE)
"""Matches a line of dpkg --verify or rpm --verify."""
LOG_TAIL_BYTES = 100_000
RUNS_NEW_VERSION = ("swapped", "unchanged")
"""The outcomes of an upgrade's swap after which the new version runs."""


def check_maintenance(db: CloudantDb) -> None:
    """Check that the node can leave service and restart, and what another version would mean for its clients."""
    files = db.config["files"]
    # This tries the requests of the baseline. The cluster check has found any unreadable database.
    shards = _query_shards(db, sole=True, sample=True)
    db.fleet.findings += lockout.with_lockout_named(configuration_findings(db.node, files, shards, db.etc_dir))
    if db.has_peers:
        if all("backends" in page for page in db.balancer_pages):  # an unreachable balancer has its own finding
            _check_drain(db)
        _check_logged_health_checks(db)
    if "copies" in shards:  # the node responds locally
        _check_service(db)


def _check_drain(db: CloudantDb) -> None:
    """Check by a dry run that the peers and the load balancers would see the node's maintenance mode."""
    result = db.api_client.dry_run.attempt("cloudant_maintenance", state="enabled", **rotation_options(db))
    db.fleet.findings += drain_findings(result) + drain_gaps(result)


def _check_logged_health_checks(db: CloudantDb) -> None:
    log = db.host.attempt("ansible.builtin.command", argv=["tail", "-c", str(LOG_TAIL_BYTES), db.log_file])
    db.fleet.findings += health_check_findings(log)


def _check_service(db: CloudantDb) -> None:
    """Survey the node's clients, and check what the other version would change for them."""
    fleet = db.fleet
    source = db.node["running"]
    target = db.checked_version
    last_upgrade = fleet.recovery["last"]
    backup_dir = fleet.backup_dir_of(last_upgrade["id"] if last_upgrade else "")
    files = db.config["files"]
    if source == target:
        result = db.observe_service("surveyed", backup_dir, clients=fleet.client_options)
    else:
        result = predict_service(db, target, backup_dir, clients=fleet.client_options)
    db.prediction = result
    usage = result["usage"]
    fleet.usage = {**usage, "announced": broken_uses(usage, files, source, target)}
    run = new_use(program="this run", user=db.admin_user, address=db.local_address["host"])
    fleet.findings += [
        *lockout.failed_login_findings(usage, files, source, target, run, is_proxied=bool(db.balancers)),
        *lockout.failed_login_gaps(usage, files, source, target),
        *result.get("findings", []),
        *client_findings(usage, files, source, target),
    ]


def check_upgrade(db: CloudantDb) -> None:
    """Check that the target starts with the node's configuration, what it changes, and that it can be rolled back."""
    fleet = db.fleet
    node = db.node
    files = db.config["files"]
    target = fleet.target_version
    find_rollback_package = packages.find_rollback_package_later(fleet, db.package, node["version"])
    record_installation = packages.check_installation_later(fleet, db.candidate, service=node["service"]["name"])
    manager = fleet.node["package_manager"]
    package_check: Result = {}
    if manager in ("dpkg", "rpm"):
        package_check = db.host.attempt("ansible.builtin.command", argv=[manager, "--verify", db.package])
        fleet.findings += _package_check_gaps(package_check, manager)
    if node["server"]:
        fleet.findings += compatibility.start_findings(db.config, target)
        announced = [difference["name"] for difference in db.prediction.get("announced", ())]
        fleet.findings += compatibility.behavior_findings(files, node["version"], target, announced)
        designs = db.prediction.get("javascript")
        fleet.findings += compatibility.engine_findings(
            node["server"], files, db.candidate, target, designs, db.check_views
        )
        if db.has_peers:
            fleet.findings += erlang_gap.gap_findings(node, db.candidate, target)
    new_default_ini = ""
    if node["version"] != target:
        new_default_ini = db.candidate.get("defaults") or ""
    fleet.findings += edited_default_findings(package_check, db.etc_dir, files, new_default_ini)
    fleet.findings += rollback_package_findings(find_rollback_package())
    fleet.one_way_findings = formats.conversion_findings(node["version"], target)
    fleet.findings += fleet.one_way_findings
    record_installation()


def _package_check_gaps(result: Result, manager: str) -> list[Finding]:
    """Return a note unless dpkg --verify or rpm --verify gave a result."""
    output = str(result.get("stdout") or "")
    # Both print nothing and succeed for an intact package, and otherwise list its changed files.
    is_intact = result.get("rc") == 0 and not output
    if is_intact or VERIFIED_FILE.search(output):
        return []
    return [not_checked("whether default.ini was edited", f"{manager} --verify gave no result")]


def check_rollback(db: CloudantDb) -> None:
    """Check that the old version can read the data."""
    fleet = db.fleet
    upgrade = fleet.recovery["last"]
    if not upgrade:
        return
    recorded = read_note(db.host.slurp(f"{fleet.backup_dir_of(upgrade['id'])}/cluster.json"))
    shards = _query_shards(db)
    fleet.findings += formats.format_findings(recorded, shards)
    fleet.findings += formats.format_gaps(shards, upgrade["source"], upgrade["target"])
    fleet.findings += formats.written_format_findings(db.config["files"], upgrade["source"], upgrade["target"])


def check_stopped_rollback(db: CloudantDb, change: Change) -> None:
    """Set the findings for the rollback of a single node that is down. Only its configuration can be checked."""
    old = change["source"]
    new = change["target"]
    message = f"The service {db.service} is not running, so the data and logins that {old} serves cannot be compared with those of {new}"
    remedy = f"start it if you can. Otherwise copy its data directory, and add {ACCEPT_PARTIAL} to fleet_accept"
    db.fleet.findings = [
        *formats.rollback_findings(db.config["files"], old, new),
        *db.config.get("findings", []),
        finding(ACCEPT_PARTIAL, "blocker", message, remedy, subjects=[], kind="stopped"),
    ]


def stage(db: CloudantDb) -> None:
    """Stage the new and the old package, and require that a dry run of a new swap passes."""
    packages.stage_packages(db.fleet, db.package, db.node["version"])
    if not db.node["resume"]:
        packages.call_swap(db.fleet, dry_run=True, **_swap_options(db), **packages.upgrade_options(db.fleet))


def prepare_swap(db: CloudantDb) -> None:
    """Do the part of install or undo that can precede a member's drain."""
    if db.is_single:  # it serves during the swap's own preparations
        return
    if db.node["resume"] or not before_drain.can_prepare(db.fleet):
        return
    if not db.upgrading:
        _prepare_undo(db)
    before_drain.prepare_swap(db.fleet, **_swap_options(db))


def install(db: CloudantDb) -> None:
    """Swap to the new version, and set fleet_safe_state where a failure is not to be rolled back."""
    fleet = db.fleet
    _swap(db, packages.swap_to_new)
    if db.is_single and fleet.rollback != "auto":
        set_safe_state(db, IN_SERVICE)
    if fleet.swap["outcome"] in RUNS_NEW_VERSION and db.has_peers:
        # From now on, a failure leaves a cluster member in maintenance mode to catch up. A single node is rolled back.
        set_safe_state(db, IN_MAINTENANCE)
    elif fleet.swap["outcome"] == "failed" and fleet.safe_state:
        set_safe_state(db, DOWN)


def is_unusable(db: CloudantDb) -> bool:
    """Return whether a member's new version does not answer the run, and the old one can take its place.

    Such a member could never be verified. One that is back in service and only locks the run out is left alone.
    """
    if db.fleet.swap["outcome"] not in RUNS_NEW_VERSION or _converts_data(db):
        return False
    result: Facts = db.query_node()
    if not result.get("failed"):
        result = _query_shards(db, sole=True)
    if not result.get("failed"):
        return False
    if db.returned_at and lockout.is_lockout(result["msg"]):
        return False
    return True


def _converts_data(db: CloudantDb) -> bool:
    return formats.converts_data(db.fleet.plan_node["from"], db.fleet.plan_node["to"])


def undo(db: CloudantDb) -> None:
    """Swap back to the old version, if the upgrade's swap has begun. Fails if that version cannot read the data."""
    if not db.swap_begun:
        return
    if not db.is_undo_prepared:
        _prepare_undo(db)
    prepare_config(db)  # again, for the administrators' passwords that were set while the node was drained
    _swap(db, packages.swap_to_old)


def reverse_downgrade(db: CloudantDb) -> None:
    """Swap a single node to its newer version again. It keeps the baselines from before the downgrade."""
    db.next_version = db.fleet.plan_node["to"]
    prepare_config(db)
    downgrade.reverse(db.fleet, **_swap_options(db))


def _prepare_undo(db: CloudantDb) -> None:
    _require_readable_data(db)
    packages.locate_rollback_package(db.fleet, db.package)
    db.is_undo_prepared = True


def _require_readable_data(db: CloudantDb) -> None:
    """Fail if the reported disk formats rule out the old version, or else the versions themselves do."""
    shards = _query_shards(db)
    if shards.get("copies", {}).get("shards"):
        if unreadable := formats.format_findings(db.record, shards):
            messages = blocker_messages(unreadable, accept=[])
            raise FleetError(f"{'; '.join(messages)}; or finish the upgrade")
    if formats.are_reported(shards):
        return
    if db.fleet.swap.get("outcome") == "swapped" and _converts_data(db):
        problem = f"data-format: The new version has started, and writes a format that {db.next_version} cannot read"
        raise FleetError(problem, remedy="finish the upgrade")


def _swap(db: CloudantDb, swap: Callable[..., Swap]) -> None:
    """Run packages.swap_to_new or swap_to_old. The swap of a single node also completes its baseline."""
    may_be_stopped = db.swap_begun and bool(db.node["resume"])  # after a failed verification
    swap(db.fleet, **_swap_options(db), couchdb=db.single_node_options, serving=not may_be_stopped)


def _query_shards(db: CloudantDb, sole: bool = False, sample: bool = False) -> CopiesInfo:
    """Return the node's own shards, or the error."""
    # The module runs on the node, because the clustered API would report the disk formats of other nodes.
    return db.host.attempt(CLOUDANT_COPIES_INFO, sole=sole, sample=sample, **db.local_options)


def _swap_options(db: CloudantDb) -> Result:
    return {
        "service": db.service,
        # From 3.2.2, the Debian package adds an environment file that binds epmd to loopback.
        "preserve": [*db.preserved, f"/etc/default/{db.package}"],
        "stop_first": True,
        "skip_sleep": True,
        "log_file": db.log_file or None,
        "ready": ready_probe(db.local_address, db.fleet.plan_node["to"], db.ready_timeout),
        "rollback_ready": ready_probe(db.local_address, db.fleet.plan_node["from"], db.ready_timeout),
    }
