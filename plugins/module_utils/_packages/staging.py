# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages verified package files on a node: copied, downloaded or rebuilt from the installed files.

The parameter packages is the node's package format: Debs, Rpms or Archives.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import glob
import io
import json
import os
import platform
import re
import shutil
import tempfile

from .. import _release
from .._errors import FleetError
from .._host import lock, run_state
from .._host.command import run_command, run_with_proxies
from .._host.files import digest_of
from .._host.store import read_json
from . import installed
from .archive import installation
from .archive.rebuild import Archives
from .deb.rebuild import Debs
from .order import sort_key
from .rpm.rebuild import Rpms

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Wanted = collections.namedtuple("Wanted", ["name", "version", "arch", "sha256", "is_exact"])
"""version: the upstream version (1.3.9) or the package version (1.3.9-1); sha256: the published digest, or None;
is_exact: the version is that of a package, even if it has no revision."""

TEMPORARY = ".package-"
KEEPS_EDITS = "keeps_edits"
"""Key in a package's metadata: installing it leaves edited configuration files marked as edited."""
PERMITTED, CHECKED = "permitted", ("file", "repository")
"""Key in a package's metadata: the node's rules for its source were applied. The sources that have such rules."""

ANY_ARCH = ("all", "noarch")
"""The architectures of portable packages."""


def wanted_here(name, version, arch=None, digest=None, run=None, binary=None):
    # type: (str, str, Optional[str], Optional[str], Any, Optional[str]) -> Tuple[Any, Wanted]
    """Return the node's package format and the requested package. binary selects an archive install."""
    if binary:
        return Archives(binary, run or run_command), Wanted(
            name, version, arch or installation.architecture(binary), digest, False
        )
    run = run or run_with_proxies
    found = installed.package(name, run)
    if found["manager"] == "rpm":
        return Rpms(run), Wanted(name, version, arch or found["arch"] or platform.machine(), digest, False)
    return Debs(run), Wanted(name, version, arch or installed.architecture(run), digest, False)


def unpack(path, directory, binary=None):
    # type: (str, str, Optional[str]) -> None
    """Unpack a package into a directory, replacing any leftovers of a killed run."""
    shutil.rmtree(directory, ignore_errors=True)
    os.mkdir(directory, 0o700)
    if binary and path.endswith(Archives.ending):
        Archives(binary).unpack(path, directory)
    else:
        (Rpms() if path.endswith(Rpms.ending) else Debs()).unpack(path, directory)


def obtain(sources, wanted, dest, packages, check_mode=False):
    # type: (List[Any], Wanted, str, Any, bool) -> Dict[str, Any]
    """Return the package staged in dest, fetching it from the first available source if necessary.

    Raises FleetError with the reason no-rollback-package and each source's error in tried.
    """
    # A rebuilt package has no published digest. It must not pass for a new revision of its version.
    takes_rebuilt = (
        not wanted.sha256 or Installed.result in [source.result for source in sources] or _swap_is_unfinished(dest)
    )
    kept = existing(dest, wanted, (Archives,) if isinstance(packages, Archives) else (Debs, Rpms), takes_rebuilt)
    if kept and kept["source"] in set(CHECKED) & {source.result for source in sources} and not kept.get(PERMITTED):
        kept = None  # staged by an earlier version, which did not apply the node's rules
    if kept:
        kept.pop(PERMITTED, None)
    if kept and (kept.pop(KEEPS_EDITS, False) or kept["source"] != Installed.result or _swap_is_unfinished(dest)):
        return dict(kept, changed=False)
    if kept:  # rebuilt by an earlier version: rebuild it while that is still possible
        sources = [source for source in sources if source.result == Installed.result]
    tried = collections.OrderedDict()  # type: Dict[str, str]
    for source in sources:
        try:
            record = source.locate(wanted, dest) if check_mode else take(source, wanted, dest, packages)
        except FleetError as error:
            tried[source.name] = str(error)
        else:
            return dict(record, changed=True)
    if kept:
        return dict(kept, changed=False)
    raise FleetError(
        "The package {0} {1} for {2} is not available. {3}".format(
            wanted.name, wanted.version, wanted.arch, " ".join("{0}: {1}".format(*one) for one in tried.items())
        ),
        "one of these sources to have it",
        "put the package file on the node and name it (path and sha256), then run again",
        reason="no-rollback-package",
        tried=tried,
    )


