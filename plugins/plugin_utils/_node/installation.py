# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Findings about installing a package on a node.

The operation node_install_info inspects the node without changing it. This file turns its result into findings. What
would make the installation fail is an error, and so is an inspection that failed. What would override a decision of the
operator's, such as a pin or a replaced path, is a blocker or a warning. Nothing here calls a module.

Throughout, survey is that module's result, candidate describes the new package, and package is its name and version.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from ...module_utils._errors import error_in
from ...module_utils._evidence import not_checked
from ...module_utils._packages.rpm.rpm_file import UNSIGNED
from .._records import Finding
from .._records.packages import DisplacedPackage, Diversion, FixedPath, InstallInfo, Overlay, PackageInfo, UnmetRelation
from .checks import finding, some


class _Problem(NamedTuple):
    description: str
    remedy: str


class _Commands(NamedTuple):
    """The commands of a package manager, with {0} for the packages."""

    install: str
    remove: str


_UNREPLACEABLE: Mapping[str, _Problem] = {
    "mounted": _Problem(
        "{path} is a mount point and cannot be replaced",
        "make it a plain file: cp -p {path} {path}.new && umount {path} && mv {path}.new {path}, and remove it from"
        " /etc/fstab or whatever mounts it; a directory may be a mount",
    ),
    "immutable": _Problem("{path} is immutable (chattr +i)", "chattr -i {path}"),
    "read-only": _Problem(
        "{path} is on a read-only file system",
        "mount its file system for writing: mount -o remount,rw $(stat -c %m {path})",
    ),
    "noexec": _Problem(
        "{path} is mounted noexec, so dpkg cannot run package scripts",
        "allow it for the run, as your apt hooks do: mount -o remount,exec $(stat -c %m {path})",
    ),
}
"""Why a file or directory cannot be replaced."""

_REFUSED: Mapping[str, _Problem] = {
    "unsigned": _Problem("is not signed", "use a signed package, or sign it with a key that the node trusts (rpmsign)"),
    "md5": _Problem("has MD5 file digests", "use a package with SHA-256 digests"),
}
"""The traits of an rpm package that a node's policy may refuse."""

_COMMANDS: Mapping[str, _Commands] = {
    "dpkg": _Commands("apt-get update && apt-get install {0}", "apt-get remove {0}"),
    "rpm": _Commands("yum install {0} (zypper install {0} on SUSE)", "rpm -e {0}"),
}

_MIB = 1024 * 1024


def of_repositories(candidate: PackageInfo) -> list[Finding]:
    """Return an error if the node's repositories lack the package, given the result of node_package_info."""
    has_succeeded = "source" in candidate and not candidate.get("failed")
    if "why" in candidate and has_succeeded:  # the node has the target version
        return [not_checked("whether the repositories have a newer revision", candidate["why"])]
    if "why" in candidate:
        remedy = error_in(candidate).remedy
        if not remedy:
            remedy = "refresh the node's package lists, or give the package as a file or URL"
        return [finding("package-repository", "error", candidate["why"], remedy)]
    if candidate.get("failed"):
        cause = error_in(candidate).problem
        message = f"Could not check which package the node's repositories offer: {cause}"
        return [finding("package-unchecked", "error", message, "fix the cause and run again")]
    return []


def of_conffiles(unprotected: Mapping[str, Sequence[str]]) -> list[Finding]:
    """Return a warning for each package in node_info's unprotected_conffiles."""
    findings = []
    for name, paths in sorted(unprotected.items()):
        message = (
            f"{name} was installed from a rebuilt package that recorded its configuration as unedited. A package update"
            f" outside this collection would discard any edits to {', '.join(paths)} without a backup"
        )
        # The command preserves modification times: a configuration newer than the running process is the blocker
        # restart-differs.
        remedy = (
            "upgrade with this collection, which keeps the files, or mark them as edited by appending a blank line:"
            f' for f in {shlex.join(paths)}; do t=$(stat -Lc %y "$f"); echo >> "$f"; touch -d "$t" "$f"; done'
        )
        findings.append(finding("config-unprotected", "warning", message, remedy))
    return findings


