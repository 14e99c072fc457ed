# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages verified package files on a node: copied, downloaded or rebuilt from the installed files.

The staging directory (dest) holds each package beside its record, PACKAGE.json. A package is moved there only after
its name, version and architecture were checked, and its content too: by a given digest, or else by reading all of it.
A rebuilt package is compared with the files that it was built from. A staged package is reused only while it has the
digest in its record.

Without a given digest, nothing here shows that a package is the vendor's, beyond the node's own rules for signatures.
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

from .. import _annotations as t  # noqa: F401
from .. import _product_names, _release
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

Wanted = collections.namedtuple("Wanted", ["name", "version", "arch", "sha256", "is_exact"])
"""A requested package.

version: the upstream version (1.3.9) or the package version (1.3.9-1); sha256: the published digest, or None;
is_exact: the version is that of a package, even if it has no revision.
"""

Fetched = collections.namedtuple("Fetched", ["path", "digest"])
"""A package that a source has fetched. digest: its SHA-256 if that vouches for the content, else None."""

TEMPORARY = ".package-"
KEEPS_EDITS = "keeps_edits"
"""Key in a package's record: installing it leaves edited configuration files marked as edited."""
PERMITTED = "permitted"
"""Key in a package's record: the node's rules for its source were applied."""
SOURCES_WITH_RULES = ("file", "repository")

NAMED_FILES = 5
"""How many differing files an error names."""

ANY_ARCH = ("all", "noarch")
"""The architectures of portable packages."""


def wanted_here(name, version, arch=None, digest=None, run=None, binary=None):
    # type: (str, str, t.Optional[str], t.Optional[str], t.Any, t.Optional[str]) -> tuple[t.Any, Wanted]
    """Return the node's package format and the requested package. binary selects an archive install."""
    packages = None  # type: t.Any
    if binary:
        packages = Archives(binary, run or run_command)
        arch = arch or installation.architecture(binary)
    else:
        run = run or run_with_proxies
        current = installed.package(name, run)
        if current["manager"] == "rpm":
            packages = Rpms(run)
            if not arch:
                arch = current["arch"] or platform.machine()
        else:
            packages = Debs(run)
            arch = arch or installed.architecture(run)
    return packages, Wanted(name, version, arch, digest, is_exact=False)


def unpack(path, directory, binary=None):
    # type: (str, str, t.Optional[str]) -> None
    """Unpack a package into a directory, replacing any leftovers of a killed run."""
    shutil.rmtree(directory, ignore_errors=True)
    os.mkdir(directory, 0o700)
    if binary and path.endswith(Archives.ending):
        Archives(binary).unpack(path, directory)
    elif path.endswith(Rpms.ending):
        Rpms().unpack(path, directory)
    else:
        Debs().unpack(path, directory)


def obtain(sources, wanted, dest, packages, check_mode=False):
    # type: (list[t.Any], Wanted, str, t.Any, bool) -> dict[str, t.Any]
    """Return the package staged in dest, fetching it from the first available source if necessary.

    Raises FleetError with the reason no-rollback-package and each source's error in tried.
    """
    staged = _reusable(sources, wanted, dest, packages)
    if staged:
        staged.pop(PERMITTED, None)
        keeps_edits = staged.pop(KEEPS_EDITS, False)
        is_tainting = staged["source"] == Installed.result and not keeps_edits
        if not is_tainting or _swap_is_unfinished(dest):
            return dict(staged, changed=False)
        # It was rebuilt by an earlier version: rebuild it while that is still possible.
        sources = [source for source in sources if source.result == Installed.result]

    errors = collections.OrderedDict()  # type: dict[str, str]
    for source in sources:
        try:
            record = source.locate(wanted, dest) if check_mode else take(source, wanted, dest, packages)
        except FleetError as error:
            errors[source.name] = str(error)
        else:
            return dict(record, changed=True)
    if staged:
        return dict(staged, changed=False)

    reasons = " ".join("{0}: {1}".format(name, error) for name, error in errors.items())
    raise FleetError(
        "The package {0} {1} for {2} is not available. {3}".format(wanted.name, wanted.version, wanted.arch, reasons),
        "one of these sources to have it",
        "put the package file on the node and name it (path and sha256), then run again",
        reason="no-rollback-package",
        tried=errors,
    )


