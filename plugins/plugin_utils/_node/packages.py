# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Steps that check, stage and install packages, for every product.

Preflight finds the rollback package and checks the installation, without changing the node. Staging then puts the
target, the rollback package and any displaced packages into the state directory. It omits the rollback package only
after the finding rollback-none, which the user must have accepted. A swap installs what was staged, and its downtime is
counted even if it fails. Stopping, starting and undoing are done on the node, by node_swap.
"""

from __future__ import annotations

import posixpath
from collections.abc import Callable, Sequence
from typing import Any

from .._records import Facts, Result
from .._records.change import Swap
from .._records.packages import InstallInfo, PackageInfo, RollbackPackage, StagedPackage, SwapPackage
from .._steps.errors import ModuleError
from .._steps.modules import NODE_INSTALL_INFO, NODE_PACKAGE, NODE_PACKAGE_INFO, NODE_SWAP
from .._versions import is_ahead, revisions_of, same
from . import containers, images, outage
from .changes import swaps
from .fleet import Fleet
from .gates import require_no_blockers
from .installation import of_installation, of_replaced_scripts, without_package


def swap_package(staged: StagedPackage) -> SwapPackage:
    """Return a result of node_package as an argument of node_swap."""
    return {"path": staged["path"], "name": staged["name"], "version": staged["version"], "sha256": staged["sha256"]}


def rollback_summary(staged: StagedPackage, requested: Facts) -> RollbackPackage:
    """Return the rollback package as the report shows it. requested is fleet_rollback_package."""
    source = "given" if requested else staged["source"]
    return {"path": staged["path"], "version": staged["version"], "source": source}


def _options(fleet: Fleet, name: str, version: str, directory: str = "") -> Result:
    """Return the options of node_package that name a package and where it is staged."""
    return {"name": name, "binary": fleet.binary, "version": version, "dest": directory or fleet.stage_dir}


def describe_target(fleet: Fleet, installed: str = "", version: str = "") -> PackageInfo:
    """Complete the target in fleet_packages if only the node's repositories have it, and return it.

    Every product's detection calls this, so that no later step depends on the package's source. An error stays in the
    record, and becomes a finding at the end of preflight.

    installed: the node's version, of which only a newer revision is of interest. version: if not the run's target.
    """
    requested = fleet.packages["new"]
    if requested.get("source") != "repository":
        return requested
    version = version or fleet.requested_version
    if is_ahead(installed, version):  # it gets no package, and repositories drop old versions
        return requested
    described = from_repositories(fleet, requested["name"], version, only_newer=same(installed, version))
    fleet.packages = {**fleet.packages, "new": described}
    return described


def from_repositories(fleet: Fleet, name: str, version: str, only_newer: bool = False) -> PackageInfo:
    """Describe a package of the node's repositories, or return the error."""
    result = fleet.host.attempt(NODE_PACKAGE_INFO, name=name, version=version, only_newer=only_newer)
    # A node must not choose what the controller uploads or pulls.
    result.pop("path", None)
    result.pop("image", None)
    return {**result, "source": "repository", "name": name}


def find_rollback_package(fleet: Fleet, name: str, version: str, directory: str = "") -> PackageInfo | StagedPackage:
    """Return the package that a rollback would use, with its source; or the error, with msg. Changes nothing."""
    return find_rollback_package_later(fleet, name, version, directory)()


def find_rollback_package_later(
    fleet: Fleet, name: str, version: str, directory: str = ""
) -> Callable[[], PackageInfo | StagedPackage]:
    """The same, together with the step's next call. Return a function that gives the package."""
    given = fleet.packages["old"]
    if given and given.get("source") != "repository":
        return lambda: given
    options = _options(fleet, name, version, directory)
    return fleet.host.dry_run.attempt_later(NODE_PACKAGE, **options, sources=_old_sources(fleet))


def _old_sources(fleet: Fleet) -> list[str]:
    """Return where node_package looks for the rollback package."""
    if fleet.packages["old"].get("source") == "repository":
        return ["repository"]
    # A package that was replaced under its running server cannot be rebuilt.
    if fleet.state.get("name") == "replaced" and not fleet.binary:
        return ["cache", "repository"]
    return _installed_sources(fleet)


def _installed_sources(fleet: Fleet) -> list[str]:
    """Return where node_package looks for a package that is installed. The vendor's file is better than a rebuilt one."""
    # A node that gets its target from the controller may have no network, and would wait for its repositories.
    if fleet.packages.get("new", {}).get("source") == "repository" and not fleet.binary:
        return ["cache", "repository", "installed"]
    return ["cache", "installed"]