def rebuild(name, dest, manager, records):
    # type: (str, str, str, Any) -> Dict[str, Any]
    """Rebuild an installed package and stage it. manager: dpkg or rpm; records: its Conffiles."""
    packages = (Rpms if manager == "rpm" else Debs)(records.run, records.root)  # type: Any
    found = packages.installed(name)
    return take(Installed(packages), Wanted(name, found["version"], found["arch"], None, True), dest, packages)


def _swap_is_unfinished(dest):
    # type: (str) -> bool
    """An unfinished swap has recorded the digests of the staged packages, so they must not be replaced."""
    swap = run_state.swap(os.path.dirname(os.path.normpath(dest)))
    return swap is not None and swap["outcome"] not in ("swapped", "restored")


def existing(dest, wanted, formats=(Debs, Rpms), takes_rebuilt=True):
    # type: (str, Wanted, Any, bool) -> Optional[Dict[str, Any]]
    """Return the record of the requested package if dest has it intact, else None. The newest revision comes first."""
    notes = [note for one in formats for note in glob.glob(os.path.join(dest, "*" + one.ending + ".json"))]
    records = [dict(record, path=note[: -len(".json")]) for note, record in zip(notes, map(read_json, notes)) if record]
    found = [record for record in records if matches(record, wanted)]
    for record in sorted(
        found, key=lambda one: sort_key(one["version"], "rpm" if one["path"].endswith(".rpm") else "dpkg"), reverse=True
    ):
        is_published = wanted.sha256 in (None, record["sha256"]) or (record["source"] == "rebuilt" and takes_rebuilt)
        if is_published and os.path.isfile(record["path"]) and digest_of(record["path"]) == record["sha256"]:
            return record
    return None


def for_rollback(wanted, dest, backup_id, packages):
    # type: (Wanted, str, str, Any) -> Wanted
    """Narrow a version to the revision that a change began with: the recorded one once it has begun, else the installed one."""
    state_dir = os.path.dirname(os.path.normpath(dest))
    recorded = (
        read_json(os.path.join(state_dir, "backup", backup_id, "swap", "before.json")).get("package", {}).get("version")
    )
    try:
        present = packages.installed(wanted.name)["version"]
    except FleetError:
        present = None
    swap = run_state.swap(state_dir) or {}
    is_undone = swap.get("id") == backup_id and swap["outcome"] == "restored"
    for version in filter(None, [present, recorded] if is_undone else [recorded, present]):
        if matches({"name": wanted.name, "version": version, "arch": wanted.arch}, wanted):
            return wanted._replace(version=version, is_exact=True)
    return wanted


def take(source, wanted, dest, packages):
    # type: (Any, Wanted, str, Any) -> Dict[str, Any]
    """Fetch a package into dest, verify it and write its record beside it."""
    source.locate(wanted, dest)
    lock.private_dir(dest)
    for left in glob.glob(os.path.join(dest, TEMPORARY + "*")):  # left by a killed run
        shutil.rmtree(left)
    directory = tempfile.mkdtemp(prefix=TEMPORARY, dir=dest)
    try:
        brought, digest = source.fetch(wanted, directory)
        record = dict(verify(brought, wanted._replace(sha256=digest), packages), source=source.result)
        path = os.path.join(dest, packages.file_name(record))
        _write_record(os.path.join(directory, "note"), dict(record, **{KEEPS_EDITS: True, PERMITTED: True}))
        os.rename(brought, path)
        os.rename(os.path.join(directory, "note"), path + ".json")
    finally:
        shutil.rmtree(directory)
    return dict(record, path=path)