def _reusable(sources, wanted, dest, packages):
    # type: (list[t.Any], Wanted, str, t.Any) -> t.Optional[dict[str, t.Any]]
    """Return the record of an already staged package that can serve this request, if there is one."""
    requested_sources = [source.result for source in sources]
    # A rebuilt package has no published digest. It must not pass for a new revision of its version.
    takes_rebuilt = not wanted.sha256 or Installed.result in requested_sources or _swap_is_unfinished(dest)
    formats = (Archives,) if isinstance(packages, Archives) else (Debs, Rpms)
    record = existing(dest, wanted, formats, takes_rebuilt)
    if not record:
        return None
    needs_permission = record["source"] in SOURCES_WITH_RULES and record["source"] in requested_sources
    if needs_permission and not record.get(PERMITTED):  # staged by an earlier version, without the node's rules
        return None
    return record


def rebuild(name, dest, manager, records):
    # type: (str, str, str, t.Any) -> dict[str, t.Any]
    """Rebuild an installed package and stage it. manager: dpkg or rpm; records: its Conffiles."""
    package_format = Rpms if manager == "rpm" else Debs  # type: t.Any
    packages = package_format(records.run, records.root)
    current = packages.installed(name)
    wanted = Wanted(name, current["version"], current["arch"], sha256=None, is_exact=True)
    return take(Installed(packages), wanted, dest, packages)


def _state_dir_of(dest):
    # type: (str) -> str
    return os.path.dirname(os.path.normpath(dest))


def _swap_is_unfinished(dest):
    # type: (str) -> bool
    """Return whether a swap is unfinished. It has recorded the staged packages' digests, so they must stay."""
    swaps = [run_state.swap(_state_dir_of(dest), product) for product in _product_names.ALL]
    return any(swap["outcome"] not in ("swapped", "restored") for swap in swaps if swap)


def existing(dest, wanted, formats=(Debs, Rpms), takes_rebuilt=True):
    # type: (str, Wanted, t.Any, bool) -> t.Optional[dict[str, t.Any]]
    """Return the record of the newest revision of the requested package that dest has intact, else None.

    takes_rebuilt: accept a rebuilt package although it does not have the requested digest.
    """
    candidates = [record for record in _records_in(dest, formats) if matches(record, wanted)]
    for record in sorted(candidates, key=_version_key, reverse=True):
        has_wanted_digest = wanted.sha256 in (None, record["sha256"])
        is_acceptable = has_wanted_digest or (record["source"] == Installed.result and takes_rebuilt)
        if is_acceptable and os.path.isfile(record["path"]) and digest_of(record["path"]) == record["sha256"]:
            return record
    return None


def _records_in(dest, formats):
    # type: (str, t.Any) -> list[dict[str, t.Any]]
    """Return the readable records of the staged packages of these formats, each with its package's path."""
    records = []
    for package_format in formats:
        for record_file in glob.glob(os.path.join(dest, "*" + package_format.ending + ".json")):
            record = read_json(record_file)
            if record:
                records.append(dict(record, path=record_file[: -len(".json")]))
    return records


def _version_key(record):
    # type: (dict[str, t.Any]) -> t.Any
    manager = "rpm" if record["path"].endswith(".rpm") else "dpkg"
    return sort_key(record["version"], manager)