def check_installation(fleet: Fleet, package: PackageInfo, **options: Any) -> None:
    """Record what prevents the installation of a package, and which packages it displaces."""
    record = check_installation_later(fleet, package, **options)
    record()


def check_installation_later(
    fleet: Fleet,
    package: PackageInfo,
    replaced: Sequence[str] = (),
    resumes: bool = False,
    succeeds: str = "",
    **options: Any,
) -> Callable[[], None]:
    """The same, together with the step's next call. Return the function that records the result.

    replaced: the files that the change replaces besides the package's.
    resumes: the change was interrupted, so its leftovers must cause no findings.
    succeeds: the installed package, if the new one has another name. The swap removes it.
    options: directories, service and keep_unit of node_install_info.
    """
    if "relations" not in package:  # it could not be read
        return lambda: None
    both_packages = (package, fleet.packages["old"])
    deb_members = [deb["deb_members"] for deb in both_packages if deb.get("deb_members")]
    surveyed = fleet.host.attempt_later(
        NODE_INSTALL_INFO,
        name=package["name"],
        arch=package["arch"],
        relations=package["relations"],
        files=package["files"],
        binary=fleet.binary,
        version=package["package_version"],
        deb_members=list(dict.fromkeys(deb_members)),
        replaced=list(dict.fromkeys([*replaced, *package["conffiles"]])),
        state_dir=fleet.state_dir,
        **options,
    )
    return lambda: _record_installation(fleet, surveyed(), package, resumes, succeeds)


def _record_installation(fleet: Fleet, survey: InstallInfo, package: PackageInfo, resumes: bool, succeeds: str) -> None:
    fleet.installation = survey
    if succeeds and "unmet" in survey:
        survey = without_package(survey, succeeds)
    findings = []
    if not resumes:
        findings = of_installation(survey, package)
    fleet.findings += findings
    fleet.displaced = survey.get("displaced", [])


def stage_packages(fleet: Fleet, name: str, installed: str, sha256: str = "", old_name: str = "") -> None:
    """Stage the target package, the rollback package and those that the target displaces.

    sha256 is the plan's, for a repository. old_name is that of the installed package, if it differs.
    """
    _stage_target(fleet, name, sha256)
    if fleet.image and not fleet.recovery.get("unfinished"):  # before the trial, which can take hours
        findings = list(images.start_findings(fleet))
        fleet.findings += findings
        require_no_blockers(fleet, findings)

    fleet.old_package = {}
    fleet.rollback_staged = {}
    if not fleet.has_finding("rollback-none"):
        stage_rollback_package(fleet, old_name or name, installed)
    fleet.displaced_packages = [stage_installed(fleet, other["name"], other["version"]) for other in fleet.displaced]
    fleet.host.flush()
    fleet.staged_detail = _describe_staged(fleet)


def _stage_target(fleet: Fleet, name: str, planned_sha256: str) -> None:
    """Stage the target. An uploaded file is staged together with the step's next call."""

    def keep(staged: StagedPackage) -> None:
        fleet.new_package = staged

    package = fleet.packages["new"]
    sha256 = package.get("sha256", planned_sha256)
    options = {**_options(fleet, name, fleet.target_version), "sha256": sha256 or None}
    options["revision"] = revisions_of(fleet.plan_node.get("backup_id", "")).target or None
    if package.get("path") and not fleet.runtime:
        if uploaded := fleet.host.upload_package(package["path"], fleet.stage_dir, sha256):
            fleet.host.call_later(NODE_PACKAGE, keep, **options, path=uploaded, sources=["file"])
            return
    fleet.new_package = fleet.host.call(
        NODE_PACKAGE,
        **options,
        src=package.get("path"),
        image=fleet.image,
        sources=["repository"],
        backup_id=fleet.plan_node.get("backup_id") if fleet.image else None,
    )


def stage_rollback_package(fleet: Fleet, name: str, version: str, directory: str = "") -> None:
    """Stage the package of the running version, by default beside the target."""
    package = fleet.packages["old"]
    options = _options(fleet, name, version, directory)
    fleet.old_package = fleet.host.call(
        NODE_PACKAGE,
        **options,
        src=package.get("path"),
        sources=_old_sources(fleet),
        sha256=package.get("sha256"),
        backup_id=fleet.plan_node.get("backup_id"),
    )
    fleet.rollback_staged = rollback_summary(fleet.old_package, fleet.rollback_package)


def _installed_options(fleet: Fleet, name: str, version: str) -> Result:
    return {"name": name, "version": version, "dest": fleet.stage_dir, "sources": _installed_sources(fleet)}


def find_installed(fleet: Fleet, name: str, version: str) -> StagedPackage:
    """Return what stage_installed() would stage, with its source; or the error. Changes nothing."""
    return fleet.host.dry_run.attempt(NODE_PACKAGE, **_installed_options(fleet, name, version))


