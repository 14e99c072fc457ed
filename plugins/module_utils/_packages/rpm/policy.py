# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the rules of a node's rpm, dnf, yum and zypper that concern an installation.

rpm is called directly and knows only its own rules, so those of the others are read from their files and applied here:
required signatures, and the versionlock plugin. A package is refused if it lacks a required signature, if it is a file
with MD5 digests on a node in FIPS mode, or if rpm's own test installation fails. A lock only yields a message.

A setting that no file has counts as off. Other plugins, excludes and zypper's locks are not read.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import fnmatch
import glob
import os
import re

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.error_output import failure_text
from ..._host.procfs import read_text
from ..signing_keys import rpm_remedy
from . import rpm_file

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
SECTION = re.compile(r"\s*\[([^\]]+)\]")
SETTING = re.compile(r"\s*(\w+)\s*[=:]\s*(.*?)\s*(?:\s[#;].*)?$")
EXCLUDE = "!"
"""Begins a versionlock entry that forbids versions. Any other entry allows only its versions."""


class Policy(object):
    """A node's rules for packages. root prefixes the paths of configuration files in tests."""

    def __init__(self, run, root=""):
        # type: (t.Callable[[list[str]], t.Any], str) -> None
        self._run = run
        self._root = root
        existing = [path for path in MAIN_FILES if os.path.exists(root + path)]
        self._main_file = existing[0] if existing else MAIN_FILES[0]

    def refused(self):
        # type: () -> dict[str, str]
        """Return the rule against each of the traits of a package file (rpm_file.traits) that the node refuses.

        Of several rules against one trait, the last below is named.
        """
        rules = {}
        level = self._run(["rpm", "--eval", "%{?_pkgverify_level}"]).out.strip()
        if level in ("all", "signature"):
            rules[rpm_file.UNSIGNED] = "%_pkgverify_level is " + level
        if _is_on(self._main_section(self._main_file).get("localpkg_gpgcheck")):
            rules[rpm_file.UNSIGNED] = "localpkg_gpgcheck is on in " + self._main_file
        if _is_on(self._main_section("/etc/zypp/zypp.conf").get("pkg_gpgcheck")):
            rules[rpm_file.UNSIGNED] = "pkg_gpgcheck is on in zypp.conf"
        if read_text(self._root + "/proc/sys/crypto/fips_enabled").strip() == "1":
            rules[rpm_file.MD5] = "the node is in FIPS mode"
        return rules

    def require_file(self, path):
        # type: (str) -> None
        """Raise FleetError if the node refuses to install a package file."""
        refused = self.refused()
        if rpm_file.MD5 in refused and rpm_file.MD5 in rpm_file.read_traits(path):
            raise FleetError(
                "its files have MD5 digests, and " + refused[rpm_file.MD5], remedy="use a package with SHA-256 digests"
            )
        if rpm_file.UNSIGNED in refused:
            self._require_signature(path, refused[rpm_file.UNSIGNED])
        self._require_accepted(path)

    def require_download(self, path, repositories):
        # type: (str, list[str]) -> None
        """Raise FleetError if the node refuses a package that was downloaded from one of these repositories."""
        # Download commands skip gpgcheck; zypper has applied its own.
        sections = self._repositories()
        default = _gpgcheck_of(self._main_section(self._main_file), default=None)
        for name in repositories or ["main"]:
            if _is_on(_gpgcheck_of(sections.get(name, {}), default)):
                self._require_signature(path, "gpgcheck is on for {0}".format(name))
                break
        self._require_accepted(path)

    def locks(self, name, version, arch):
        # type: (str, str, str) -> list[str]
        """Return how the versionlock plugin opposes a version: at most one message."""
        spellings = _lock_spellings(name, version, arch)
        for path in self._lock_lists():
            entries = _operators_lock_entries(read_text(self._root + path), name)
            opposing = _opposing_entries(entries, spellings)
            if opposing:
                return ["{0} has the entry {1}, so the next distro-sync would replace it".format(path, opposing[0])]
        return []

    def _lock_lists(self):
        # type: () -> list[str]
        """Return the path of the list of each enabled versionlock plugin."""
        paths = []
        for directory in LOCK_PLUGINS:
            settings = self._main_section(directory + "/versionlock.conf")
            if _is_on(settings.get("enabled")):
                paths.append(settings.get("locklist", directory + "/versionlock.list"))
        return paths

    def _require_signature(self, path, rule):
        # type: (str, str) -> None
        """Raise FleetError, which names the rule, unless a package has a valid signature by a key that rpm has."""
        result = self._run(["rpm", "-Kv", path])
        if result.rc == 0 and GOOD_SIGNATURE.search(result.out):
            return
        problem = "is signed with a key that rpm lacks" if "NOKEY" in result.out else "has no valid signature"
        remedy = rpm_remedy(result.out, self._run) or REMEDY
        raise FleetError("it {0}, and {1}".format(problem, rule), remedy=remedy, reason="package-refused")

    def _require_accepted(self, path):
        # type: (str) -> None
        """Apply rpm's own rules, such as the crypto policy, before the installation does."""
        result = self._run(TEST + [path])
        if result.rc != 0:
            raise FleetError("rpm refuses it: " + failure_text(result), remedy=REMEDY, reason="package-refused")

    def _main_section(self, path):
        # type: (str) -> dict[str, str]
        """Return the settings in [main] of a configuration file."""
        return _read_sections(self._root + path).get("main", {})

    def _repositories(self):
        # type: () -> dict[str, dict[str, str]]
        """Return the sections of the main file and of all repository files. The first of each name counts."""
        sections = _read_sections(self._root + self._main_file)
        directories = self._main_section(self._main_file).get("reposdir", REPOSITORIES)
        for directory in re.split(r"[,\s]+", directories):
            for path in sorted(glob.glob(self._root + directory + "/*.repo")):
                for name, settings in _read_sections(path).items():
                    sections.setdefault(name, settings)
        return sections


