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

from ..._errors import FleetError
from ..._host import links
from ..._host.command import run_command
from .. import installed
from ..order import newest_first
from ..package_manager import DISPENSABLE
from . import deb_file
from .conffiles import REBUILT, DebConffiles, listed_files

try:
    from typing import Any, Callable, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

KIB = 1024
CACHE = "/var/cache/apt/archives"
RELATIONS = ["Pre-Depends", "Depends", "Conflicts", "Breaks", "Replaces"]
"""The relationship fields that can prevent an installation."""
LEFT_OUT_OF_CONTROL = ("Status", "Conffiles", "Config-Version", "Triggers-Pending", "Triggers-Awaited", REBUILT)
REBUILT_FIELD = REBUILT + ": dbfleet.upgrade\n"
# At most four short attempts, so that unreachable repositories fail quickly.
APT = ["-q", "-o", "Acquire::Retries=1", "-o", "Acquire::http::Timeout=20", "-o", "Acquire::https::Timeout=20"]


class Debs(object):
    """The deb format for staging. root prefixes installed paths in tests."""

    ending = ".deb"
    fresh = "refresh the node's package lists (apt-get update)"

    def __init__(self, run=run_command, root="", cache=CACHE):
        # type: (Callable[[List[str]], Any], str, str) -> None
        self.run = run
        self.root = root
        self.cache = cache
        self.conffiles = DebConffiles(run, root)

    # Package files

    def fields(self, path):
        # type: (str) -> Dict[str, str]
        """Return name, version and arch of a package."""
        result = self.run(["dpkg-deb", "-f", path, "Package", "Version", "Architecture"])
        if result.rc != 0:
            raise FleetError("{0} is not a readable package: {1}".format(path, result.err.strip()))
        fields = dict(line.split(": ", 1) for line in result.out.splitlines() if ": " in line)
        names = {"name": "Package", "version": "Version", "arch": "Architecture"}
        return {key: fields.get(name, "") for key, name in names.items()}

    def file_name(self, record):
        # type: (Dict[str, Any]) -> str
        """Return the conventional file name, with an epoch's colon escaped as apt does."""
        return "{0}_{1}_{2}.deb".format(record["name"], record["version"].replace(":", "%3a"), record["arch"])

    def members(self, path):
        # type: (str) -> Dict[str, str]
        """Return the SHA-256 of each regular file and hard link, by path."""
        return deb_file.members(path)

    def unpack(self, path, directory):
        # type: (str, str) -> None
        """Unpack a package's files below a directory."""
        done = self.run(["dpkg-deb", "--extract", path, directory])
        if done.rc != 0:
            raise FleetError(
                "{0} cannot be unpacked: {1}".format(path, done.err.strip()),
                "a complete package, and disk space beside it",
                "fix that and run again",
            )

    def require_permitted(self, path):
        # type: (str) -> None
        """apt verifies a repository, and has no rule for files. dpkg applies debsig-verify itself."""

    def describe(self, path):
        # type: (str) -> Dict[str, Any]
        """Return installed_size in bytes, relations, files and conffiles."""
        listed = self.run(["dpkg-deb", "-I", path, "conffiles"])
        conffiles = [line.strip() for line in listed.out.splitlines() if line.startswith("/")] if listed.rc == 0 else []
        files, texts = deb_file.contents(path, conffiles)
        size = self.run(["dpkg-deb", "-f", path, "Installed-Size"]).out.strip()
        relations = self.run(["dpkg-deb", "-f", path] + RELATIONS).out
        return {
            "installed_size": int(size) * KIB if size.isdigit() else 0,
            "relations": dict(line.split(": ", 1) for line in relations.splitlines() if ": " in line),
            "files": files,
            "conffiles": texts,
        }

    # Cache and repositories

    def cached(self, name):
        # type: (str) -> List[str]
        """Return the package's files in apt's download cache."""
        return sorted(glob.glob(os.path.join(self.cache, name + "_*.deb")), reverse=True)

    def available(self, name):
        # type: (str) -> List[str]
        """Return the versions available in the node's repositories, newest first."""
        rows = [line.split("|") for line in self.run(["apt-cache", "madison", name]).out.splitlines()]
        return newest_first(
            [row[1].strip() for row in rows if len(row) > 2 and row[2].strip().endswith("Packages")], "dpkg"
        )

    def download(self, name, version, directory):
        # type: (str, str, str) -> str
        """Download a version and return its path."""
        package = "{0}={1}".format(name, version)
        result = self.run(["sh", "-c", 'cd "$0" && exec apt-get "$@"', directory] + APT + ["download", package])
        found = glob.glob(os.path.join(directory, "*.deb"))
        if result.rc != 0 or len(found) != 1:
            raise FleetError("apt-get download {0} failed: {1}".format(package, result.err.strip()))
        return found[0]

    # Rebuilding

    def installed(self, name):
        # type: (str) -> Dict[str, Any]
        """Return name, version and arch of a fully installed package."""
        found = installed.dpkg_package(name, self.run, self.root)
        # The first word is the selection state, such as hold.
        if not found or not (found["status"] or "").endswith(" ok installed"):
            raise FleetError("its dpkg status is {0}".format(found["status"] if found else "unknown"))
        return found

    def files(self, name):
        # type: (str) -> List[Tuple[str, str]]
        """Return the package path and the disk path of each installed file that exists."""
        conffiles = self._conffiles(name)
        listed = listed_files(self.run(["dpkg-query", "-L", name]).out)
        obsolete = self.conffiles.obsolete(name)  # packed as ordinary files, they would be deleted by the next update
        pairs = [(path, self.root + source) for path, source in listed if path not in obsolete]
        missing = [path for path, source in pairs if not os.path.lexists(source)]
        held = self._held(name)
        lost = [
            path
            for path in missing
            if path not in conffiles and not path.startswith(DISPENSABLE) and (not held or path in held)
        ]
        if lost:
            raise FleetError("installed files are missing: {0}".format(", ".join(lost[:5])))
        return [pair for pair in pairs if pair[0] not in missing]

    def build(self, name, files, directory):
        # type: (str, List[Tuple[str, str]], str) -> str
        """Rebuild an installed package with its scripts, and return its path in directory."""
        tree, package = os.path.join(directory, "tree"), os.path.join(directory, "package.deb")
        os.mkdir(tree)
        copy_tree(files, tree)
        for path, _location in listed_files(self.run(["dpkg-query", "-L", name]).out):
            is_moved = os.path.dirname(path) in ("/var/lib", "/var/log") and not os.path.lexists(tree + path)
            if is_moved:  # the scripts expect their directory
                links.make_dirs(tree + path, 0o755)
        os.chmod(tree, 0o755)
        self._control(name, tree, [path for path, _source in files])
        # Every dpkg reads gzip. The fastest level limits the load on a serving node.
        result = self.run(["dpkg-deb", "-Zgzip", "-z1", "-b", tree, package])
        if result.rc != 0:
            raise FleetError("dpkg-deb could not build the package: {0}".format(result.err.strip()))
        return package

    def _held(self, name):
        # type: (str) -> List[str]
        """Return the paths in the package's digest list, if it has one. The others are directories or links, which may be missing."""
        digests = [path for path in self._control_files(name) if path.endswith(".md5sums")]
        lines = [line for path in digests for line in _lines(self.root + path)]
        return ["/" + line.split(None, 1)[1].strip() for line in lines if len(line.split(None, 1)) == 2]

    def _control_files(self, name):
        # type: (str) -> List[str]
        return self.run(["dpkg-query", "--control-path", name]).out.splitlines()

    def _conffiles(self, name):
        # type: (str) -> List[str]
        return [conffile.path for conffile in self.conffiles.listed(name)]

    def _control(self, name, tree, present):
        # type: (str, str, List[str]) -> None
        """Write DEBIAN/ with the control fields and the package's scripts and lists."""
        directory = os.path.join(tree, "DEBIAN")
        os.mkdir(directory)
        os.chmod(directory, 0o755)
        for path in self._control_files(name):
            shutil.copy2(self.root + path, os.path.join(directory, path.rpartition(".")[2]))
        _write(
            os.path.join(directory, "control"), control_fields(self.run(["dpkg-query", "-s", name]).out) + REBUILT_FIELD
        )
        kept = [path for path in self._conffiles(name) if path in present]
        if kept:
            _write(os.path.join(directory, "conffiles"), "".join(path + "\n" for path in kept))


