# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether a package replaces another build of the same version. A package alone never downgrades.

The package managers' order is no help across distributions: ~bookworm follows ~bullseye, and sorts before it. So the
build for the later release of a distribution wins. If two releases have no known order, the host's own one wins.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from .. import _annotations as t  # noqa: F401
from .._host import procfs
from .order import is_newer

DISTRIBUTION = re.compile(r"(?<=~)[a-z]+\Z|(?<![a-z])(?:el|fc|amzn|deb|bpo)[0-9]+")
"""As in 3.5.2~bookworm, 3.5.2-1.el9 and 2.6.12-1+deb12u3."""
CODE_NAME = re.compile(r"~[a-z]+\Z")
DEBIAN = {"jessie": 8, "stretch": 9, "buster": 10, "bullseye": 11, "bookworm": 12, "trixie": 13, "forky": 14}
UBUNTU = {"trusty": 14, "xenial": 16, "bionic": 18, "focal": 20, "jammy": 22, "noble": 24, "resolute": 26}
NUMBERED = {"debian": "deb", "rhel": "el", "centos": "el", "fedora": "fc", "amzn": "amzn"}
"""By the ID in os-release, what precedes the number of the release in a package's version."""


def replaces(offered, installed, manager, host):
    # type: (str, str, str, t.Sequence[str]) -> bool
    """Return whether an upgrade installs one build of a version over another. host: see host_distribution()."""
    offered_for = _release_of(offered)
    installed_for = _release_of(installed)
    if offered_for and installed_for and offered_for != installed_for:
        offered_family, offered_number = offered_for
        installed_family, installed_number = installed_for
        if offered_family == installed_family:
            return offered_number > installed_number
        own_releases = [_release(name) for name in host]
        if offered_for in own_releases or installed_for in own_releases:
            return installed_for not in own_releases
        return is_newer(CODE_NAME.sub("", offered), CODE_NAME.sub("", installed), manager)
    # An older revision would undo a security update.
    if is_newer(offered, installed, manager):
        return True
    return offered != installed and CODE_NAME.sub("", offered) == installed


def _release_of(version):
    # type: (str) -> t.Optional[tuple[str, int]]
    """Return the release that a package was built for. A backport names its target last."""
    names = DISTRIBUTION.findall(version)
    return _release(names[-1]) if names else None


def _release(name):
    # type: (str) -> tuple[str, int]
    """Return the distribution and the number of its release. An unknown code name is a distribution of its own."""
    if name in DEBIAN:
        return "deb", DEBIAN[name]
    if name in UBUNTU:
        return "ubuntu", UBUNTU[name]
    family = name.rstrip("0123456789")
    number = int(name[len(family) :] or 0)
    return "deb" if family == "bpo" else family, number


def host_distribution(root=""):
    # type: (str) -> list[str]
    """Return the names by which package versions refer to this host's release, such as bookworm and deb12."""
    text = procfs.read_text(root + "/etc/os-release")
    fields = dict(re.findall(r"""(?m)^(\w+)=["']?([^"'\n]*)""", text))
    names = [fields[key] for key in ("VERSION_CODENAME", "UBUNTU_CODENAME") if fields.get(key)]
    number = fields.get("VERSION_ID", "").partition(".")[0]
    # Rocky Linux and AlmaLinux have the numbers of RHEL. Other derivatives have their own.
    distribution = "rhel" if "rhel" in fields.get("ID_LIKE", "").split() else ""
    prefix = NUMBERED.get(fields.get("ID", "")) or NUMBERED.get(distribution)
    if prefix and number.isdigit():
        names.append(prefix + number)
    return names
