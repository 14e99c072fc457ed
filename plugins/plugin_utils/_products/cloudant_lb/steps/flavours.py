# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What differs between HAProxy from a package and a load balancer node of Cloudant Local."""

from __future__ import annotations

import posixpath

from .....module_utils._errors import FleetError
from .....module_utils._product_names import HAPROXY
from ...._node import before_drain, outage, packages
from ...._node.changes import downtime
from ...._node.gates import require_swapped
from ...._records import Facts, Finding
from ...._records.node import Inspection
from ...._records.packages import StagedPackage
from ...._steps.modules import CLOUDANT_INSTALL, HAPROXY_CONFIG_INFO, NODE_INFO, NODE_PACKAGE, NODE_SERVICE
from ...cloudant import installer
from ...cloudant.local import one_way
from ..detection import cloudant_version, haproxy_version
from ..preflight import of_packages, rollback_findings, unloaded_findings
from ..records import swaps
from ..scope import Balancer

VERSION_FILE = "/root/cloudant/version.txt"
"""Written by the Cloudant Local installer."""


def flavour(lb: Balancer) -> HAProxy | CloudantLocal:
    """Return the balancer's product. Both have the methods that the steps call, which mypy checks."""
    return CloudantLocal(lb) if lb.flavour == "cloudant" else HAProxy(lb)


def node_info(lb: Balancer, **options: object) -> Inspection:
    """Inspect the balancer's package, service and state directory."""
    names = {"package": lb.package, "program": posixpath.basename(lb.program), "service": lb.service}
    return lb.host.call(NODE_INFO, **names, product=HAPROXY, state_dir=lb.fleet.state_dir, **options)


class Flavour:
    def __init__(self, lb: Balancer) -> None:
        self.lb = lb
        self.fleet = lb.fleet
        self.host = lb.host


class HAProxy(Flavour):
    """HAProxy from a package, which node_swap installs and rolls back."""

    product = "haproxy"

    def version(self, info: Inspection) -> str:
        """Return the version of the running binary, or "" if that is unknown. info is from node_info."""
        pid = info["node"]["service"]["pid"]
        if not pid:
            return ""
        # The running binary can differ from the installed one.
        return haproxy_version(self.host.shell(f"/proc/{int(pid)}/exe -v"))

    def check_package(self) -> None:
        """Add the findings about the new package and the rollback package."""
        lb = self.lb
        fleet = self.fleet
        old = packages.find_rollback_package(fleet, lb.package, lb.node["version"])
        fleet.findings += of_packages(lb.node, lb.candidate, old)
        packages.check_installation(fleet, lb.candidate, service=lb.service)

    def rollback_findings(self) -> list[Finding]:
        if not self.fleet.recovery["last"]:  # there is nothing to roll back
            return []
        return rollback_findings(self.lb.states) + unloaded_findings(self.lb.node, self.lb.states)

    def stage(self) -> None:
        """Stage both packages. Unless the change is resumed, the new one must accept the configuration."""
        lb = self.lb
        packages.stage_packages(self.fleet, lb.package, lb.node["version"])
        if not lb.node["resume"]:
            self.validate_config(self.fleet.new_package)

    def validate_config(self, staged: StagedPackage) -> None:
        """Require that the binary of a staged package accepts the current configuration."""
        lb = self.lb
        unpacked = f"{self.fleet.stage_dir}/unpacked"
        package = {"name": staged["name"], "version": staged["version"], "dest": posixpath.dirname(staged["path"])}
        options = {"service": lb.service, "config": lb.config, "pid": lb.node["service"]["pid"] or None}
        try:
            self.host.call(NODE_PACKAGE, **package, unpack=unpacked)
            result = self.host.call(HAPROXY_CONFIG_INFO, **options, program=unpacked + lb.program)
        finally:
            self.host.remove(unpacked)
        if not result["valid"]:
            raise FleetError(
                f"HAProxy {staged['version']} does not accept {lb.config}: {result['error']}",
                remedy="correct it so that both versions accept it",
            )

    def prepare_swap(self) -> None:
        """Do the part of install or roll_back that can precede the failover."""
        was_interrupted = self.lb.node["resume"] or self.lb.mark
        if was_interrupted or not before_drain.can_prepare(self.fleet):
            return
        if self.fleet.direction == "rollback" and not self.fleet.old_package:
            packages.locate_rollback_package(self.fleet, self.lb.package)
        before_drain.prepare_swap(self.fleet, **self._swap_options())

    def install(self) -> None:
        fleet = self.fleet
        result = packages.swap_to_new(fleet, **self._swap_options())
        fleet.phase_detail = f"{fleet.plan_node['to']} serves, down for {downtime(result)}"
        require_swapped(result)

    def roll_back(self) -> None:
        """Restore the old package."""
        fleet = self.fleet
        if fleet.failure or not fleet.old_package:
            packages.locate_rollback_package(fleet, self.lb.package)
        # The upgrade's comparison may have passed. It must not stand for this one if the run is interrupted.
        names = {"service": self.lb.service, "program": self.lb.program}
        self.host.attempt(NODE_SERVICE, state="reopened", backup_dir=fleet.backup_dir, **names)
        options = {**self._swap_options(), "rollback_package": packages.swap_package(fleet.old_package)}
        upgrade = fleet.swap
        # Unlike packages.swap_to_old, this never rolls forward: the peer serves until the balancer is fixed.
        rollback = packages.run_swap(fleet, state="restored", **options)
        fleet.swap = swaps(upgrade, rollback)

    def _swap_options(self) -> Facts:
        lb = self.lb
        ready = {"url": lb.url, "timeout": lb.ready_timeout}
        if lb.ca_path:
            ready["ca_path"] = lb.ca_path
        return {"service": lb.service, "stop_first": True, "preserve": lb.config_files, "ready": ready}

    def require_version(self, expected: str) -> None:
        running = self.version(node_info(self.lb))
        if running != expected:
            raise FleetError(f"HAProxy {running or 'of an unknown version'} runs", expected)