def _is_on(value):
    # type: (t.Optional[str]) -> bool
    return (value or "").lower() in ("1", "true", "yes", "on")


def _gpgcheck_of(settings, default):
    # type: (dict[str, str], t.Optional[str]) -> t.Optional[str]
    """Return a section's setting for the signatures of packages, under either of its names."""
    if "pkg_gpgcheck" in settings:
        return settings["pkg_gpgcheck"]
    return settings.get("gpgcheck", default)


def _lock_spellings(name, version, arch):
    # type: (str, str, str) -> list[str]
    """Return the forms in which a versionlock entry can name a package."""
    epoch, _colon, bare_version = version.rpartition(":")
    forms = [
        "{name}-{epoch}:{version}.{arch}",
        "{epoch}:{name}-{version}.{arch}",
        "{name}-{version}.{arch}",
        "{name}-{version}",
    ]
    return [form.format(name=name, epoch=epoch or 0, version=bare_version, arch=arch) for form in forms]


def _operators_lock_entries(text, name):
    # type: (str, str) -> list[str]
    """Return a versionlock list's entries for a package, except those that this collection wrote."""
    names_package = re.compile(r"!?(?:\d+:)?{0}-[\d*]".format(re.escape(name)))
    lines = [line.strip() for line in text.splitlines()]
    return [line for line in lines if names_package.match(line) and MARK + line not in text]


def _opposing_entries(entries, spellings):
    # type: (list[str], list[str]) -> list[str]
    """Return the entries that exclude a version or, if none names it, those that lock the package to others."""
    matching = [entry for entry in entries if fnmatch.filter(spellings, entry.lstrip(EXCLUDE))]
    if matching:
        return [entry for entry in matching if entry.startswith(EXCLUDE)]
    return [entry for entry in entries if not entry.startswith(EXCLUDE)]


def _read_sections(path):
    # type: (str) -> dict[str, dict[str, str]]
    """Read an INI file. ConfigParser raises errors where dnf does not, and an error would hide a rule."""
    sections = {}  # type: dict[str, dict[str, str]]
    current = {}  # type: dict[str, str]
    for line in read_text(path).splitlines():
        section = SECTION.match(line)
        setting = SETTING.match(line)
        if section:
            current = sections.setdefault(section.group(1), {})
        elif setting:
            name, value = setting.groups()
            current[name.lower()] = value
    return sections