# Verification


def verify(path, wanted, packages):
    # type: (str, Wanted, Any) -> Dict[str, Any]
    """Verify a package file and return sha256, size, name, version and arch. A matching digest saves reading the payload."""
    record = dict(packages.fields(path), sha256=digest_of(path), size=os.path.getsize(path))
    if not matches(record, wanted):
        raise FleetError(
            "{0} is {1} {2} for {3}".format(path, record["name"], record["version"], record["arch"]),
            "{0} {1} for {2}".format(wanted.name, wanted.version, wanted.arch),
        )
    if record["sha256"] != wanted.sha256:
        packages.members(path)
    return record


def require_digest(path, expected):
    # type: (str, Optional[str]) -> None
    """Raise FleetError if a file's SHA-256 differs from expected, unless that is None."""
    found = digest_of(path)
    if expected and found != expected:
        raise FleetError("{0} has the sha256 {1}".format(path, found), expected, "get the file again")


def matches(record, wanted):
    # type: (Dict[str, Any], Wanted) -> bool
    """Return whether name, version and arch are the requested ones."""
    version = record["version"]
    spellings = [version, re.sub(r"^\d+:", "", version)]
    if not wanted.is_exact:
        spellings += [_release.canonical(version), _release.number(version)]
    return record["name"] == wanted.name and wanted.version in spellings and record["arch"] in (wanted.arch,) + ANY_ARCH


def _write_record(path, record):
    # type: (str, Dict[str, Any]) -> None
    with io.open(path, "w", encoding="utf-8") as stream:
        stream.write(u"" + json.dumps(record, indent=1, sort_keys=True))
    os.chmod(path, 0o644)


# Sources. locate() is read-only and raises FleetError if the package is not available. fetch() returns the package's path, and its
# digest if that vouches for the content. result is the source's name in the module's result.


class File(object):
    """A package file that is on the node already."""

    name = result = "file"

    def __init__(self, path, packages):
        # type: (Optional[str], Any) -> None
        self.path = path
        self.packages = packages

    def locate(self, wanted, dest):
        # type: (Wanted, str) -> Dict[str, Any]
        if not self.path or not os.path.isfile(self.path):
            raise FleetError("there is no file {0}".format(self.path or "named (path)"))
        require_digest(self.path, wanted.sha256)
        record = verify(self.path, wanted, self.packages)
        self.packages.require_permitted(self.path)
        require_disk_space(dest, 0 if self._is_in(dest) else record["size"])
        return dict(record, source=self.result, path=os.path.join(dest, self.packages.file_name(record)))

    def fetch(self, wanted, directory):
        # type: (Wanted, str) -> Tuple[str, Optional[str]]
        copy = os.path.join(directory, "package" + self.packages.ending)
        bring = os.link if self._is_in(os.path.dirname(directory)) else shutil.copyfile
        bring(os.path.realpath(str(self.path)), copy)
        require_digest(copy, wanted.sha256)
        return copy, wanted.sha256

    def _is_in(self, dest):
        # type: (str) -> bool
        """Return whether the file is already in dest, where it needs no more space."""
        return os.path.dirname(os.path.realpath(str(self.path))) == os.path.realpath(dest)


class Cache(File):
    """The package manager's download cache."""

    name = result = "cache"

    def __init__(self, packages):
        # type: (Any) -> None
        super(Cache, self).__init__(None, packages)

    def locate(self, wanted, dest):
        # type: (Wanted, str) -> Dict[str, Any]
        why = FleetError("no {0} {1} in {2}".format(wanted.name, wanted.version, self.packages.cache))
        for path in self.packages.cached(wanted.name):
            self.path = path
            try:
                return super(Cache, self).locate(wanted, dest)
            except FleetError as error:
                why = error
        raise why


