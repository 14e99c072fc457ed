# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the container of a node's server. From then on, the node's modules work on that container."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Mapping

from ...module_utils._errors import FleetError
from .._records import Finding
from .._versions import release
from .checks import finding, some
from .fleet import Fleet
from .product import StartNeeds

PROGRAMS = {"": ["beam.smp", "influxd"], "influxdb": ["influxd"], "influxdb2": ["influxd"], "cloudant_db": ["beam.smp"]}
"""The servers that each role can change in a container. A run without a role looks for all."""
ONLY_READ = ("/etc/", "/usr/", "/docker-entrypoint")


def select(fleet: Fleet) -> None:
    if fleet.role not in PROGRAMS:
        problem = f"The path {fleet.role} does not support containers"
        raise FleetError(problem, remedy="install the server from a package", reason="container-unsupported")
    fleet.runtime = fleet.host.call(
        "node_container",
        programs=PROGRAMS[fleet.role],
        state_dir=fleet.state_dir,
        name=fleet.container or None,
        image=fleet.image,
        variables=_start_variables(fleet),
        wait=fleet.swap_timeout,
    )
    fleet.runtime = {**fleet.runtime, "first_account": fleet.runtime["account"]}
    if fleet.machine:
        fleet.machine += "/" + fleet.runtime["selection"]["name"]
    if fleet.direction == "upgrade":
        _require_path(fleet)


def _start_variables(fleet: Fleet) -> dict[str, str] | None:
    """Return fleet_container_variables as text. None lets the node use those of its last upgrade."""
    if not isinstance(fleet.container_variables, Mapping):
        raise FleetError("fleet_container_variables is not a dictionary", remedy="give it as {NAME: VALUE}")
    variables = {}
    for name, value in fleet.container_variables.items():
        is_text_or_number = isinstance(value, (str, int)) and not isinstance(value, bool)
        if not is_text_or_number or not re.fullmatch(r"[A-Za-z_]\w*", str(name)):
            raise FleetError(
                f"fleet_container_variables has the invalid entry {name}",
                remedy="give each variable a name as in a shell, and put its value in quotes",
            )
        variables[name] = str(value)
    if variables or fleet.direction == "upgrade":
        return variables
    return None


def refresh(fleet: Fleet) -> None:
    """A new container can have another address and user."""
    if fleet.runtime:
        found = fleet.host.attempt(
            "node_container", name=fleet.runtime["selection"]["name"], survey=False, state_dir=fleet.state_dir
        )
        fleet.runtime = {
            **fleet.runtime,
            **{key: found[key] for key in ("address", "ports", "account", "reference") if key in found},
        }


def image_required(name: str) -> FleetError:
    remedy = """pass -e '{"fleet_package": {"image": "NAME:VERSION"}}', and no fleet_rollback_package"""
    return FleetError(
        f"The server runs in the container {name}, which takes no package", remedy=remedy, reason="image-required"
    )


def _require_path(fleet: Fleet) -> None:
    found, selection = fleet.runtime, fleet.runtime["selection"]
    if not fleet.image or fleet.packages["old"]:
        raise image_required(selection["name"])
    old, new = release(found["running"]), release(fleet.target_version)
    if old[0] != new[0] and old < new:
        remedy = (
            "do not just change the tag, which starts an empty server or converts the data one way. Stay within the major"
            " version, or move the data to a server from a package, which this collection can convert"
        )
        problem = f"A container cannot be changed from {found['running']} to {fleet.target_version}"
        raise FleetError(problem, remedy=remedy, reason="container-path")
    if old < ((3,) if selection["package"] == "couchdb" else (1,)):
        problem = f"{found['running']} is too old to be changed in a container"
        raise FleetError(problem, remedy="move the data to a server from a package", reason="container-path")


def access_remedy(fleet: Fleet, problem: str) -> str:
    """Return what to do about a file that the new image's user cannot open, or ""."""
    account = fleet.new_package.get("account")
    if not account or account == fleet.runtime["account"] or "permission" not in problem.lower():
        return ""
    layout = fleet.layout
    named = [
        path if layout.mount_of(path) else layout.host_path(path) for path in re.findall(r"/[\w./@+-]*\w", problem)
    ]
    paths = " ".join(dict.fromkeys(filter(layout.mount_of, named))) or "FILE"
    return f"the new image runs as {account[0]}:{account[1]}. Give it access on the host, as with chown {account[0]} {paths}"


def image_findings(fleet: Fleet, kept: StartNeeds) -> Iterator[Finding]:
    """Yield the findings about the staged image. kept: the server's own files, whose mounts need no attention."""
    staged = fleet.new_package
    if problem := staged.get("start_problem"):
        paths = "if a TOML or JSON file names the paths, set INFLUXD_BOLT_PATH and INFLUXD_ENGINE_PATH too. Otherwise "
        remedy = f"{paths if staged['name'] == 'influxdb2' else ''}correct the container's settings; apply that with the running image"
        message = f"The entry point of {fleet.image} does not start the server (tested without its data): {problem}"
        yield finding("image-start", "blocker", message, access_remedy(fleet, problem) or remedy)
    own = {
        fleet.layout.mount_of(path).get("source")
        for path in (*kept.get("write", ()), *kept.get("read", ()), kept.get("key", ""))
    }
    others = [
        path
        for path in staged.get("unwritable", ())
        if path not in own and not fleet.layout.server_path(path).startswith(ONLY_READ)
    ]
    if others:
        owner = "{}:{}".format(*staged["account"])
        message = f"{fleet.image} runs as {owner}, so logs, backups and commands in the container could not write to {some(others)}"
        remedy = f"run chown -R {owner} {shlex.join(others)}; or, if nothing writes there, add container-owner to fleet_accept"
        yield finding("container-owner", "blocker", message, remedy)
