# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads, finds and downloads .rpm files, and rebuilds one from an installed package."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import fnmatch
import glob
import hashlib
import io
import os
import shutil
import stat
import subprocess

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import links
from ..._host.command import PATH, run_command
from .. import description, installed
from ..layout import DIRECTORY, LINK, kind_of
from ..listing import Listing, error_of
from ..order import newest_first, without_epoch
from ..package_manager import may_be_missing
from . import rpm_file
from .conffiles import RpmConffiles
from .policy import Policy

CACHES = ("/var/cache/dnf", "/var/cache/yum", "/var/cache/zypp/packages")
NONE = "(none)"
"""What rpm prints for a missing tag."""
NAMED_FILES = 5
"""How many missing files an error names."""
COPIED = ("NAME", "VERSION", "RELEASE", "ARCH", "SUMMARY", "DESCRIPTION", "VENDOR", "LICENSE", "GROUP", "URL")
"""The header tags that a rebuilt package inherits."""
LISTINGS = (
    # With -q, dnf would not say that it has skipped a repository.
    ["dnf", "repoquery", "--qf", "%{name}.%{arch} %{version}-%{release} %{repoid}\n"],
    ["repoquery", "-q", "--show-duplicates", "--qf", "%{name}.%{arch} %{version}-%{release} %{repoid}"],
    ["yum", "-q", "list", "available", "--showduplicates"],
    ["zypper", "-q", "-n", "search", "--details", "--match-exact", "--type=package"],
)
ZYPPER_NO_MATCH = 104
NO_TOOL = "dnf, yum and zypper are all missing"
DOWNLOADS = (
    # dnf and yum need their download plugins.
    ["dnf", "-q", "download", "--destdir={directory}", "{package}"],
    ["yumdownloader", "-q", "--destdir={directory}", "{package}"],
    ["yum", "-q", "-y", "install", "--downloadonly", "--downloaddir={directory}", "{package}"],
    # "zypper install --download-only" would fail on a lock, or on a dependency that SUSE names differently.
    ["zypper", "-q", "-n", "--pkg-cache-dir={directory}", "download", "{name}={version}"],
)

Available = collections.namedtuple("Available", ["version", "repository"])
"""A version in a repository, without its epoch. repository: its id, or "" if that is not known."""

Recorded = collections.namedtuple("Recorded", ["mode", "link_target"])
"""A link or a directory in rpm's database. link_target: "" for a directory."""


