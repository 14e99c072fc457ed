# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries the package manager for an installed package. Read-only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import io
import os
import platform
import re

from .. import _annotations as t  # noqa: F401
from .. import _release
from .conffiles import staged
from .deb.conffiles import DebConffiles
from .rpm.conffiles import RpmConffiles

COMMAND_NOT_FOUND = 127
DPKG_FORMAT = "${Status}\\n${Version}\\n${Architecture}\\n${Conffiles}\\n"
RPM_VERSION = "%|EPOCH?{%{EPOCH}:}|%{VERSION}-%{RELEASE}"
DPKG_CONFFILE = re.compile(r"\s*(?P<path>/.*?) (?P<md5>\S+)(?P<flags>( obsolete| remove-on-upgrade)*)\s*$")
RPM_FORMAT = RPM_VERSION + "\\n%{ARCH}\\n"
RPM_DIGEST_DIFFERS = "5"
"""A flag in the output of rpm -V."""


def architecture(run):
    # type: (t.Callable[[list[str]], t.Any]) -> str
    """Return dpkg's architecture name, or else the kernel's."""
    result = run(["dpkg", "--print-architecture"])
    return result.out.strip() if result.rc == 0 else platform.machine()


def package(name, run, root=""):
    # type: (str, t.Callable[[list[str]], t.Any], str) -> dict[str, t.Any]
    """Describe a package. If both dpkg and rpm exist, use the one that installed it, or else the system."""
    by_dpkg = dpkg_package(name, run, root)
    by_rpm = rpm_package(name, run)
    if by_dpkg and by_dpkg["installed"]:
        return by_dpkg
    if by_rpm and by_rpm["installed"]:
        return by_rpm
    if by_dpkg and by_rpm and run(["rpm", "-q", "--whatprovides", "rpm"]).rc == 0:  # dpkg is only a tool here
        return by_rpm
    if by_dpkg:
        return by_dpkg
    if by_rpm:
        return by_rpm
    return _package("none", name)


def unprotected_conffiles(packages, state_dir, run, root=""):
    # type: (list[dict[str, t.Any]], str, t.Callable[[list[str]], t.Any], str) -> dict[str, list[str]]
    """Return, by package, the configuration files whose edits an update would discard.

    packages are results of package(). Staged packages, such as displaced ones, are included.
    """
    stage = os.path.join(state_dir, "stage")
    staged_names = {record["name"] for record in staged(stage)}
    further_names = staged_names - {described["name"] for described in packages}
    further_packages = [package(name, run, root) for name in sorted(further_names)]

    unprotected = {}
    for described in packages + further_packages:
        # An update replaces only the files that the package manager takes for unedited.
        if not any(conffile["modified"] is False for conffile in described["conffiles"]):
            continue
        records = RpmConffiles(run, root) if described["manager"] == "rpm" else DebConffiles(run, root)
        paths = records.unprotected(described["name"], stage)
        if paths:
            unprotected[described["name"]] = paths
    return unprotected


def dpkg_package(name, run, root=""):
    # type: (str, t.Callable[[list[str]], t.Any], str) -> t.Optional[dict[str, t.Any]]
    """Return dpkg's record of a package, or None without dpkg."""
    result = run(["dpkg-query", "-W", "-f", DPKG_FORMAT, name])
    if result.rc == COMMAND_NOT_FOUND:
        return None
    padded = result.out + "\n\n\n"  # a failed query prints nothing
    status, version, arch, conffiles = padded.split("\n", 3)
    if result.rc != 0 or status.split()[-1] in ("not-installed", "config-files"):
        return _package("dpkg", name, status=status or None)
    return _package("dpkg", name, True, version, arch, status, dpkg_conffiles(conffiles, root))


def dpkg_conffiles(text, root=""):
    # type: (str, str) -> list[dict[str, t.Any]]
    """Return the configuration files and whether each is modified (None if unknown). text: dpkg's field Conffiles."""
    conffiles = []
    for line in text.splitlines():
        match = DPKG_CONFFILE.match(line)
        if not match or "obsolete" in match.group("flags"):
            continue
        path = match.group("path")
        conffiles.append({"path": path, "modified": _is_modified(root + path, match.group("md5"))})
    return conffiles


def rpm_package(name, run):
    # type: (str, t.Callable[[list[str]], t.Any]) -> t.Optional[dict[str, t.Any]]
    """Return rpm's record of a package, or None without rpm."""
    result = run(["rpm", "-q", "--qf", RPM_FORMAT, name])
    if result.rc == COMMAND_NOT_FOUND:
        return None
    if result.rc != 0:
        return _package("rpm", name)
    version, arch = result.out.splitlines()[:2]
    paths = run(["rpm", "-q", "--configfiles", name]).out.splitlines()
    verification = run(["rpm", "-V", "--nodeps", "--noscripts", "--configfiles", name]).out
    return _package("rpm", name, True, version, arch, "installed", rpm_conffiles(paths, verification))


def rpm_conffiles(paths, verification):
    # type: (list[str], str) -> list[dict[str, t.Any]]
    """Return the configuration files and whether each is modified (None if it is missing).

    verification is the output of rpm -V, which lists only differing files: the flags first, and the path last.
    """
    flags_by_path = {}
    for line in verification.splitlines():
        if "/" in line:
            words = line.split()
            flags_by_path[words[-1]] = words[0]

    conffiles = []
    for path in paths:
        if path.startswith("/"):
            flags = flags_by_path.get(path, "")
            is_modified = None if flags == "missing" else RPM_DIGEST_DIFFERS in flags
            conffiles.append({"path": path, "modified": is_modified})
    return conffiles


def of_image(name, version):
    # type: (str, t.Optional[str]) -> dict[str, t.Any]
    """Describe a container's image as a package. Without a version, it is not installed."""
    return _package("image", name, installed=bool(version), version=version)


def _package(
    manager,  # type: str
    name,  # type: str
    installed=False,  # type: bool
    version=None,  # type: t.Optional[str]
    arch=None,  # type: t.Optional[str]
    status=None,  # type: t.Optional[str]
    conffiles=None,  # type: t.Optional[list[dict[str, t.Any]]]
):
    # type: (...) -> dict[str, t.Any]
    """Return a package's description as node_info reports it."""
    return {
        "manager": manager,
        "installed": installed,
        "name": name,
        "version": version,
        "upstream": _release.canonical(version) if version else None,
        "arch": arch,
        "status": status,
        "conffiles": conffiles or [],
    }


def _is_modified(path, md5):
    # type: (str, str) -> t.Optional[bool]
    """Return whether a file differs from its digest, or None if that is unknown."""
    try:
        with io.open(path, "rb") as stream:
            return hashlib.md5(stream.read()).hexdigest() != md5
    except (IOError, OSError, ValueError):  # missing, or no MD5 on a machine in FIPS mode
        return None


def owner_of(path, manager, run):
    # type: (str, str, t.Callable[[list[str]], t.Any]) -> t.Optional[str]
    """Return the name of the package that lists a file, or None."""
    if manager == "rpm":
        result = run(["rpm", "-qf", "--qf", "%{NAME}\n", path])
        return None if result.rc else str(result.out.splitlines()[0])
    # With a merged /usr, dpkg knows a file by only one of its two names.
    outside_usr = re.sub(r"^/usr(?=/lib/)", "", path)
    names = [outside_usr, "/usr" + outside_usr] if outside_usr.startswith("/lib/") else [path]
    listing = run(["dpkg-query", "-S"] + names).out
    owner = re.search(r"(?m)^([^\s:,]+)[:,]", listing)
    return owner.group(1) if owner else None