def for_rollback(wanted, dest, backup_id, packages):
    # type: (Wanted, str, str, t.Any) -> Wanted
    """Narrow a version to the revision that a change began with.

    That is the one in the change's backup once it has begun, and the installed one before that or after its rollback.
    If that revision belongs to another version, the other one is tried. If neither fits, wanted stays as it is.
    """
    state_dir = _state_dir_of(dest)
    before = read_json(os.path.join(state_dir, "backup", backup_id, "swap", "before.json"))
    recorded_version = before.get("package", {}).get("version")
    installed_version = _installed_version(wanted.name, packages)

    swap = run_state.swap(state_dir, _product_names.product_of(backup_id)) or {}
    is_rolled_back = swap.get("id") == backup_id and swap["outcome"] == "restored"
    if is_rolled_back:
        candidates = [installed_version, recorded_version]
    else:
        candidates = [recorded_version, installed_version]
    return _narrowed(wanted, candidates)


def as_staged(wanted, dest, revision):
    # type: (Wanted, str, str) -> Wanted
    """Narrow a version to the staged build with this revision tag. The rollback package may be a newer one."""
    versions = [record["version"] for record in _records_in(dest, (Debs, Rpms)) if matches(record, wanted)]
    return _narrowed(wanted, [version for version in versions if _release.revision_tag(version) == revision])


def as_installed(wanted, packages):
    # type: (Wanted, t.Any) -> Wanted
    """Narrow a version to the installed revision, if that belongs to it."""
    return _narrowed(wanted, [_installed_version(wanted.name, packages)])


def _installed_version(name, packages):
    # type: (str, t.Any) -> t.Optional[str]
    try:
        version = packages.installed(name)["version"]  # type: str
    except FleetError:
        return None
    return version


def _narrowed(wanted, candidates):
    # type: (Wanted, list[t.Optional[str]]) -> Wanted
    """Return wanted with the first of these package versions that belongs to its version; else unchanged."""
    for version in candidates:
        if version and _is_wanted_version(version, wanted):
            return wanted._replace(version=version, is_exact=True)
    return wanted


def take(source, wanted, dest, packages):
    # type: (t.Any, Wanted, str, t.Any) -> dict[str, t.Any]
    """Fetch a package into dest, verify it and write its record beside it."""
    source.locate(wanted, dest)
    lock.private_dir(dest)
    for leftover in glob.glob(os.path.join(dest, TEMPORARY + "*")):  # of a killed run
        shutil.rmtree(leftover)
    directory = tempfile.mkdtemp(prefix=TEMPORARY, dir=dest)
    try:
        fetched = source.fetch(wanted, directory)
        record = verify(fetched.path, wanted._replace(sha256=fetched.digest), packages, fetched.digest)
        record["source"] = source.result
        path = os.path.join(dest, packages.file_name(record))
        record_file = os.path.join(directory, "note")
        _write_record(record_file, record)
        os.rename(fetched.path, path)
        os.rename(record_file, path + ".json")
    finally:
        shutil.rmtree(directory)
    return dict(record, path=path)


def _write_record(path, record):
    # type: (str, dict[str, t.Any]) -> None
    """Write a package's record, with the marks that those of earlier versions lack."""
    marked = dict(record)
    marked[KEEPS_EDITS] = True
    marked[PERMITTED] = True
    with io.open(path, "w", encoding="utf-8") as stream:
        stream.write(u"" + json.dumps(marked, indent=1, sort_keys=True))
    os.chmod(path, 0o644)


# Verification


def verify(path, wanted, packages, digest=None):
    # type: (str, Wanted, t.Any, t.Optional[str]) -> dict[str, t.Any]
    """Verify that a package file is the requested one and readable. Return name, version, arch, sha256 and size.

    digest: the file's, if the caller has just read it.
    """
    record = dict(packages.fields(path), sha256=digest or digest_of(path), size=os.path.getsize(path))
    if not matches(record, wanted):
        raise FleetError(
            "{0} is {1} {2} for {3}".format(path, record["name"], record["version"], record["arch"]),
            "{0} {1} for {2}".format(wanted.name, wanted.version, wanted.arch),
        )
    if record["sha256"] != wanted.sha256:  # a matching digest saves reading the payload
        packages.members(path)  # raises FleetError for a damaged one
    return record


