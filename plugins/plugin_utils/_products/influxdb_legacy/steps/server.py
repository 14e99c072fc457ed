# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries and observes the server, and exchanges its configuration."""

from __future__ import annotations

import posixpath
from typing import Any

from .....module_utils._errors import FleetError
from .....module_utils._product_names import INFLUXDB
from ...._node.gates import fail_on, poll
from ...._records import Result
from ...._records.influxdb import LegacyFingerprintResult
from ...._records.node import Inspection
from ...._steps.errors import ModuleError
from ...._steps.modules import INFLUXDB_LEGACY_FINGERPRINT, NODE_HOLD, NODE_INFO, NODE_SERVICE
from ..node import add_server_info, address, ready
from ..scope import InfluxLegacy

ROOT_UID = 0


def node_info(db: InfluxLegacy, **options: Any) -> Inspection:
    return db.host.call(
        NODE_INFO,
        package=db.package,
        program=posixpath.basename(db.program),
        service=db.service,
        product=INFLUXDB,
        state_dir=db.fleet.state_dir,
        **options,
    )


def read_address(db: InfluxLegacy, config_file: str) -> Result:
    """Return the API's address in a configuration file on the node."""
    return address(db.host.read(config_file), db.config_path, db.api_host)


def read_addresses(db: InfluxLegacy) -> None:
    """Store the API's current address, and the one that it has while clients are admitted."""
    db.address = read_address(db, db.config_path)
    db.own_address = read_address(db, db.own_config) if db.is_closed else db.address


def query_server(db: InfluxLegacy) -> Result:
    """Query the server at the active configuration's address, and update the node's record. Errors are returned."""
    db.address = read_address(db, db.config_path)
    settings = db.node["settings"]
    info = db.host.attempt(
        "influxdb_legacy_info",
        **db.connection,
        data_dir=settings["data_dir"] or None,
        log_file=settings["log_file"] or None,
    )
    db.node = add_server_info(db.node, info)
    return info


def restart(db: InfluxLegacy) -> None:
    # Stop first, because systemd still considers a killed server active.
    db.host.call("ansible.builtin.service", name=db.service, state="stopped")
    db.host.call("ansible.builtin.service", name=db.service, state="started")
    await_response(db)


def await_response(db: InfluxLegacy) -> None:
    """Wait until the API responds, or fail with the last error."""

    def query() -> Result:
        return db.host.attempt("influxdb_legacy_info", **db.connection, gather=[])

    def error_of(info: Result) -> str:
        return info["msg"] if info.get("failed") else ""

    result = poll(db.host, query, error_of, db.ready_timeout)
    if result.get("failed"):
        raise ModuleError(result)


def require_version(db: InfluxLegacy, version: str) -> None:
    info = query_server(db)
    if "metadata" not in info:
        raise FleetError(f"The server cannot be queried: {info.get('msg', 'no reason was given')}")
    if info["version"] != version:
        raise FleetError(f"The server reports version {info['version']}", version)


def fingerprint(db: InfluxLegacy, **options: Any) -> LegacyFingerprintResult:
    """Take a fingerprint of the cluster's data. With the option baseline, the result also compares the two."""
    level = "metadata" if db.fleet.verify_level == "metadata" else "points"
    return db.host.call(
        INFLUXDB_LEGACY_FINGERPRINT,
        **db.connection,
        level=level,
        values=True,
        row_budget=db.fingerprint_row_budget,
        **options,
    )


def observe_service(db: InfluxLegacy, state: str) -> None:
    """Record or compare the service, and fail if it differs. The fingerprint covers administrators and queries."""
    url = None
    if not db.address["ssl"]:
        ping_url = ready(db.address, version="", timeout=0, ca_path="")["url"]
        url = ping_url.removesuffix("/ping") + "/db"
    db.fleet.service = db.host.call(
        NODE_SERVICE,
        state=state,
        service=db.service,
        program=db.program,
        config=db.config_path,
        url=url,
        timeout=db.timeout,
        backup_dir=db.fleet.backup_dir,
        accept=db.fleet.accept,
    )
    fail_on(db.fleet.service.get("objection"))


def write_marker(db: InfluxLegacy) -> None:
    """Mark the planned change as unfinished on the node, with the start of any outage and the version at that time."""
    planned = db.fleet.plan_node
    marker: dict[str, object] = {"id": planned["backup_id"], "source": planned["from"], "target": planned["to"]}
    if out_since := db.fleet.outage.get("since"):
        marker.update(out_since=out_since, out_version=db.node["installed"])
    db.fleet.record_open("influxdb_legacy", marker)


def place_config(db: InfluxLegacy, source: str) -> None:
    """Replace the content of the configuration. Its owner, its mode and a symbolic link to it stay."""
    file = db.host.stat(db.config_path, follow=True)["stat"]
    link = db.host.stat(db.config_path, follow=False)["stat"]
    if link["uid"] not in (ROOT_UID, file["uid"]):
        raise FleetError(
            f"{db.config_path} is a symbolic link that leads out of its owner's files",
            remedy="make root the owner of the link, or replace it with the file",
        )
    access = {"owner": str(file["uid"]), "group": str(file["gid"]), "mode": file["mode"]}
    db.host.call("ansible.builtin.copy", src=source, dest=db.config_path, remote_src=True, follow=True, **access)
    db.address = read_address(db, db.config_path)


def restore_config(db: InfluxLegacy) -> None:
    place_config(db, db.own_config)


def hold_stopped(db: InfluxLegacy) -> None:
    """Stop the service, and keep it stopped until the swap."""
    db.host.call(NODE_HOLD, state="stopped", service=db.service, state_dir=db.fleet.state_dir)


def require_stopped(db: InfluxLegacy) -> None:
    """Require that no server process is left, and record the stop for the other members."""
    if processes := node_info(db)["node"]["processes"]:
        raise FleetError(
            f"The service {db.service} was stopped, and process {processes[0]['pid']} is still running",
            remedy="stop that process and run again",
        )
    step = "stopped for the rollback" if "rollback begun" in db.fleet.steps else "stopped"
    db.fleet.steps += [step]