class CloudantLocal(Flavour):
    """A load balancer node of Cloudant Local, which IBM's installer replaces without a rollback."""

    product = "cloudant"

    def version(self, info: Inspection) -> str:
        """Return the installed version, or "" if that is unknown. info is from node_info."""
        return cloudant_version(info["files"][VERSION_FILE])

    def check_package(self) -> None:
        installer.check(self.fleet, self.lb.candidate)

    def rollback_findings(self) -> list[Finding]:
        return one_way(self.lb.node)

    def stage(self) -> None:
        installer.stage(self.fleet, "lb")

    def prepare_swap(self) -> None:
        """Do nothing: staging has checked the installer."""

    def install(self) -> None:
        """Replace the installation, or resume an interrupted replacement."""
        fleet = self.fleet
        options = installer.options(fleet, "lb", fleet.installer)
        result = self.host.attempt(CLOUDANT_INSTALL, **options, timeout=fleet.swap_timeout)
        has_failed = "version" not in result
        # Unless the module says otherwise, the balancer counts as having been stopped.
        if result.get("stopped", True):
            outage.add_swap(fleet, {"downtime": result.get("downtime"), "is_down": has_failed})
            fleet.safe_state = (
                "The balancer stays out of service. Cloudant Local has no rollback."
                " Fix the cause, then run again or run dbfleet.upgrade.recover."
            )
        if has_failed:
            raise FleetError(result["msg"])
        fleet.swap = {"outcome": "swapped", "downtime": result["downtime"], "notes": result["notes"]}
        fleet.health_options = {"ready": {"url": self.lb.url, "ca_path": self.lb.ca_path or None}}
        fleet.phase_detail = f"{fleet.plan_node['to']} is installed"

    def roll_back(self) -> None:
        """Finish an interrupted upgrade if the old version is uninstalled. Before that, there is nothing to undo."""
        if not self.fleet.plan_node["one_way"]:
            return
        if not self.lb.node["resume"]:
            raise FleetError("Cloudant Local has no rollback")
        self.fleet.installer = self.lb.node["mark"]["change"]["installer"]
        self.install()

    def require_version(self, expected: str) -> None:
        installed = cloudant_version(self.host.read(VERSION_FILE))
        if installed != expected:
            raise FleetError(f"Cloudant Local {installed or 'of an unknown version'} is installed", expected)
