# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks and installs the lab's requirements on the host."""

from __future__ import annotations

import os
import platform
import shutil
from dataclasses import dataclass
from pathlib import Path

from dbfleet_lab.shell import LabError, as_root, run

DEBIAN_SUITES = ("bullseye", "bookworm", "trixie", "forky")


@dataclass(frozen=True)
class Requirement:
    """A required package, and the binary or file that shows it is present."""

    package: str
    evidence: str

    @property
    def met(self) -> bool:
        return os.path.exists(self.evidence) if self.evidence.startswith("/") else _program(self.evidence)


REQUIREMENTS = (
    Requirement("podman", "podman"),
    Requirement("runc", "runc"),
    Requirement("iptables", "iptables"),
    Requirement("iproute2", "ip"),
    Requirement("mmdebstrap", "mmdebstrap"),
    Requirement("gpg", "gpg"),
    Requirement("rpm", "rpmbuild"),
    Requirement("debian-archive-keyring", "/usr/share/keyrings/debian-archive-keyring.gpg"),
    Requirement("golang-go", "go"),
    Requirement("golang-github-influxdb-influxdb-dev", "/usr/share/gocode/src/github.com/influxdata/influxdb"),
    Requirement("golang-github-coreos-bbolt-dev", "/usr/share/gocode/src/go.etcd.io/bbolt"),
    Requirement("openssh-client", "ssh-keygen"),
    Requirement("openssl", "openssl"),
)


def setup() -> None:
    """Install missing packages. Do not call apt if none is missing."""
    missing = [need.package for need in REQUIREMENTS if not need.met]
    if not missing:
        print("setup: nothing is missing")
        return
    if not _program("apt-get"):
        raise LabError(f"the lab needs Debian or Ubuntu, to install {' '.join(missing)}")
    _require_root(f"to install {' '.join(missing)}")
    print(f"setup: installing {' '.join(missing)}", flush=True)
    _apt("update")
    _apt("install", "--yes", "--no-install-recommends", *missing, *_podman_network(missing))


def probe() -> None:
    """Fail if this host cannot run the lab's containers. Install and build nothing."""
    if (platform.system(), platform.machine()) != ("Linux", "x86_64"):
        raise LabError(f"the lab needs Linux on x86_64, and this is {platform.system()} on {platform.machine()}")
    _require_root("to start containers")
    done = run(as_root(["unshare", "--mount", "--net", "--pid", "--fork", "true"]), check=False)
    if done.returncode != 0:
        raise LabError(
            f"root cannot create the namespaces of a container here ({done.stderr.strip()}). "
            "Use a host or a virtual machine, not an unprivileged container"
        )


def _require_root(purpose: str) -> None:
    if os.geteuid() == 0:
        return
    if not _program("sudo") or run(as_root(["true"]), check=False).returncode != 0:
        raise LabError(f'the lab needs root or sudo {purpose}. "make check" needs neither')


def debian_mirror() -> str | None:
    """Return the host's Debian mirror, or None for mmdebstrap's default."""
    if chosen := os.environ.get("DBFLEET_LAB_MIRROR"):
        return chosen
    if mirror := _configured_mirror():
        return mirror
    if "ID=debian" in Path("/etc/os-release").read_text(encoding="utf-8").splitlines():
        # The origin of a mirror is known only from downloaded lists, which slim images remove.
        _apt("update")
        return _configured_mirror()
    return None


def _configured_mirror() -> str | None:
    fields = "$(ORIGIN)|$(LABEL)|$(CODENAME)|$(REPO_URI)"
    listed = run(["apt-get", "indextargets", "--format", fields, "Created-By: Packages"]).stdout
    for line in listed.splitlines():
        origin, label, codename, uri = line.split("|")
        if (origin, label) == ("Debian", "Debian") and codename in DEBIAN_SUITES:
            return uri
    return None


def _podman_network(missing: list[str]) -> list[str]:
    """Return podman's network packages, which it only recommends and whose names vary by version."""
    if "podman" not in missing:
        return []
    known = run(["apt-cache", "pkgnames", "netavark"]).stdout.split()
    return ["netavark"] if "netavark" in known else ["containernetworking-plugins"]


def _apt(*arguments: str) -> None:
    try:
        run(as_root(["apt-get", "-q", *arguments], {"DEBIAN_FRONTEND": "noninteractive"}), timeout=1800)
    except LabError as error:
        raise LabError(f"apt-get could not {arguments[0]}: {error}") from error


def _program(name: str) -> bool:
    return shutil.which(name, path=f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin") is not None
