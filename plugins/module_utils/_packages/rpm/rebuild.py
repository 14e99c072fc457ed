# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads, finds and downloads .rpm files, and rebuilds one from an installed package."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import fnmatch
import glob
import hashlib
import io
import os
import shutil
import stat
import subprocess

from ..._errors import FleetError
from ..._host import links
from ..._host.command import PATH, run_command
from .. import installed
from ..layout import DIRECTORY, LINK, kind_of
from ..order import newest_first
from ..package_manager import DISPENSABLE
from . import rpm_file
from .conffiles import RpmConffiles
from .policy import Policy

try:
    from typing import Any, Callable, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

CACHES = ("/var/cache/dnf", "/var/cache/yum", "/var/cache/zypp/packages")
NONE = "(none)"
COPIED = ("NAME", "VERSION", "RELEASE", "ARCH", "SUMMARY", "DESCRIPTION", "VENDOR", "LICENSE", "GROUP", "URL")
"""The header tags that a rebuilt package inherits."""
DOWNLOADS = (
    # dnf and yum need their download plugins.
    ["dnf", "-q", "download", "--destdir={directory}", "{package}"],
    ["yumdownloader", "-q", "--destdir={directory}", "{package}"],
    ["yum", "-q", "-y", "install", "--downloadonly", "--downloaddir={directory}", "{package}"],
    # "zypper install --download-only" would fail on a lock, or on a dependency that SUSE names differently.
    ["zypper", "-q", "-n", "--pkg-cache-dir={directory}", "download", "{name}={version}"],
)