def stage_installed(fleet: Fleet, name: str, version: str) -> SwapPackage:
    """Stage an installed package that a change removes, and may have to reinstall. Return it as an argument of node_swap."""
    return swap_package(fleet.host.call(NODE_PACKAGE, **_installed_options(fleet, name, version)))


def _describe_staged(fleet: Fleet) -> str:
    if fleet.image:
        return f"{fleet.image} ({fleet.new_package['digests'][0]}), running image saved"
    file_name = posixpath.basename(fleet.new_package["path"])
    return f"{file_name}, rollback package {fleet.rollback_staged.get('source', 'none')}"


def stage_installer(fleet: Fleet) -> None:
    """Copy an installer to the node. The controller has verified its checksum."""
    private = {"owner": "root", "group": "root", "mode": "0700"}
    source = fleet.packages["new"]["path"]
    fleet.host.call("ansible.builtin.file", path=fleet.stage_dir, state="directory", **private)
    dest = f"{fleet.stage_dir}/{posixpath.basename(source)}"
    fleet.installer = fleet.host.call("ansible.builtin.copy", src=source, dest=dest, **private)["dest"]


def locate_rollback_package(fleet: Fleet, name: str, service: str | None = None) -> None:
    """Find the package that the upgrade staged for its rollback. With a service, check that it can be installed."""
    options = _options(fleet, name, fleet.plan_node["from"])
    fleet.old_package = fleet.host.call(
        NODE_PACKAGE, **options, sources=["cache"], backup_id=fleet.plan_node["backup_id"], service=service
    )
    if not fleet.recovery.get("unfinished"):  # a change that has begun must be able to end
        fleet.findings += of_replaced_scripts(fleet.old_package.get("overwritten", ()), "the rollback package")


def upgrade_options(fleet: Fleet) -> Result:
    """Return the options of node_swap that change to the staged version."""
    return {
        "package": swap_package(fleet.new_package),
        "rollback_package": swap_package(fleet.old_package) if fleet.old_package else None,
        "displaced": fleet.displaced_packages,
        "rollback": fleet.rollback,
    }


def swap_to_new(fleet: Fleet, **options: Any) -> Swap:
    """Change to the staged version, add the result to fleet_swap, and return it. options go to node_swap."""
    if unrotated := fleet.installation.get("unrotated"):  # without them, the log would fill the disk
        options["preserve"] = [*options.get("preserve", ()), *unrotated]
    return _swap(fleet, {**upgrade_options(fleet), **options})


def swap_to_old(fleet: Fleet, **options: Any) -> Swap:
    """Return to the located rollback package, like swap_to_new. A requested rollback that fails is reversed."""
    options.setdefault("roll_forward", fleet.direction == "rollback" and fleet.rollback == "auto")
    try:
        return _swap(fleet, {"state": "restored", "rollback_package": swap_package(fleet.old_package), **options})
    except ModuleError as error:
        if error.facts.get("outcome") == "swapped":  # reversed, so the report must not say that the node is down
            fleet.swap = {"outcome": "swapped", "downtime": error.facts["downtime"], "notes": error.facts["notes"]}
        raise


def _swap(fleet: Fleet, options: Facts) -> Swap:
    """Run a swap, and merge its result into fleet_swap."""
    result = run_swap(fleet, **options)
    earlier = fleet.swap if "steps" in fleet.swap else {}  # otherwise it only says that a change began
    fleet.swap = swaps(earlier, result)
    return result


def run_swap(fleet: Fleet, **options: Any) -> Swap:
    """Call node_swap and count its downtime, also if it fails."""
    result = fleet.host.attempt(NODE_SWAP, **_swap_arguments(fleet, options))
    if "outcome" in result:
        outage.add_swap(fleet, result)
        containers.refresh(fleet)
    if result.get("failed"):
        raise ModuleError(result)
    probe = options.get("ready")
    if options.get("state") == "restored":
        probe = options.get("rollback_ready", probe)
    fleet.health_options = {"service": options.get("service"), "ready": probe}
    return result


def call_swap(fleet: Fleet, dry_run: bool = False, **options: Any) -> Swap:
    """Call node_swap, by default for the planned change."""
    host = fleet.host.dry_run if dry_run else fleet.host
    return host.call(NODE_SWAP, **_swap_arguments(fleet, options))


def _swap_arguments(fleet: Fleet, options: Facts) -> Result:
    return {
        "id": fleet.plan_node["backup_id"],
        **options,
        "binary": fleet.binary,
        "state_dir": fleet.state_dir,
        "stall_timeout": fleet.swap_timeout,
        "reconnect_timeout": fleet.reconnect_timeout,
    }