class Repository(object):
    """The node's configured repositories."""

    name = result = "repository"

    def __init__(self, packages):
        # type: (Any) -> None
        self.packages = packages

    def locate(self, wanted, dest):
        # type: (Wanted, str) -> Dict[str, Any]
        version = self._available(wanted)
        record = {"name": wanted.name, "version": version, "arch": wanted.arch, "sha256": wanted.sha256, "size": None}
        return dict(record, source=self.result, path=os.path.join(dest, self.packages.file_name(record)))

    def fetch(self, wanted, directory):
        # type: (Wanted, str) -> Tuple[str, Optional[str]]
        path = self.packages.download(wanted.name, self._available(wanted), directory)
        require_digest(path, wanted.sha256)
        return path, wanted.sha256

    def _available(self, wanted):
        # type: (Wanted) -> str
        versions = self.packages.available(wanted.name)
        for version in versions:
            if matches({"name": wanted.name, "version": version, "arch": wanted.arch}, wanted):
                return version
        raise FleetError("the node's repositories offer {0}".format(", ".join(versions) or "no version of it"))


class Installed(object):
    """A package rebuilt from the installed files. Edited and deleted configuration files get substitutes."""

    name = "installed"
    result = "rebuilt"

    def __init__(self, packages):
        # type: (Any) -> None
        self.packages = packages

    def locate(self, wanted, dest):
        # type: (Wanted, str) -> Dict[str, Any]
        found = self.packages.installed(wanted.name)
        if not matches(found, wanted):
            raise FleetError("{0} for {1} is installed".format(found["version"], found["arch"]))
        require_disk_space(dest, 2 * size_of([source for _path, source in self._files(wanted.name)]))
        record = {"name": wanted.name, "version": found["version"], "arch": found["arch"], "sha256": None, "size": None}
        return dict(record, source=self.result, path=os.path.join(dest, self.packages.file_name(record)))

    def fetch(self, wanted, directory):
        # type: (Wanted, str) -> Tuple[str, Optional[str]]
        sources = collections.OrderedDict(self._files(wanted.name))
        sources.update(self.packages.conffiles.substitutes(wanted.name, os.path.dirname(directory), directory))
        files = list(sources.items())
        package = self.packages.build(wanted.name, files, directory)
        compare(self.packages.members(package), files)
        return package, digest_of(package)

    def _files(self, name):
        # type: (str) -> List[Tuple[str, str]]
        """Return the package path and the disk path of each installed file."""
        files = list(self.packages.files(name))
        # dpkg treats a lost list of files as an empty one. A rollback to an empty package would remove the binaries.
        if not files:
            raise FleetError("the package database lists no file of {0}".format(name))
        return files


def compare(packed, files):
    # type: (Dict[str, str], List[Tuple[str, str]]) -> None
    """Raise FleetError unless the package contains every installed file, byte for byte."""
    regular = {path: source for path, source in files if os.path.isfile(source) and not os.path.islink(source)}
    wrong = sorted(set(packed) ^ set(regular)) or [path for path in regular if digest_of(regular[path]) != packed[path]]
    if wrong:
        raise FleetError("the rebuilt package differs from what is installed: {0}".format(", ".join(sorted(wrong)[:5])))


def size_of(paths):
    # type: (List[str]) -> int
    """Return the bytes of the regular files among paths."""
    return sum(os.path.getsize(path) for path in paths if os.path.isfile(path) and not os.path.islink(path))


def require_disk_space(dest, needed):
    # type: (str, int) -> None
    """Raise FleetError if the file system of dest has less than needed bytes free."""
    free = run_state.disk(dest)["free"]
    if free < needed:
        raise FleetError(
            "{0} bytes are free for {1}".format(free, dest), "{0} bytes".format(needed), "free disk space there"
        )