class Rpms(object):
    """The rpm format for staging. root prefixes installed paths in tests."""

    ending = ".rpm"
    refresh_advice = "refresh the node's package lists (yum makecache, or zypper refresh)"

    def __init__(self, run=run_command, root="", caches=CACHES):
        # type: (t.Callable[[list[str]], t.Any], str, tuple[str, ...]) -> None
        self.run = run
        self.root = root
        self.conffiles = RpmConffiles(run, root)
        self.policy = Policy(run, root)
        self._caches = caches
        self.cache = " or ".join(caches)

    # Package files

    def fields(self, path):
        # type: (str) -> dict[str, str]
        """Return name, version and arch of a package."""
        metadata = rpm_file.read_metadata(path)
        return {"name": metadata.name, "version": metadata.version, "arch": metadata.arch}

    def file_name(self, record):
        # type: (dict[str, t.Any]) -> str
        """Return the conventional file name, which omits the epoch."""
        return "{0}-{1}.{2}.rpm".format(record["name"], without_epoch(record["version"]), record["arch"])

    def members(self, path):
        # type: (str) -> dict[str, str]
        """Return the SHA-256 of each regular file, by path."""
        digests = {}  # type: dict[str, str]
        hard_links = {}  # type: dict[int, list[str]]
        for entry in self._entries(path):
            if not stat.S_ISREG(entry.mode):
                continue
            digest = _digest_of(entry.content)
            digests[entry.path] = digest
            if entry.links > 1:  # the last of several hard links carries the content
                hard_links.setdefault(entry.inode, []).append(entry.path)
                for linked_path in hard_links[entry.inode]:
                    digests[linked_path] = digest
        return digests

    def unpack(self, path, directory):
        # type: (str, str) -> None
        """Unpack a package's files below a directory, with root as their owner."""
        for entry in self._entries(path):
            target = directory + entry.path
            if stat.S_ISDIR(entry.mode):
                links.make_dirs(target, 0o755)
                continue
            links.make_dirs(os.path.dirname(target), 0o755)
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
        # type: (str) -> dict[str, t.Any]
        """Return the description of a package that was verified."""
        metadata = rpm_file.read_metadata(path)
        return description.of_rpm(metadata, rpm_file.read_traits(path), lambda wanted: self._texts(path, wanted))

    def _texts(self, path, wanted):
        # type: (str, set[str]) -> dict[str, str]
        texts = {}
        for entry in self._entries(path):
            if entry.path in wanted:
                texts[entry.path] = entry.content.read().decode("utf-8", "replace")
        return texts

    def _entries(self, path):
        # type: (str) -> t.Iterator[rpm_file.Entry]
        """Yield a package's entries. rpm2cpio supports the same compressions as the node's rpm."""
        # ansible-test prefers AnsibleModule.run_command, but this code also runs without a module.
        process = subprocess.Popen(  # pylint: disable=ansible-bad-function
            ["rpm2cpio", path], stdout=subprocess.PIPE, stderr=subprocess.PIPE, env={"PATH": PATH, "LC_ALL": "C"}
        )
        read_error = ""
        entries = rpm_file.entries(process.stdout)
        try:
            entry = next(entries, None)
            while entry:
                yield entry
                entry = next(entries, None)
        except ValueError as error:
            read_error = str(error)
        _output, error_output = process.communicate()
        if process.returncode != 0 or read_error:
            reason = error_output.decode("utf-8", "replace").strip() or read_error
            raise FleetError("{0} cannot be read completely: {1}".format(path, reason))

    # Cache and repositories

    def cached(self, name):
        # type: (str) -> list[str]
        """Return the package's files in the yum, dnf or zypper cache, which is usually empty."""
        paths = []
        for cache in self._caches:
            for directory, _subdirectories, file_names in os.walk(cache):
                for file_name in fnmatch.filter(file_names, name + "-[0-9]*.rpm"):
                    paths.append(os.path.join(directory, file_name))
        return sorted(paths, reverse=True)

    def available(self, name):
        # type: (str) -> Listing
        """Return the versions in the node's repositories."""
        _listed, listing = self._list_available(name)
        return listing

    def _list_available(self, name):
        # type: (str) -> tuple[list[Available], Listing]
        """Return each version with its repository, and their summary, using the first tool that the node has."""
        for command in LISTINGS:
            tool = command[0]
            result = self.run(command + [name])
            if result.rc == installed.COMMAND_NOT_FOUND:
                continue
            if tool == "zypper" and result.rc == ZYPPER_NO_MATCH:
                result = result._replace(rc=0)
            listed = versions(result.out, name)
            ordered = newest_first([available.version for available in listed], "rpm")
            return listed, Listing(ordered, error_of(tool, result), has_failed=result.rc != 0)
        return [], Listing([], NO_TOOL, has_failed=True)

    def download(self, name, version, directory):
        # type: (str, str, str) -> str
        """Download a version with the first tool that succeeds, apply the node's rules, and return its path."""
        errors = []
        values = {"directory": directory, "name": name, "version": version, "package": "{0}-{1}".format(name, version)}
        for command in DOWNLOADS:
            result = self.run([word.format(**values) for word in command])
            downloaded = _packages_below(directory, name)
            if result.rc == 0 and len(downloaded) == 1:
                self.policy.require_download(downloaded[0], self._repositories_of(name, version))
                return downloaded[0]
            if result.rc != installed.COMMAND_NOT_FOUND:
                errors.append(error_of(command[0], result) or command[0] + " left no package file")
        raise FleetError("{0} {1} could not be downloaded: {2}".format(name, version, "; ".join(errors) or NO_TOOL))

    def _repositories_of(self, name, version):
        # type: (str, str) -> list[str]
        """Return the repositories that are known to have a version. Their settings decide about its signature."""
        listed, listing = self._list_available(name)
        repositories = [available.repository for available in listed if available.version == version]
        if listing.error and not repositories:
            raise FleetError("the repository of {0} {1} is unknown: {2}".format(name, version, listing.error))
        return [repository for repository in repositories if repository]

    # Rebuilding

    def installed(self, name):
        # type: (str) -> dict[str, t.Any]
        """Return name, version and arch of a fully installed package."""
        package = installed.rpm_package(name, self.run)
        if not package or not package["installed"]:
            raise FleetError("rpm reports it as not installed")
        return package

    def files(self, name):
        # type: (str) -> list[tuple[str, str]]
        """Return the package path and the disk path of each installed file that exists, except ghosts.

        Raises FleetError if a regular file is missing that is neither a configuration file nor dispensable.
        """
        links_and_directories = self._links_and_directories(name)
        present = []
        lost = []
        for file in self._file_records(name):
            if file.path in links_and_directories or file.flags & rpm_file.GHOST:
                continue
            location = self.root + file.path
            is_conffile = file.flags & rpm_file.CONFIG
            if not os.path.lexists(location):
                if not is_conffile and not may_be_missing(file.path):
                    lost.append(file.path)
                continue
            if not is_conffile and os.path.islink(location) and os.path.isfile(location):
                location = os.path.realpath(location)  # a link in place of a file is packed as that file
            present.append((file.path, location))
        if lost:
            raise FleetError("installed files are missing: {0}".format(", ".join(lost[:NAMED_FILES])))

        for path in links_and_directories:
            if kind_of(self.root + path) in (LINK, DIRECTORY):
                present.append((path, self.root + path))
        return sorted(present)

    def _links_and_directories(self, name):
        # type: (str) -> dict[str, Recorded]
        """Return a package's links and directories by path, except ghosts and links that are configuration files."""
        recorded = {}
        rows = self._table(name, "FILENAMES", "FILEMODES", "FILEFLAGS", "FILELINKTOS")
        for path, printed_mode, printed_flags, link_target in rows:
            flags = int(printed_flags)
            if flags & rpm_file.GHOST:
                continue
            mode = int(printed_mode) & rpm_file.MODE_BITS
            if stat.S_ISDIR(mode) or (link_target and not flags & rpm_file.CONFIG):
                recorded[path] = Recorded(mode, link_target)
        return recorded

    def build(self, name, files, directory):
        # type: (str, list[tuple[str, str]], str) -> str
        """Rebuild an installed package with its scripts, and return its path in directory."""
        package = os.path.join(directory, "package.rpm")
        header = self._header(name)
        try:
            recreated = self._recreate_as_recorded(name, directory)
            rpm_file.write(package, header, self._files_to_pack(name, dict(files), recreated))
        except ValueError as error:
            raise FleetError("the package could not be rebuilt: {0}".format(error))
        return package

    def _header(self, name):
        # type: (str) -> dict[str, t.Any]
        """Return the tags that a rebuilt package inherits: its description, version, scripts and relations."""
        header = {}  # type: dict[str, t.Any]
        for tag in COPIED + rpm_file.SCRIPTS:
            value = self._optional_tag(name, tag)
            if value:
                header[tag] = value
        epoch = self._optional_tag(name, "EPOCH")
        if epoch:
            header["EPOCH"] = [int(epoch)]

        for script in rpm_file.SCRIPTS:
            interpreter = [row[0] for row in self._table(name, script + "PROG")]
            if len(interpreter) == 1:  # without arguments, it is a string
                header[script + "PROG"] = interpreter[0]
            elif interpreter:
                header[script + "PROG"] = interpreter

        for _field, prefix in rpm_file.RELATIONS:
            for row in self._table(name, prefix + "NAME", prefix + "FLAGS", prefix + "VERSION"):
                related, flags, version = row
                if not related.startswith("rpmlib("):  # rpm_file adds the features that its own format needs
                    rpm_file.add_relation(header, prefix, related, int(flags), version)
        return header

    def _recreate_as_recorded(self, name, directory):
        # type: (str, str) -> dict[str, str]
        """Create the links and the replaced directories as the vendor packed them, and return them by package path.

        The operator's own then stay recognizable after the rebuilt package is installed.
        """
        recreated = {}
        for number, (path, recorded) in enumerate(self._links_and_directories(name).items()):
            copy = os.path.join(directory, "recorded-{0}".format(number))
            if recorded.link_target:
                os.symlink(recorded.link_target, copy)
                recreated[path] = copy
            elif kind_of(self.root + path) != DIRECTORY:
                links.make_dirs(copy, stat.S_IMODE(recorded.mode))
                recreated[path] = copy
        return recreated

    def _files_to_pack(self, name, sources, recreated):
        # type: (str, dict[str, str], dict[str, str]) -> list[rpm_file.File]
        """Return rpm's file records with the disk paths to pack. sources and recreated have those by package path."""
        files = []
        for file in self._file_records(name):
            location = self.root + file.path
            exists = os.path.lexists(location)
            is_substituted = file.path in sources and sources[file.path] != location
            if file.path in recreated:
                files.append(file._replace(source=recreated[file.path]))
            elif is_substituted:
                # A substitute must neither overwrite the user's file nor bring back a deleted one.
                protection = rpm_file.NOREPLACE if exists else rpm_file.MISSINGOK
                files.append(file._replace(source=sources[file.path], flags=file.flags | protection))
            elif file.path in sources:
                files.append(file._replace(source=location))
            elif exists and file.flags & rpm_file.GHOST:  # rpm erases a ghost file that is left out
                files.append(file._replace(source=location))
        return files

    def _file_records(self, name):
        # type: (str) -> list[rpm_file.File]
        """Return rpm's file records for an installed package, each without a source."""
        tags = ("FILENAMES", "FILEFLAGS", "FILEVERIFYFLAGS", "FILEUSERNAME", "FILEGROUPNAME", "FILELANGS")
        records = []
        for path, flags, verify_flags, user, group, language in self._table(name, *tags):
            records.append(rpm_file.File(path, "", int(flags), int(verify_flags), user, group, language))
        return records

    def _table(self, name, *tags):
        # type: (str, *str) -> list[list[str]]
        """Return parallel header arrays as rows, with "" for a missing value. A row needs its first value."""
        columns = "\t".join("%{" + tag + "}" for tag in tags)
        rows = []
        for line in self._query(name, "[{0}\n]".format(columns)).splitlines():
            row = ["" if cell == NONE else cell for cell in line.split("\t")]
            if row[0]:
                rows.append(row)
        return rows

    def _optional_tag(self, name, tag):
        # type: (str, str) -> str
        """Return the value of a tag, or "" if the package lacks it."""
        return self._query(name, "%|" + tag + "?{%{" + tag + "}}|")

    def _query(self, name, query):
        # type: (str, str) -> str
        return self.run(["rpm", "-q", "--qf", query, name]).out