def _lines(path):
    # type: (str) -> List[str]
    with io.open(path, encoding="utf-8", errors="replace") as stream:
        return stream.read().splitlines()


def control_fields(text):
    # type: (str) -> str
    """Convert the output of dpkg-query -s to a control file, without the installation's status fields."""
    fields = re.split(r"\n(?=\S)", text.strip())
    return "".join(field + "\n" for field in fields if field.split(":", 1)[0] not in LEFT_OUT_OF_CONTROL)


def copy_tree(files, tree):
    # type: (List[Tuple[str, str]], str) -> None
    """Copy files (path in the package, path on disk) below tree with owners, modes, times, symbolic and hard links.

    A directory that is a symbolic link on this machine (/lib on a merged /usr) but has files below it is a directory in the package.
    """
    directories = {os.path.dirname(path) for path, _source in files}
    linked = {}  # type: Dict[Tuple[int, int], str]
    for path, source in files:
        copy = tree + path
        links.make_dirs(os.path.dirname(copy), 0o755)  # it may have been deleted together with a configuration file
        found = os.stat(source) if path in directories else os.lstat(source)
        inode = (found.st_dev, found.st_ino)
        if inode in linked:
            os.link(linked[inode], copy)
            continue
        _copy_one(source, copy, found)
        if stat.S_ISREG(found.st_mode) and found.st_nlink > 1:
            linked[inode] = copy


def _copy_one(source, copy, found):
    # type: (str, str, os.stat_result) -> None
    if stat.S_ISLNK(found.st_mode):
        os.symlink(os.readlink(source), copy)
    elif stat.S_ISDIR(found.st_mode):
        os.mkdir(copy)
    elif stat.S_ISREG(found.st_mode):
        shutil.copyfile(source, copy)
    else:
        raise FleetError("{0} is neither a file nor a directory nor a link".format(source))
    os.lchown(copy, found.st_uid, found.st_gid)
    if not stat.S_ISLNK(found.st_mode):
        os.chmod(copy, stat.S_IMODE(found.st_mode))
        os.utime(copy, (found.st_atime, found.st_mtime))


def _write(path, text):
    # type: (str, str) -> None
    with io.open(path, "w", encoding="utf-8") as stream:
        stream.write(u"" + text)
    os.chmod(path, 0o644)
