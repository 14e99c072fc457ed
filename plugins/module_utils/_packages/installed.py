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

from .. import _release
from .conffiles import staged
from .deb.conffiles import DebConffiles
from .rpm.conffiles import RpmConffiles

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

DPKG_FORMAT = "${Status}\\n${Version}\\n${Architecture}\\n${Conffiles}\\n"
RPM_VERSION = "%|EPOCH?{%{EPOCH}:}|%{VERSION}-%{RELEASE}"
RPM_FORMAT = RPM_VERSION + "\\n%{ARCH}\\n"


def architecture(run):
    # type: (Callable[[List[str]], Any]) -> str
    """Return the package manager's architecture name, or else the kernel's."""
    result = run(["dpkg", "--print-architecture"])
    return result.out.strip() if result.rc == 0 else platform.machine()


def package(name, run, root=""):
    # type: (str, Callable[[List[str]], Any], str) -> Dict[str, Any]
    """Describe a package. If both dpkg and rpm exist, use the one that installed it, or else the system."""
    known = [found for found in (dpkg_package(name, run, root), rpm_package(name, run)) if found]
    installed = [found for found in known if found["installed"]]
    if (
        not installed and len(known) > 1 and run(["rpm", "-q", "--whatprovides", "rpm"]).rc == 0
    ):  # dpkg is only a tool here
        return known[1]
    return (installed or known or [_package("none", name)])[0]


def unprotected_conffiles(packages, state_dir, run, root=""):
    # type: (List[Dict[str, Any]], str, Callable[[List[str]], Any], str) -> Dict[str, List[str]]
    """Return, by package, the configuration files whose edits an update would discard. Staged (displaced) packages are included."""
    stage = os.path.join(state_dir, "stage")
    more = {one["name"] for one in staged(stage)} - {one["name"] for one in packages}
    found = {}
    for one in packages + [package(name, run, root) for name in sorted(more)]:
        if any(conffile["modified"] is False for conffile in one["conffiles"]):
            records = RpmConffiles(run, root) if one["manager"] == "rpm" else DebConffiles(run, root)
            found[one["name"]] = records.unprotected(one["name"], stage)
    return {name: paths for name, paths in found.items() if paths}


def dpkg_package(name, run, root=""):
    # type: (str, Callable[[List[str]], Any], str) -> Optional[Dict[str, Any]]
    """Return dpkg's record of a package, or None without dpkg."""
    result = run(["dpkg-query", "-W", "-f", DPKG_FORMAT, name])
    if result.rc == 127:
        return None
    status, version, arch, rest = (result.out + "\n\n\n").split("\n", 3)
    if result.rc != 0 or status.split()[-1] in ("not-installed", "config-files"):
        return _package("dpkg", name, status=status or None)
    return _package("dpkg", name, True, version, arch, status, dpkg_conffiles(rest, root))


def dpkg_conffiles(text, root=""):
    # type: (str, str) -> List[Dict[str, Any]]
    """Return the configuration files and whether each is modified (None if unknown)."""
    fields = [line.split() for line in text.splitlines() if line.strip().startswith("/")]
    return [
        {"path": line[0], "modified": _modified(root + line[0], line[1])} for line in fields if line[-1] != "obsolete"
    ]


def rpm_package(name, run):
    # type: (str, Callable[[List[str]], Any]) -> Optional[Dict[str, Any]]
    """Return rpm's record of a package, or None without rpm."""
    result = run(["rpm", "-q", "--qf", RPM_FORMAT, name])
    if result.rc == 127:
        return None
    if result.rc != 0:
        return _package("rpm", name)
    version, arch = result.out.splitlines()[:2]
    listed = run(["rpm", "-q", "--configfiles", name]).out.splitlines()
    checked = run(["rpm", "-V", "--nodeps", "--noscripts", "--configfiles", name]).out
    return _package("rpm", name, True, version, arch, "installed", rpm_conffiles(listed, checked))


def rpm_conffiles(paths, checked):
    # type: (List[str], str) -> List[Dict[str, Any]]
    """Return an rpm's configuration files. checked: the output of rpm -V, which lists only modified files."""
    flags = {line.split()[-1]: line.split()[0] for line in checked.splitlines() if "/" in line}
    states = [(path, flags.get(path, "")) for path in paths if path.startswith("/")]
    return [{"path": path, "modified": None if flag == "missing" else "5" in flag} for path, flag in states]


def of_image(name, version):
    # type: (str, Optional[str]) -> Dict[str, Any]
    return _package("image", name, bool(version), version)


def _package(manager, name, installed=False, version=None, arch=None, status=None, conffiles=None):
    # type: (str, str, bool, Optional[str], Optional[str], Optional[str], Optional[List[Dict[str, Any]]]) -> Dict[str, Any]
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


def _modified(path, md5):
    # type: (str, str) -> Optional[bool]
    try:
        with io.open(path, "rb") as stream:
            return hashlib.md5(stream.read()).hexdigest() != md5
    except (IOError, OSError, ValueError):  # missing, or no MD5 on a machine in FIPS mode
        return None