def _digest_of(stream):
    # type: (t.Any) -> str
    digest = hashlib.sha256()
    chunk = stream.read(rpm_file.CHUNK)
    while chunk:
        digest.update(chunk)
        chunk = stream.read(rpm_file.CHUNK)
    return digest.hexdigest()


def _packages_below(directory, name):
    # type: (str, str) -> list[str]
    """Return a package's files in a directory, and in two levels of subdirectories."""
    paths = []  # type: list[str]
    for parents in (directory, directory + "/*", directory + "/*/*"):
        paths += glob.glob(os.path.join(parents, name + "-*.rpm"))
    return paths


def versions(text, name):
    # type: (str, str) -> list[Available]
    """Parse the versions and repositories that one of the LISTINGS prints."""
    listed = []
    for line in text.splitlines():
        if "|" in line:
            cells = [cell.strip() for cell in line.split("|")]
        else:
            cells = line.split()
        if len(cells) > 3 and cells[1] == name:  # zypper: STATUS | NAME | TYPE | VERSION | ...
            listed.append(Available(without_epoch(cells[3]), repository=""))
        elif len(cells) > 1 and cells[0].rpartition(".")[0] == name:  # dnf and yum: NAME.ARCH VERSION REPOSITORY
            repository = cells[2] if len(cells) > 2 else ""
            listed.append(Available(without_epoch(cells[1]), repository))
    return listed