def of_installation(survey: InstallInfo, candidate: PackageInfo) -> list[Finding]:
    """Return all findings about an installation. candidate is the result of fleet_package or node_package_info."""
    package = f"{candidate['name']} {candidate['package_version']}"
    if "unmet" not in survey:  # the module failed
        cause = str(survey.get("msg") or "no reason was given").rstrip(".")
        message = f"Could not check whether {package} can be installed: {cause}"
        return [finding("package-unchecked", "error", message, "fix the cause and run again")]
    manager = survey["manager"]
    if candidate.get("manager", manager) != manager:
        message = f"{package} is a package for {candidate['manager']}, but the node uses {manager}"
        return [finding("package-manager", "error", message, "give each node a package of its kind with fleet_package")]

    if manager == "rpm":
        findings = _check_rpm_status(candidate["name"], survey["status"])
    else:
        findings = _check_dpkg_status(candidate["name"], survey["status"])
    if survey["unmet"]:
        findings += _check_relations(package, survey["unmet"], _COMMANDS[manager])
    findings += [_compression_finding(members, candidate) for members in survey.get("unreadable", ())]
    findings += [_displaced_finding(package, other) for other in survey["displaced"]]
    for diversion in survey["diverted"]:
        # The operator's configuration stays whether or not it is diverted.
        if not _is_configuration(diversion["path"], candidate):
            findings.append(_diversion_finding(diversion))
    findings += [_replaced_path_finding(package, path) for path in survey.get("reset", ())]
    findings += [_overlay_finding(overlay) for overlay in survey.get("overlays", ())]
    findings += _check_policy(package, survey, candidate)
    findings += _check_pins(package, survey)
    findings += _check_service_files(package, survey)
    for unsafe in survey.get("link_errors", ()):
        error = error_in(unsafe)
        subject = f"{unsafe['link']}|{unsafe['target']}"
        findings.append(finding("link-unsafe", "blocker", error.problem, error.remedy, subjects=[subject]))
    findings += [_unreplaceable_finding(file) for file in survey["fixed"]]
    return findings


def of_replaced_scripts(paths: Sequence[str], package: str) -> list[Finding]:
    """Return a blocker for each edited start script that the installation of a package would discard."""
    remedy = (
        "make the change in a drop-in or in the service's environment file, or save the script if you need it;"
        " then add service-script-replaced to fleet_accept"
    )
    findings = []
    for path in paths:
        message = f"{path} was edited, and {package} would start the service without that change"
        findings.append(finding("service-script-replaced", "blocker", message, remedy, subjects=[path]))
    return findings


def without_package(survey: InstallInfo, name: str) -> InstallInfo:
    """Return a survey without the conflicts with a package. It still counts as displaced if another one needs it."""
    conflict = re.compile(rf"conflicts with {re.escape(name)}(?: |-\d|$)")
    unmet = [problem for problem in survey["unmet"] if not conflict.match(problem["relation"])]
    displaced = [other for other in survey["displaced"] if other["name"] != name or other["needed"]]
    return {**survey, "unmet": unmet, "displaced": displaced}


def _check_policy(package: str, survey: InstallInfo, candidate: PackageInfo) -> Iterator[Finding]:
    """Yield an error for each trait of an rpm package that the node refuses."""
    policies = survey.get("refused", {})
    for trait in candidate.get("rpm_traits", ()):
        # The node's rule for signatures is about files. A repository has its own, which the download has passed.
        if trait == UNSIGNED and candidate.get("source") == "repository":
            continue
        if trait in policies:
            problem = _REFUSED[trait]
            message = f"{package} {problem.description}, and {policies[trait]}"
            yield finding("package-refused", "error", message, problem.remedy)


def _check_pins(package: str, survey: InstallInfo) -> Iterator[Finding]:
    """Yield a blocker for each pin or lock that excludes the new version, unless the package is on apt's hold."""
    if survey["status"].startswith("hold "):
        return
    remedy = "change the pin or lock to the new version, or add package-pinned to fleet_accept and do so afterwards"
    for pin in survey.get("pins", ()):
        yield finding(
            "package-pinned", "blocker", f"The node is not meant to have {package}: {pin}", remedy, subjects=[package]
        )


def _check_service_files(package: str, survey: InstallInfo) -> Iterator[Finding]:
    """Yield the findings about the files that start the service and rotate its log."""
    for reference in survey.get("dangling", ()):
        message = (
            f"{reference['file']} was edited and stays, but it uses {reference['path']}, which {package} does not have"
        )
        remedy = (
            "restore the packaged file and move your settings to a drop-in, or copy the script to a path of your own"
        )
        yield finding("service-file-dangling", "error", message, remedy)
    yield from of_replaced_scripts(survey.get("overwritten", ()), package)
    for path in survey.get("unrotated", ()):
        yield finding("logrotate-removed", "info", f"{package} no longer has {path}, so the upgrade keeps the file", "")


def _check_dpkg_status(name: str, status: str) -> list[Finding]:
    """Return the finding about the installed package, given a status such as "install ok installed"."""
    try:
        selection, error_flag, state = status.split()[:3]
    except ValueError:  # dpkg does not know the package
        return []
    if state in ("not-installed", "config-files"):
        return []
    if error_flag != "ok" or state == "half-installed":
        message = f"{name} is incompletely installed: its dpkg status is {status!r}"
        remedy = f"reinstall the running version: apt-get install --reinstall {name}, or dpkg --install with its file"
        return [finding("package-unfinished", "error", message, remedy)]
    if state != "installed":
        message = f"The installation of {name} is unfinished: its dpkg status is {state}"
        remedy = "run dpkg --configure -a and fix what it reports"
        return [finding("package-unfinished", "error", message, remedy)]
    if selection == "hold":
        message = f"The package {name} is on hold, and is upgraded anyway"
        remedy = "no action is needed; the apt hold is preserved"
        return [finding("package-held", "info", message, remedy)]
    return []


