# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the rules of a node's rpm, dnf, yum and zypper that concern an installation.

rpm is called directly and knows only its own, so those of the others are applied here.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import fnmatch
import glob
import os
import re

from ..._errors import FleetError
from ..._host.error_output import failure_text
from ..._host.procfs import read_text
from ..signing_keys import rpm_remedy
from . import rpm_file

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MAIN_FILES = ("/etc/dnf/dnf.conf", "/etc/yum.conf")
REPOSITORIES = "/etc/yum.repos.d,/etc/yum/repos.d,/etc/distro.repos.d"
LOCK_PLUGINS = ("/etc/dnf/plugins", "/etc/yum/pluginconf.d")
MARK = "# fleet_hold: "
"""Precedes a copy of each versionlock entry that this collection wrote, and that it moves with the version."""
TEST = ["rpm", "-U", "--test", "--oldpackage", "--replacepkgs", "--replacefiles", "--nodeps", "--ignoresize"]
GOOD_SIGNATURE = re.compile(r"(?mi)^.*\bsignature\b.*: OK\b")
"""A line of rpm -Kv. Its exit code is also 0 for an unsigned package."""
REMEDY = (
    "use a signed package and import its key (rpm --import KEY), or sign it with a key that the node trusts (rpmsign)"
)


class Policy(object):
    """root prefixes the paths of configuration files in tests."""

    def __init__(self, run, root=""):
        # type: (Callable[[List[str]], Any], str) -> None
        self._run = run
        self._root = root
        self._main_file = next((path for path in MAIN_FILES if os.path.exists(root + path)), MAIN_FILES[0])

    def refused(self):
        # type: () -> Dict[str, str]
        """Return the rule against each of the traits of a package file (rpm_file.traits) that the node refuses."""
        level = self._run(["rpm", "--eval", "%{?_pkgverify_level}"]).out.strip()
        rules = [
            (rpm_file.UNSIGNED, "%_pkgverify_level is " + level, level in ("all", "signature")),
            (
                rpm_file.UNSIGNED,
                "localpkg_gpgcheck is on in " + self._main_file,
                _is_on(self._main().get("localpkg_gpgcheck")),
            ),
            (
                rpm_file.UNSIGNED,
                "pkg_gpgcheck is on in zypp.conf",
                _is_on(self._main("/etc/zypp/zypp.conf").get("pkg_gpgcheck")),
            ),
            (
                rpm_file.MD5,
                "the node is in FIPS mode",
                read_text(self._root + "/proc/sys/crypto/fips_enabled").strip() == "1",
            ),
        ]
        return {trait: rule for trait, rule, applies in rules if applies}

    def require_file(self, path):
        # type: (str) -> None
        """Raise FleetError if the node refuses to install a package file."""
        refused = self.refused()
        if rpm_file.MD5 in refused and rpm_file.MD5 in rpm_file.read_traits(path):
            raise FleetError(
                "its files have MD5 digests, and " + refused[rpm_file.MD5], remedy="use a package with SHA-256 digests"
            )
        self._require_signature(path, refused.get(rpm_file.UNSIGNED))
        self._require_accepted(path)

    def require_download(self, path, repositories):
        # type: (str, List[str]) -> None
        """The same for a package from these repositories. Download commands skip gpgcheck; zypper has applied its own."""
        sections = self._repositories()
        found = [(name, sections.get(name, {})) for name in repositories or ["main"]]
        default = self._main().get("pkg_gpgcheck", self._main().get("gpgcheck"))
        checked = [name for name, one in found if _is_on(one.get("pkg_gpgcheck", one.get("gpgcheck", default)))]
        self._require_signature(path, "gpgcheck is on for {0}".format(checked[0]) if checked else None)
        self._require_accepted(path)

    def locks(self, name, version, arch):
        # type: (str, str, str) -> List[str]
        """Return how the versionlock plugin opposes a version."""
        epoch, _colon, bare = version.rpartition(":")
        forms = ["{0}-{1}:{2}.{3}", "{1}:{0}-{2}.{3}", "{0}-{2}.{3}", "{0}-{2}"]
        spellings = [form.format(name, epoch or 0, bare, arch) for form in forms]
        own = re.compile(r"!?(?:\d+:)?{0}-[\d*]".format(re.escape(name)))
        for path in self._lock_lists():
            entries = [line.strip() for line in read_text(self._root + path).splitlines() if own.match(line.strip())]
            entries = [one for one in entries if MARK + one not in read_text(self._root + path)]
            matching = [one for one in entries if fnmatch.filter(spellings, one.lstrip("!"))]
            against = [one for one in matching if one[0] == "!"] or (
                [] if matching else [one for one in entries if one[0] != "!"]
            )
            if against:
                return ["{0} has the entry {1}, so the next distro-sync would replace it".format(path, against[0])]
        return []

    def _lock_lists(self):
        # type: () -> List[str]
        plugins = [(directory, self._main(directory + "/versionlock.conf")) for directory in LOCK_PLUGINS]
        return [
            one.get("locklist", directory + "/versionlock.list")
            for directory, one in plugins
            if _is_on(one.get("enabled"))
        ]

    def _require_signature(self, path, rule):
        # type: (str, Optional[str]) -> None
        result = self._run(["rpm", "-Kv", path]) if rule else None
        if result and (result.rc != 0 or not GOOD_SIGNATURE.search(result.out)):
            problem = "is signed with a key that rpm lacks" if "NOKEY" in result.out else "has no valid signature"
            remedy = rpm_remedy(result.out, self._run) or REMEDY
            raise FleetError("it {0}, and {1}".format(problem, rule), remedy=remedy, reason="package-refused")

    def _require_accepted(self, path):
        # type: (str) -> None
        """Apply rpm's own rules, such as the crypto policy, before the installation does."""
        result = self._run(TEST + [path])
        if result.rc != 0:
            raise FleetError("rpm refuses it: " + failure_text(result), remedy=REMEDY, reason="package-refused")

    def _main(self, path=None):
        # type: (Optional[str]) -> Dict[str, str]
        return _sections(self._root + (path or self._main_file)).get("main", {})

    def _repositories(self):
        # type: () -> Dict[str, Dict[str, str]]
        found = _sections(self._root + self._main_file)
        for directory in re.split(r"[,\s]+", self._main().get("reposdir", REPOSITORIES)):
            for path in sorted(glob.glob(self._root + directory + "/*.repo")):
                found = dict(_sections(path), **found)
        return found


def _is_on(value):
    # type: (Optional[str]) -> bool
    return (value or "").lower() in ("1", "true", "yes", "on")


def _sections(path):
    # type: (str) -> Dict[str, Dict[str, str]]
    """Read an INI file. ConfigParser raises errors where dnf does not, and an error would hide a rule."""
    found, current = {}, {}  # type: Dict[str, Dict[str, str]], Dict[str, str]
    for line in read_text(path).splitlines():
        header, setting = re.match(r"\s*\[([^\]]+)\]", line), re.match(
            r"\s*(\w+)\s*[=:]\s*(.*?)\s*(?:\s[#;].*)?$", line
        )
        if header:
            current = found.setdefault(header.group(1), {})
        elif setting:
            current[setting.group(1).lower()] = setting.group(2)
    return found
