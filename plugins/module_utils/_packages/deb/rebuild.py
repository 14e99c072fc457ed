# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads, finds and downloads .deb files, and rebuilds one from an installed package."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import io
import os
import re
import shutil
import stat

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import links
from ..._host.command import run_command
from .. import description, installed
from ..listing import Listing, error_of
from ..order import newest_first
from ..package_manager import may_be_missing
from . import deb_file
from .conffiles import REBUILT, DebConffiles, listed_files

NAMED_FILES = 5
"""How many missing files an error names."""
CACHE = "/var/cache/apt/archives"
LEFT_OUT_OF_CONTROL = ("Status", "Conffiles", "Config-Version", "Triggers-Pending", "Triggers-Awaited", REBUILT)
REBUILT_FIELD = REBUILT + ": dbfleet.upgrade\n"
# At most four short attempts, so that unreachable repositories fail quickly.
APT = ["-q", "-o", "Acquire::Retries=1", "-o", "Acquire::http::Timeout=20", "-o", "Acquire::https::Timeout=20"]


class Debs(object):
    """The deb format for staging. root prefixes installed paths in tests."""

    ending = ".deb"
    refresh_advice = "refresh the node's package lists (apt-get update)"

    def __init__(self, run=run_command, root="", cache=CACHE):
        # type: (t.Callable[[list[str]], t.Any], str, str) -> None
        self.run = run
        self.root = root
        self.cache = cache
        self.conffiles = DebConffiles(run, root)

    # Package files

    def fields(self, path):
        # type: (str) -> dict[str, str]
        """Return name, version and arch of a package."""
        result = self.run(["dpkg-deb", "-f", path, "Package", "Version", "Architecture"])
        if result.rc != 0:
            raise FleetError("{0} is not a readable package: {1}".format(path, result.err.strip()))
        fields = description.parse_fields(result.out)
        return {
            "name": fields.get("Package", ""),
            "version": fields.get("Version", ""),
            "arch": fields.get("Architecture", ""),
        }

    def file_name(self, record):
        # type: (dict[str, t.Any]) -> str
        """Return the conventional file name, with an epoch's colon escaped as apt does."""
        return "{0}_{1}_{2}.deb".format(record["name"], record["version"].replace(":", "%3a"), record["arch"])

    def members(self, path):
        # type: (str) -> dict[str, str]
        """Return the SHA-256 of each regular file and hard link, by path."""
        return deb_file.members(path)

    def unpack(self, path, directory):
        # type: (str, str) -> None
        """Unpack a package's files below a directory."""
        result = self.run(["dpkg-deb", "--extract", path, directory])
        if result.rc != 0:
            raise FleetError(
                "{0} cannot be unpacked: {1}".format(path, result.err.strip()),
                "a complete package, and disk space beside it",
                "fix that and run again",
            )

    def require_permitted(self, path):
        # type: (str) -> None
        """Accept any file: apt verifies only repositories, and dpkg applies debsig-verify itself."""

    def describe(self, path):
        # type: (str) -> dict[str, t.Any]
        """Return the description of a package that was verified."""
        control = {name: self.run(["dpkg-deb", "-I", path, name]).out for name in description.CONTROL_FILES}
        return description.of_deb(control, lambda wanted: deb_file.contents(path, wanted))

    # Cache and repositories

    def cached(self, name):
        # type: (str) -> list[str]
        """Return the package's files in apt's download cache."""
        return sorted(glob.glob(os.path.join(self.cache, name + "_*.deb")), reverse=True)

    def available(self, name):
        # type: (str) -> Listing
        """Return the versions in the node's repositories."""
        result = self.run(["apt-cache", "madison", name])
        versions = []
        for line in result.out.splitlines():
            cells = [cell.strip() for cell in line.split("|")]
            if len(cells) < 3:
                continue
            _name, version, origin = cells[:3]
            if origin.endswith("Packages"):  # not a source package
                versions.append(version)
        return Listing(newest_first(versions, "dpkg"), error_of("apt-cache", result), has_failed=result.rc != 0)

    def download(self, name, version, directory):
        # type: (str, str, str) -> str
        """Download a version and return its path."""
        package = "{0}={1}".format(name, version)
        result = self.run(["sh", "-c", 'cd "$0" && exec apt-get "$@"', directory] + APT + ["download", package])
        downloaded = glob.glob(os.path.join(directory, "*.deb"))
        if result.rc != 0 or len(downloaded) != 1:
            command = "apt-get download " + package
            raise FleetError(error_of(command, result) or command + " left no package file")
        return downloaded[0]

    # Rebuilding

    def installed(self, name):
        # type: (str) -> dict[str, t.Any]
        """Return name, version and arch of a fully installed package."""
        package = installed.dpkg_package(name, self.run, self.root)
        status = package["status"] if package else "unknown"
        # The first word is the selection state, such as hold.
        if not package or not status or not status.endswith(" ok installed"):
            raise FleetError("its dpkg status is {0}".format(status))
        return package

    def files(self, name):
        # type: (str) -> list[tuple[str, str]]
        """Return the package path and the disk path of each installed file that exists.

        Raises FleetError if a file is missing that is neither a configuration file nor dispensable.
        """
        conffiles = self._conffiles(name)
        listed = listed_files(self.run(["dpkg-query", "-L", name]).out)
        obsolete = self.conffiles.obsolete(name)  # packed as ordinary files, they would be deleted by the next update
        present = []
        missing = []
        for path, location in listed:
            if path in obsolete:
                continue
            if os.path.lexists(self.root + location):
                present.append((path, self.root + location))
            else:
                missing.append(path)

        lost = [path for path in missing if path not in conffiles and not may_be_missing(path)]
        regular_files = self._paths_with_digest(name)
        if regular_files:  # the others are directories or links, which may be missing
            lost = [path for path in lost if path in regular_files]
        if lost:
            raise FleetError("installed files are missing: {0}".format(", ".join(lost[:NAMED_FILES])))
        return present

    def build(self, name, files, directory):
        # type: (str, list[tuple[str, str]], str) -> str
        """Rebuild an installed package with its scripts, and return its path in directory."""
        tree = os.path.join(directory, "tree")
        os.mkdir(tree)
        copy_tree(files, tree)
        # The scripts expect their data and log directories, even if the operator has moved them.
        for path, _location in listed_files(self.run(["dpkg-query", "-L", name]).out):
            if os.path.dirname(path) in ("/var/lib", "/var/log") and not os.path.lexists(tree + path):
                links.make_dirs(tree + path, 0o755)
        os.chmod(tree, 0o755)
        self._write_control_directory(name, tree, [path for path, _location in files])

        package = os.path.join(directory, "package.deb")
        # Compression would take seconds of CPU from a serving node, and slow down a rollback.
        result = self.run(["dpkg-deb", "-Znone", "-b", tree, package])
        if result.rc != 0:
            raise FleetError("dpkg-deb could not build the package: {0}".format(result.err.strip()))
        return package

    def _paths_with_digest(self, name):
        # type: (str) -> list[str]
        """Return the paths in the package's md5sums, if it has one."""
        paths = []
        for control_file in self._control_files(name):
            if not control_file.endswith(".md5sums"):
                continue
            for line in _read_lines(self.root + control_file):
                columns = line.split(None, 1)
                if len(columns) == 2:
                    _digest, path = columns
                    paths.append("/" + path.strip())
        return paths

    def _control_files(self, name):
        # type: (str) -> list[str]
        """Return the scripts and lists that dpkg keeps for a package, each named PACKAGE.KIND."""
        return self.run(["dpkg-query", "--control-path", name]).out.splitlines()

    def _conffiles(self, name):
        # type: (str) -> list[str]
        return [conffile.path for conffile in self.conffiles.listed(name)]

    def _write_control_directory(self, name, tree, packed_paths):
        # type: (str, str, list[str]) -> None
        """Write DEBIAN/ with the control fields and the package's scripts and lists."""
        directory = os.path.join(tree, "DEBIAN")
        os.mkdir(directory)
        os.chmod(directory, 0o755)
        for path in self._control_files(name):
            _package, _dot, kind = path.rpartition(".")
            shutil.copy2(self.root + path, os.path.join(directory, kind))
        status = self.run(["dpkg-query", "-s", name]).out
        _write(os.path.join(directory, "control"), control_fields(status) + REBUILT_FIELD)
        conffiles = [path for path in self._conffiles(name) if path in packed_paths]
        if conffiles:
            _write(os.path.join(directory, "conffiles"), "".join(path + "\n" for path in conffiles))