def _check_rpm_status(name: str, status: str) -> list[Finding]:
    """Return the finding about a package of which rpm has more than one version on record."""
    if "," not in status:
        return []
    message = (
        f"rpm has several versions of {name} on record ({status}):"
        " an installation was interrupted, or a script of the old one failed"
    )
    remedy = (
        "keep the one whose files are installed (see rpm -V), and remove the other records:"
        " rpm -e --justdb --noscripts NAME-VERSION"
    )
    return [finding("package-unfinished", "error", message, remedy)]


def _check_relations(package: str, unmet: Sequence[UnmetRelation], commands: _Commands) -> list[Finding]:
    """Return one finding for all that is missing, so that one command fixes it, and one for each other problem."""
    missing = [problem for problem in unmet if problem["relation"].startswith("depends on ")]
    conflicts = [problem for problem in unmet if problem not in missing]
    findings = []
    if missing:
        findings.append(_dependency_finding(package, missing, commands))
    findings += [_conflict_finding(package, conflict, commands) for conflict in conflicts]
    return findings


def _dependency_finding(package: str, missing: Sequence[UnmetRelation], commands: _Commands) -> Finding:
    cause = "; ".join(f"it {dependency['relation']}, but {dependency['found']}" for dependency in missing)
    names = [dependency["relation"].split()[2] for dependency in missing]  # "depends on NAME ..."
    remedy = commands.install.format(" ".join(names))
    return finding("package-needs", "error", f"{package} cannot be installed: {cause}", remedy)


def _conflict_finding(package: str, conflict: UnmetRelation, commands: _Commands) -> Finding:
    """Return the error for a conflict with an installed package or, if there is no relation, with the system."""
    if conflict["relation"]:
        cause = f"it {conflict['relation']}, and {conflict['found']}"
        other_package = re.split(r"[ :]", conflict["found"])[0]
        remedy = f"{commands.remove.format(other_package)}, if the node does not need it"
    else:
        cause = conflict["found"]
        remedy = "check that the package is made for this system"
    return finding("package-conflicts", "error", f"{package} cannot be installed: {cause}", remedy)


def _compression_finding(members: str, candidate: PackageInfo) -> Finding:
    """Return the error for a .deb file that dpkg cannot unpack. Its members tell which of the two packages it is."""
    variable = "fleet_package" if members == candidate.get("deb_members") else "fleet_rollback_package"
    message = f"The node's dpkg does not support the compression of {variable} ({members})"
    remedy = (
        "update dpkg, or repack the file as root on a newer system:"
        " dpkg-deb -R FILE tree && dpkg-deb -Zgzip -b tree FILE"
    )
    return finding("package-compression", "error", message, remedy)


def _displaced_finding(package: str, other: DisplacedPackage) -> Finding:
    """Return the finding about a package that has files of the new one, such as Debian's influxdb-client."""
    problem = f"{package} contains {some(other['files'])}, owned here by the package {other['name']}"
    if other["needed"]:
        message = f"{problem}, which cannot be removed: {other['needed']}"
        remedy = f"first remove what depends on {other['name']}, if the node does not need it"
        return finding("package-displaces", "error", message, remedy)
    message = f"{problem}. The upgrade removes {other['name']}; a rollback reinstalls it"
    if programs := other.get("programs"):
        message += f". The node loses {some(programs)}"
        remedy = "copy the programs that you need to another directory, and add package-displaces to fleet_accept"
        return finding("package-displaces", "blocker", message, remedy, subjects=programs)
    return finding("package-displaces", "warning", message, "nothing; the new package has all of its programs")


def _replaced_path_finding(package: str, path: str) -> Finding:
    message = f"{path} was replaced on this node, and {package} would overwrite it"
    remedy = "save it if you need it, and add path-replaced to fleet_accept"
    return finding("path-replaced", "blocker", message, remedy, subjects=[path])


def _overlay_finding(overlay: Overlay) -> Finding:
    """Return the finding about an overlay that may fill up. It is only a warning if the need is an upper bound."""
    needed = f"{overlay['needed'] // _MIB} MiB"
    if not overlay["exact"]:
        needed = f"up to {needed}"
    message = (
        f"The data is on the overlay {overlay['path']}, which has {overlay['free'] // _MIB} MiB free."
        f" The package's recursive chown, or a snapshot, copies {needed} from its lower layer"
    )
    remedy = "enlarge the file system of the upper layer, or move the data off the overlay"
    return finding(
        "overlay-space", "blocker" if overlay["exact"] else "warning", message, remedy, subjects=[overlay["path"]]
    )


def _is_configuration(path: str, candidate: PackageInfo) -> bool:
    if "/init.d/" in path:
        return False
    return path in candidate.get("conffiles", ()) or path.startswith("/etc/")


def _diversion_finding(diversion: Diversion) -> Finding:
    path = diversion["path"]
    message = f"The new {path} is diverted to {diversion['to']} by dpkg-divert, so the existing {path} stays"
    remedy = f"check that it is a wrapper around {diversion['to']}, or otherwise works with the new version"
    return finding("file-diverted", "warning", message, remedy)


def _unreplaceable_finding(file: FixedPath) -> Finding:
    problem = _UNREPLACEABLE[file["why"]]
    return finding("file-fixed", "error", problem.description.format(**file), problem.remedy.format(**file))