class Rpms(object):
    """The rpm format for staging. root prefixes installed paths in tests."""

    ending = ".rpm"
    fresh = "refresh the node's package lists (yum makecache, or zypper refresh)"

    def __init__(self, run=run_command, root="", caches=CACHES):
        # type: (Callable[[List[str]], Any], str, Tuple[str, ...]) -> None
        self.run = run
        self.root = root
        self.conffiles = RpmConffiles(run, root)
        self.policy = Policy(run, root)
        self._caches = caches
        self.cache = " or ".join(caches)

    # Package files

    def fields(self, path):
        # type: (str) -> Dict[str, str]
        """Return name, version and arch of a package."""
        about = rpm_file.read_metadata(path)
        return {"name": about.name, "version": about.version, "arch": about.arch}

    def file_name(self, record):
        # type: (Dict[str, Any]) -> str
        """Return the conventional file name, which omits the epoch."""
        return "{0}-{1}.{2}.rpm".format(record["name"], record["version"].rpartition(":")[2], record["arch"])

    def members(self, path):
        # type: (str) -> Dict[str, str]
        """Return the SHA-256 of each regular file, by path. The last of several hard links carries the content."""
        found = {}  # type: Dict[str, str]
        linked = {}  # type: Dict[int, List[str]]
        for entry in self._entries(path):
            if not stat.S_ISREG(entry.mode):
                continue
            names = linked.setdefault(entry.inode, []) if entry.links > 1 else []
            names.append(entry.path)
            digest = hashlib.sha256()
            for data in iter(lambda: entry.content.read(rpm_file.CHUNK), b""):  # noqa: B023 (read at once)
                digest.update(data)
            found.update(dict.fromkeys(names, digest.hexdigest()))
        return found

    def unpack(self, path, directory):
        # type: (str, str) -> None
        """Unpack a package's files below a directory, with root as their owner."""
        for entry in self._entries(path):
            target = directory + entry.path
            above = target if stat.S_ISDIR(entry.mode) else os.path.dirname(target)
            links.make_dirs(above, 0o755)
            if stat.S_ISLNK(entry.mode):
                os.symlink(entry.content.read(), target)
            elif stat.S_ISREG(entry.mode):
                with io.open(target, "wb") as copy:
                    shutil.copyfileobj(entry.content, copy)
                os.chmod(target, stat.S_IMODE(entry.mode))

    def require_permitted(self, path):
        # type: (str) -> None
        """Raise FleetError if the node's settings refuse a package file."""
        self.policy.require_file(path)

    def describe(self, path):
        # type: (str) -> Dict[str, Any]
        """Return installed_size in bytes, relations, files and conffiles."""
        about = rpm_file.read_metadata(path)
        wanted = (entry for entry in self._entries(path) if entry.path in about.conffiles)
        texts = {entry.path: entry.content.read().decode("utf-8", "replace") for entry in wanted}
        return {
            "installed_size": about.installed_size,
            "relations": about.relations,
            "files": about.files,
            "conffiles": texts,
        }

    def _entries(self, path):
        # type: (str) -> Iterator[rpm_file.Entry]
        """Yield a package's entries. rpm2cpio supports the same compressions as the node's rpm."""
        # ansible-test prefers AnsibleModule.run_command, but this code also runs without a module.
        process = subprocess.Popen(  # pylint: disable=ansible-bad-function
            ["rpm2cpio", path], stdout=subprocess.PIPE, stderr=subprocess.PIPE, env={"PATH": PATH, "LC_ALL": "C"}
        )
        broken = ""
        found = rpm_file.entries(process.stdout)
        try:
            entry = next(found, None)
            while entry:
                yield entry
                entry = next(found, None)
        except ValueError as error:
            broken = str(error)
        message = process.communicate()[1].decode("utf-8", "replace")
        if process.returncode != 0 or broken:
            raise FleetError("{0} cannot be read completely: {1}".format(path, message.strip() or broken))

    # Cache and repositories

    def cached(self, name):
        # type: (str) -> List[str]
        """Return the package's files in the yum, dnf or zypper cache, which is usually empty."""
        found = [
            os.path.join(directory, one)
            for top in self._caches
            for directory, _directories, files in os.walk(top)
            for one in files
        ]
        return sorted(
            (path for path in found if fnmatch.fnmatch(os.path.basename(path), name + "-[0-9]*.rpm")), reverse=True
        )

    def available(self, name):
        # type: (str) -> List[str]
        """Return the versions in the node's repositories, newest first."""
        return newest_first([version for version, _repository in self._listed(name)], "rpm")

    def _listed(self, name):
        # type: (str) -> List[Tuple[str, str]]
        """Return each version with its repository, using the first available tool."""
        for argv in (
            ["dnf", "-q", "repoquery", "--qf", "%{name}.%{arch} %{version}-%{release} %{repoid}\n", name],
            ["repoquery", "-q", "--show-duplicates", "--qf", "%{name}.%{arch} %{version}-%{release} %{repoid}", name],
            ["yum", "-q", "list", "available", "--showduplicates", name],
            ["zypper", "-q", "-n", "search", "--details", "--match-exact", "--type=package", name],
        ):
            result = self.run(argv)
            if result.rc != 127:
                return versions(result.out, name)
        return []

    def download(self, name, version, directory):
        # type: (str, str, str) -> str
        """Download a version and return its path."""
        why = "dnf, yum and zypper are all missing"
        names = {"directory": directory, "name": name, "version": version, "package": "{0}-{1}".format(name, version)}
        for argv in DOWNLOADS:
            result = self.run([word.format(**names) for word in argv])
            found = [
                path
                for top in (directory, directory + "/*", directory + "/*/*")
                for path in glob.glob(os.path.join(top, name + "-*.rpm"))
            ]
            if result.rc == 0 and len(found) == 1:
                self.policy.require_download(
                    found[0], [source for one, source in self._listed(name) if one == version and source]
                )
                return found[0]
            if result.rc != 127:
                why = "{0}: {1}".format(argv[0], (result.err or result.out).strip())
        raise FleetError("{0} {1} could not be downloaded: {2}".format(name, version, why))

    # Rebuilding

    def installed(self, name):
        # type: (str) -> Dict[str, Any]
        """Return name, version and arch of a fully installed package."""
        found = installed.rpm_package(name, self.run)
        if not found or not found["installed"]:
            raise FleetError("rpm reports it as not installed")
        return found

    def files(self, name):
        # type: (str) -> List[Tuple[str, str]]
        """Return the package path and the disk path of each installed file that exists."""
        others = self._links_and_directories(name)
        listed = [(one.path, one.flags) for one in self._rows(name) if one.path not in others]
        missing = [(path, flags) for path, flags in listed if not os.path.lexists(self.root + path)]
        lost = [
            path
            for path, flags in missing
            if not flags & (rpm_file.CONFIG | rpm_file.GHOST) and not path.startswith(DISPENSABLE)
        ]
        if lost:
            raise FleetError("installed files are missing: {0}".format(", ".join(lost[:5])))
        present = [path for path, flags in listed if (path, flags) not in missing and not flags & rpm_file.GHOST]
        present += [path for path in others if kind_of(self.root + path) in (LINK, DIRECTORY)]
        linked = {
            path for path, flags in listed if not flags & rpm_file.CONFIG and os.path.islink(self.root + path)
        }  # packed as files
        sources = {path: os.path.realpath(self.root + path) for path in linked if os.path.isfile(self.root + path)}
        return [(path, sources.get(path, self.root + path)) for path in sorted(present)]

    def _links_and_directories(self, name):
        # type: (str) -> Dict[str, Tuple[int, str]]
        """Return their recorded modes and link targets, except for ghosts and for links that are configuration files."""
        table = self._table(name, "FILENAMES", "FILEMODES", "FILEFLAGS", "FILELINKTOS")
        rows = [
            (path, int(mode) & 0xFFFF, int(flags), target)
            for path, mode, flags, target in table
            if not int(flags) & rpm_file.GHOST
        ]
        return {
            path: (mode, link)
            for path, mode, flags, link in rows
            if stat.S_ISDIR(mode) or (link and not flags & rpm_file.CONFIG)
        }

    def _as_recorded(self, name, directory):
        # type: (str, str) -> Dict[str, str]
        """Create the links and the replaced directories as the vendor packed them, so that the operator's stay recognizable."""
        made = {}
        for number, (path, (mode, target)) in enumerate(self._links_and_directories(name).items()):
            if target or kind_of(self.root + path) != DIRECTORY:
                made[path] = os.path.join(directory, "recorded-{0}".format(number))
                if target:
                    os.symlink(target, made[path])
                else:
                    links.make_dirs(made[path], stat.S_IMODE(mode))
        return made

    def build(self, name, files, directory):
        # type: (str, List[Tuple[str, str]], str) -> str
        """Rebuild an installed package with its scripts, and return its path in directory."""
        sources, package = dict(files), os.path.join(directory, "package.rpm")
        reported = {tag: self._query(name, "%|{0}?{{%{{{0}}}}}|".format(tag)) for tag in COPIED + rpm_file.SCRIPTS}
        header = {tag: value for tag, value in reported.items() if value}  # type: Dict[str, Any]
        epoch = self._query(name, "%|EPOCH?{%{EPOCH}}|")
        if epoch:
            header["EPOCH"] = [int(epoch)]
        for tag in [script + "PROG" for script in rpm_file.SCRIPTS]:
            programs = [row[0] for row in self._table(name, tag)]
            if programs:
                header[tag] = programs if len(programs) > 1 else programs[0]
        for _field, tag in rpm_file.RELATIONS:
            rows = [
                row
                for row in self._table(name, tag + "NAME", tag + "FLAGS", tag + "VERSION")
                if not row[0].startswith("rpmlib(")
            ]
            if rows:
                names, flags, values = zip(*rows)
                header.update(
                    {
                        tag + "NAME": list(names),
                        tag + "FLAGS": [int(one) for one in flags],
                        tag + "VERSION": list(values),
                    }
                )
        try:
            rpm_file.write(package, header, list(self._to_pack(name, sources, self._as_recorded(name, directory))))
        except ValueError as error:
            raise FleetError("the package could not be rebuilt: {0}".format(error))
        return package

    def _to_pack(self, name, sources, recorded):
        # type: (str, Dict[str, str], Dict[str, str]) -> Iterator[rpm_file.File]
        """Yield the files to pack. A substitute must not overwrite the user's file, and rpm erases a ghost file that is left out."""
        for one in self._rows(name):
            location = self.root + one.path
            exists = os.path.lexists(location)
            if one.path in recorded:
                yield one._replace(source=recorded[one.path])
            elif sources.get(one.path, location) != location:
                yield one._replace(
                    source=sources[one.path], flags=one.flags | (rpm_file.NOREPLACE if exists else rpm_file.MISSINGOK)
                )
            elif one.path in sources or (exists and one.flags & rpm_file.GHOST):
                yield one._replace(source=location)

    def _rows(self, name):
        # type: (str) -> List[rpm_file.File]
        """Return rpm's file records for an installed package."""
        tags = ("FILENAMES", "FILEFLAGS", "FILEVERIFYFLAGS", "FILEUSERNAME", "FILEGROUPNAME", "FILELANGS")
        rows = self._table(name, *tags)
        return [rpm_file.File(row[0], "", int(row[1]), int(row[2]), row[3], row[4], row[5]) for row in rows]

    def _table(self, name, *tags):
        # type: (str, *str) -> List[List[str]]
        """Return parallel header arrays as rows."""
        query = "[{0}\n]".format("\t".join("%{" + tag + "}" for tag in tags))
        rows = [line.split("\t") for line in self._query(name, query).splitlines()]
        return [["" if cell == NONE else cell for cell in row] for row in rows if row[0] not in ("", NONE)]

    def _query(self, name, query):
        # type: (str, str) -> str
        return self.run(["rpm", "-q", "--qf", query, name]).out


def versions(text, name):
    # type: (str, str) -> List[Tuple[str, str]]
    """Parse the versions and repositories that dnf and yum (after name.arch) or zypper (in a table) list."""
    found = []  # type: List[Tuple[str, str]]
    for line in text.splitlines():
        cells = [cell.strip() for cell in line.split("|")] if "|" in line else line.split()
        if len(cells) > 3 and cells[1] == name:
            found.append((cells[3], ""))
        elif len(cells) > 1 and cells[0].rpartition(".")[0] == name:
            found.append((cells[1], "".join(cells[2:3])))
    return [(version.rpartition(":")[2], repository) for version, repository in found]