def _read_lines(path):
    # type: (str) -> list[str]
    with io.open(path, encoding="utf-8", errors="replace") as stream:
        return stream.read().splitlines()


def control_fields(text):
    # type: (str) -> str
    """Convert the output of dpkg-query -s to a control file, without the installation's status fields."""
    control = ""
    for field in re.split(r"\n(?=\S)", text.strip()):  # an indented line continues its field
        name, _colon, _value = field.partition(":")
        if name not in LEFT_OUT_OF_CONTROL:
            control += field + "\n"
    return control


def copy_tree(files, tree):
    # type: (list[tuple[str, str]], str) -> None
    """Copy files (path in the package, path on disk) below tree with owners, modes, times, symbolic and hard links."""
    directories = {os.path.dirname(path) for path, _location in files}
    copy_by_inode = {}  # type: dict[tuple[int, int], str]
    for path, location in files:
        copy = tree + path
        links.make_dirs(os.path.dirname(copy), 0o755)  # it may have been deleted together with a configuration file
        # A path with files below it is a directory in the package, even if it is a link here (/lib on a merged /usr).
        status = os.stat(location) if path in directories else os.lstat(location)
        inode = (status.st_dev, status.st_ino)
        if inode in copy_by_inode:
            os.link(copy_by_inode[inode], copy)
            continue
        _copy_entry(location, copy, status)
        if stat.S_ISREG(status.st_mode) and status.st_nlink > 1:
            copy_by_inode[inode] = copy


def _copy_entry(location, copy, status):
    # type: (str, str, os.stat_result) -> None
    """Copy a link, a file, or a directory without its content, as the type in status says."""
    if stat.S_ISLNK(status.st_mode):
        os.symlink(os.readlink(location), copy)
    elif stat.S_ISDIR(status.st_mode):
        os.mkdir(copy)
    elif stat.S_ISREG(status.st_mode):
        shutil.copyfile(location, copy)
    else:
        raise FleetError("{0} is neither a file nor a directory nor a link".format(location))
    os.lchown(copy, status.st_uid, status.st_gid)
    if not stat.S_ISLNK(status.st_mode):
        os.chmod(copy, stat.S_IMODE(status.st_mode))
        os.utime(copy, (status.st_atime, status.st_mtime))


def _write(path, text):
    # type: (str, str) -> None
    with io.open(path, "w", encoding="utf-8") as stream:
        stream.write(u"" + text)
    os.chmod(path, 0o644)