def require_digest(path, expected):
    # type: (str, t.Optional[str]) -> str
    """Return a file's SHA-256. Raise FleetError if it differs from expected, unless that is None."""
    digest = digest_of(path)
    if expected and digest != expected:
        raise FleetError("{0} has the sha256 {1}".format(path, digest), expected, "get the file again")
    return digest


def matches(record, wanted):
    # type: (dict[str, t.Any], Wanted) -> bool
    """Return whether name, version and arch are the requested ones."""
    is_wanted_version = _is_wanted_version(record["version"], wanted)
    if record["name"] != wanted.name or not is_wanted_version:
        return False
    return record["arch"] == wanted.arch or record["arch"] in ANY_ARCH


def _is_wanted_version(version, wanted):
    # type: (str, Wanted) -> bool
    """Return whether a package version is the requested one, which may lack its epoch, or be only the upstream part."""
    spellings = [version, re.sub(r"^\d+:", "", version)]
    if not wanted.is_exact:
        spellings += [_release.canonical(version), _release.number(version)]
    return wanted.version in spellings


# Sources. Each has:
#
# name                      its name in the module's options and in an error
# result                    its name in the module's result and in a package's record
# locate(wanted, dest)      the record that the package would get; read-only; raises FleetError if it is not available
# fetch(wanted, directory)  brings the package into a temporary directory inside dest


class File(object):
    """A package file that is on the node already."""

    name = result = "file"

    def __init__(self, path, packages):
        # type: (t.Optional[str], t.Any) -> None
        self.path = path
        self.packages = packages

    def locate(self, wanted, dest):
        # type: (Wanted, str) -> dict[str, t.Any]
        if not self.path or not os.path.isfile(self.path):
            raise FleetError("there is no file {0}".format(self.path or "named (path)"))
        digest = require_digest(self.path, wanted.sha256)
        record = verify(self.path, wanted, self.packages, digest)
        self.packages.require_permitted(self.path)
        needed = 0 if self._is_in(dest) else record["size"]
        require_disk_space(dest, needed)
        return _as_staged(record, self, dest)

    def fetch(self, wanted, directory):
        # type: (Wanted, str) -> Fetched
        copy = os.path.join(directory, "package" + self.packages.ending)
        original = os.path.realpath(str(self.path))
        if self._is_in(os.path.dirname(directory)):
            os.link(original, copy)
        else:
            shutil.copyfile(original, copy)
        require_digest(copy, wanted.sha256)
        return Fetched(copy, wanted.sha256)

    def _is_in(self, dest):
        # type: (str) -> bool
        """Return whether the file is already in dest, where it needs no more space."""
        return os.path.dirname(os.path.realpath(str(self.path))) == os.path.realpath(dest)


class Cache(File):
    """The package manager's download cache."""

    name = result = "cache"

    def __init__(self, packages):
        # type: (t.Any) -> None
        super(Cache, self).__init__(None, packages)

    def locate(self, wanted, dest):
        # type: (Wanted, str) -> dict[str, t.Any]
        """Select the first cached file that is the requested package, for fetch(). Else raise the last one's error."""
        last_error = FleetError("no {0} {1} in {2}".format(wanted.name, wanted.version, self.packages.cache))
        for path in self.packages.cached(wanted.name):
            self.path = path
            try:
                return super(Cache, self).locate(wanted, dest)
            except FleetError as error:
                last_error = error
        raise last_error


class ListingError(FleetError):
    """The package manager could not tell whether the repositories have a version."""


