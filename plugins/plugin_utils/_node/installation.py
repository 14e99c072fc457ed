# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What speaks against the installation of a package on a node, whatever the product."""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping, Sequence

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import Facts, Finding, finding, some

_REMEDIES: Mapping[str, str] = {
    "mounted": "make it a plain file: cp -p {path} {path}.new && umount {path} && mv {path}.new {path}, and take it out of /etc/fstab"
    " or whatever mounts it; a folder may be a mount",
    "immutable": "chattr -i {path}",
    "read-only": "mount its file system for writing: mount -o remount,rw $(stat -c %m {path})",
}
"""What to do about a file or folder that node_install_info calls fixed."""

_FIXED: Mapping[str, str] = {
    "mounted": "{path} is a mount of its own, so that no new file can take its place",
    "immutable": "{path} is immutable (chattr +i)",
    "read-only": "{path} lies on a file system that is mounted read-only",
}


_TOOLS: Mapping[str, tuple[str, str]] = {
    "dpkg": ("apt-get update && apt-get install {0}", "apt-get remove {0}"),
    "rpm": ("yum install {0} (zypper install {0} on SUSE)", "rpm -e {0}"),
}
"""How a person installs and removes other packages."""


def of_repositories(offer: Facts) -> list[Finding]:
    """Return the finding about a package that the node's repositories do not offer; offer is the result of node_package_info."""
    if "why" not in offer:
        return []
    remedy = (
        "bring the node's lists of packages up to date (apt-get update, yum makecache or zypper refresh),"
        " or give the package as a file or an address"
    )
    return [finding("package-repository", "error", offer["why"], remedy)]


def of_conffiles(unprotected: Mapping[str, Sequence[str]]) -> list[Finding]:
    """Return a finding for each package in node_info's unprotected_conffiles.

    The remedy preserves modification times: a configuration newer than the running process is the blocker restart-differs.
    """
    return [
        finding(
            "config-unprotected",
            "warning",
            f"{name} was installed from a rebuilt package that recorded its configuration as unedited. A package update outside"
            f" this collection would discard any edits to {', '.join(paths)} without a backup",
            "upgrade with this collection, which keeps the files, or mark them as edited by appending a blank line:"
            f' for f in {shlex.join(paths)}; do t=$(stat -Lc %y "$f"); echo >> "$f"; touch -d "$t" "$f"; done',
        )
        for name, paths in sorted(unprotected.items())
    ]


def of_installation(found: Facts, offer: Facts) -> list[Finding]:
    """Return the findings; found is the result of node_install_info, offer that of fleet_package or node_package_info."""
    package = f"{offer['name']} {offer['package_version']}"
    if "unmet" not in found:
        why = str(found.get("msg") or "no reason was given").rstrip(".")
        message = f"It could not be checked whether {package} can be installed: {why}"
        return [finding("package-unchecked", "error", message, "put that right and run again")]
    if offer.get("manager", found["manager"]) != found["manager"]:
        message = (
            f"{package} is a package for {offer['manager']}, and the node's packages are those of {found['manager']}"
        )
        return [finding("package-manager", "error", message, "give each node a package of its kind with fleet_package")]
    return [
        *(_of_rpm_status if found["manager"] == "rpm" else _of_status)(offer["name"], found["status"]),
        *(_of_relations(package, found["unmet"], _TOOLS[found["manager"]]) if found["unmet"] else ()),
        *(_of_displaced(package, one) for one in found["displaced"]),
        *(_of_diverted(one) for one in found["diverted"]),
        *(
            finding("file-fixed", "error", _FIXED[one["why"]].format(**one), _REMEDIES[one["why"]].format(**one))
            for one in found["fixed"]
        ),
    ]


def _of_status(name: str, status: str) -> list[Finding]:
    wish, error, state = [*status.split(), "", "", ""][:3]
    if state in ("", "not-installed", "config-files"):
        return []
    if error != "ok" or state == "half-installed":
        remedy = f"install the release that runs once more: apt-get install --reinstall {name}, or dpkg --install with its file"
        return [
            finding("package-unfinished", "error", f"dpkg calls {name} {status!r}: its files are not whole", remedy)
        ]
    if state != "installed":
        remedy = "dpkg --configure -a; it says what is in the way"
        return [
            finding(
                "package-unfinished", "error", f"The installation of {name} did not end: dpkg calls it {state}", remedy
            )
        ]
    if wish == "hold":
        remedy = "nothing: the hold is for apt, and stays"
        return [finding("package-held", "info", f"The package {name} is on hold, and is upgraded all the same", remedy)]
    return []


def _of_rpm_status(name: str, status: str) -> list[Finding]:
    """Return the finding about a package of which rpm has more than one version on record."""
    if "," not in status:
        return []
    remedy = "keep the one whose files are there (rpm -V tells), and forget the others: rpm -e --justdb --noscripts NAME-VERSION"
    message = f"rpm has several versions of {name} on record ({status}): an installation was cut off, or a script of the old one failed"
    return [finding("package-unfinished", "error", message, remedy)]


def _of_relations(package: str, unmet: Sequence[Facts], tools: tuple[str, str]) -> list[Finding]:
    """Return one finding for all that is missing, so that one command mends it, and one for each other problem."""
    missing = [one for one in unmet if one["relation"].startswith("depends on ")]
    found = []
    if missing:
        told = "; ".join(f"it {one['relation']}, but {one['found']}" for one in missing)
        names = " ".join(one["relation"].split()[2] for one in missing)
        found.append(
            finding(
                "package-needs",
                "error",
                f"{package} cannot be installed: {told}",
                tools[0].format(names),
            )
        )
    for one in unmet:
        if one not in missing:
            told = f"it {one['relation']}, and {one['found']}" if one["relation"] else one["found"]
            remedy = (
                f"{tools[1].format(re.split(r'[ :]', one['found'])[0])}, if the node can do without it"
                if one["relation"]
                else "see that the package is made for this system"
            )
            found.append(finding("package-conflicts", "error", f"{package} cannot be installed: {told}", remedy))
    return found


def _of_displaced(package: str, other: Facts) -> Finding:
    """Return the finding about a package that has files of the new one, as Debian's influxdb-client has /usr/bin/influx."""
    told = f"{package} brings {some(other['files'])} itself, which the package {other['name']} holds here"
    if other["needed"]:
        return finding(
            "package-displaces",
            "error",
            f"{told}, and that one cannot be removed: {other['needed']}",
            f"remove first what needs {other['name']}, if the node can do without it",
        )
    return finding(
        "package-displaces",
        "warning",
        f"{told}. So {other['name']} is removed with the change; on the way back it is installed again",
        "nothing, unless something else on the node needs the old one",
    )


def _of_diverted(one: Facts) -> Finding:
    return finding(
        "file-diverted",
        "warning",
        f"The new {one['path']} goes to {one['to']}, as dpkg-divert wants it, and what lies at {one['path']} stays",
        f"see that it is a wrapper around {one['to']}, or something else that fits the new release",
    )