class Repository(object):
    """The node's configured repositories."""

    name = result = "repository"

    def __init__(self, packages):
        # type: (t.Any) -> None
        self.packages = packages

    def locate(self, wanted, dest):
        # type: (Wanted, str) -> dict[str, t.Any]
        version = self._newest_revision(wanted)
        record = {"name": wanted.name, "version": version, "arch": wanted.arch, "sha256": wanted.sha256, "size": None}
        return _as_staged(record, self, dest)

    def fetch(self, wanted, directory):
        # type: (Wanted, str) -> Fetched
        path = self.packages.download(wanted.name, self._newest_revision(wanted), directory)
        require_digest(path, wanted.sha256)
        return Fetched(path, wanted.sha256)

    def _newest_revision(self, wanted):
        # type: (Wanted) -> str
        """Return the newest package version in the repositories that is the requested one."""
        listing = self.packages.available(wanted.name)
        for version in listing.versions:
            if _is_wanted_version(version, wanted):
                return version
        if listing.has_failed:
            raise ListingError(listing.error)
        offer = "the node's repositories offer {0}".format(", ".join(listing.versions) or "no version of it")
        if listing.error:
            offer += "; " + listing.error
        raise FleetError(offer)


class Installed(object):
    """A package rebuilt from the installed files. Edited and deleted configuration files get substitutes."""

    name = "installed"
    result = "rebuilt"

    def __init__(self, packages):
        # type: (t.Any) -> None
        self.packages = packages

    def locate(self, wanted, dest):
        # type: (Wanted, str) -> dict[str, t.Any]
        current = self.packages.installed(wanted.name)
        version = current["version"]
        if not matches(current, wanted):
            raise FleetError("{0} for {1} is installed".format(version, current["arch"]))
        locations = [location for _path, location in self._files(wanted.name)]
        require_disk_space(dest, 2 * size_of(locations))  # for an intermediate copy, and for the package
        record = {"name": wanted.name, "version": version, "arch": current["arch"], "sha256": None, "size": None}
        return _as_staged(record, self, dest)

    def fetch(self, wanted, directory):
        # type: (Wanted, str) -> Fetched
        locations = collections.OrderedDict(self._files(wanted.name))
        dest = os.path.dirname(directory)
        locations.update(self.packages.conffiles.substitutes(wanted.name, dest, directory))
        files = list(locations.items())
        package = self.packages.build(wanted.name, files, directory)
        compare(self.packages.members(package), files)
        return Fetched(package, digest_of(package))

    def _files(self, name):
        # type: (str) -> list[tuple[str, str]]
        """Return the package path and the disk path of each installed file."""
        files = list(self.packages.files(name))
        # dpkg treats a lost list of files as an empty one. A rollback to an empty package would remove the binaries.
        if not files:
            raise FleetError("the package database lists no file of {0}".format(name))
        return files


def _as_staged(record, source, dest):
    # type: (dict[str, t.Any], t.Any, str) -> dict[str, t.Any]
    """Return a package's record with its source, and the path that it gets in dest."""
    return dict(record, source=source.result, path=os.path.join(dest, source.packages.file_name(record)))


def compare(packed, files):
    # type: (dict[str, str], list[tuple[str, str]]) -> None
    """Raise FleetError unless a package holds exactly the regular ones of these files, byte for byte.

    packed: the digests of its files by path; files: the package path and the disk path of each file.
    """
    locations = {path: location for path, location in files if _is_regular(location)}
    differing = set(packed) ^ set(locations)
    if not differing:
        differing = {path for path in locations if digest_of(locations[path]) != packed[path]}
    if differing:
        named = ", ".join(sorted(differing)[:NAMED_FILES])
        raise FleetError("the rebuilt package differs from what is installed: {0}".format(named))


def _is_regular(path):
    # type: (str) -> bool
    return os.path.isfile(path) and not os.path.islink(path)


def size_of(paths):
    # type: (list[str]) -> int
    """Return the bytes of the regular files among paths."""
    return sum(os.path.getsize(path) for path in paths if _is_regular(path))


def require_disk_space(dest, needed):
    # type: (str, int) -> None
    """Raise FleetError if the file system of dest has less than needed bytes free."""
    free = run_state.disk(dest)["free"]
    if free < needed:
        raise FleetError(
            "{0:,} bytes are free for {1}".format(free, dest), "{0:,} bytes".format(needed), "free disk space there"
        )
