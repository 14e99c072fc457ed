# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads and corrects dpkg's records of configuration files.

dpkg computes the digest from the packaged file and has no command that sets it. The Conffiles field in its status file is therefore
rewritten here, atomically and under dpkg's own locks.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import errno
import fcntl
import os
import re
import shutil
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.files import NEW, sync_path
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.conffiles import (
    Conffile,
    Conffiles,
    has_digest,
    read_bytes,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb import deb_file
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.package_manager import LOCK_LIMIT, LOCK_PAUSE

try:
    from typing import Any, Callable, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ENTRY = re.compile(r"^ (/.*?) (\S+)((?: obsolete| remove-on-upgrade)*)$", re.MULTILINE)
UNKNOWN = "0" * 32
"""Recorded when the vendor's digest is lost. No file matches it, so the file counts as edited."""
BUILD_SLACK = 2.0
"""Seconds that a vendor's build may take between its other files and the list of configuration files."""


class DebConffiles(Conffiles):
    """A record is a dictionary of MD5 digests by path."""

    def __init__(self, run, root="", sleep=time.sleep):
        # type: (Callable[..., Any], str, Callable[[float], Any]) -> None
        super(DebConffiles, self).__init__(run, root)
        self._database = root + "/var/lib/dpkg"
        self._sleep = sleep

    def listed(self, name):
        # type: (str) -> List[Conffile]
        record = self.record(name)
        locations = self._locations(name) if record else {}
        return [Conffile(path, locations.get(path, self.root + path), record[path]) for path in sorted(record)]

    def record(self, name):
        # type: (str) -> Dict[str, str]
        """Return the current record, for restore()."""
        return {path: digest for path, digest, flags in self._entries(name) if not flags}

    def obsolete(self, name):
        # type: (str) -> List[str]
        """Return the configuration files that only earlier versions of the package shipped."""
        return [path for path, _digest, flags in self._entries(name) if flags]

    def is_tainted(self, name):
        # type: (str) -> bool
        """Either md5sums contradicts a file that counts as unedited, or the list of configuration files is newer than the vendor's build.

        dpkg preserves modification times, and that list is the one file that a tainting package did not copy.
        """
        known = self._md5sums(name)
        if any(known.get(one.path, one.digest) != one.digest and has_digest(one.location, one.digest) for one in self.listed(name)):
            return True
        path = self._info(name, "conffiles")
        return os.path.exists(path) and os.path.getmtime(path) > self._built_at(name) + BUILD_SLACK

    def backdate(self, name, path):
        # type: (str, str) -> None
        """Give a list of configuration files the time of the vendor's build, which marks it as not tainted."""
        built = self._built_at(name)
        os.utime(path, (built, built))

    def vendor_digests(self, name, packages):
        # type: (str, List[str]) -> List[Dict[str, str]]
        found = [self._md5sums(name)]
        for path in packages:
            try:
                found.append(deb_file.members(path))
            except FleetError:  # a damaged package is no evidence
                continue
        return found

    def mark_edited(self, name, paths):
        # type: (str, List[str]) -> None
        """Record files as edited, and the record as no longer tainted."""
        known = self._md5sums(name)
        self.restore(name, {path: known.get(path, UNKNOWN) for path in paths})

    def mark_deleted(self, name, paths):
        # type: (str, List[str]) -> None
        """Put deleted files back on record, so that an update does not install them as new."""
        self.mark_edited(name, sorted(set(paths) - set(self.record(name))))

    def restore(self, name, record):
        # type: (str, Dict[str, str]) -> None
        """Write digests to the database, unless it has them already."""
        if set(record.items()) - set(self.record(name).items()):
            with self._locked("lock-frontend"), self._locked("lock"):
                self._write(name, record)
        if os.path.exists(self._info(name, "conffiles")) and self.is_tainted(name):
            self.backdate(name, self._info(name, "conffiles"))

    def _write(self, name, record):
        # type: (str, Dict[str, str]) -> None
        if any(entry.isdigit() for entry in os.listdir(self._database + "/updates")):
            raise FleetError("dpkg was interrupted and its database has pending updates", remedy="run dpkg --configure -a, then run again")
        status, files = self._database + "/status", self._info(name, "list")
        arch = self._query("-W", "-f", "${Architecture}", name)
        updated = with_digests(read_bytes(status), name, arch, record)
        unlisted = sorted(set(record) - set(self._locations(name)))
        if unlisted:  # dpkg ignores the digest of a file that the package does not own
            _replace(files, read_bytes(files) + b"".join(to_bytes(path) + b"\n" for path in unlisted))
        _replace(status, updated)

    @contextlib.contextmanager
    def _locked(self, name):
        # type: (str) -> Iterator[None]
        path = os.path.join(self._database, name)
        with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT, 0o640), "wb") as lock:
            waited = 0.0
            while not _try_lock(lock):
                if waited >= LOCK_LIMIT:
                    raise FleetError("{0} is locked by another process".format(path), remedy="wait for apt or dpkg, then run again")
                self._sleep(LOCK_PAUSE)
                waited += LOCK_PAUSE
            yield

    def _built_at(self, name):
        # type: (str) -> float
        """Return the time of the vendor's build: that of md5sums, which is generated last, or else of the newest packaged file."""
        paths = [self._info(name, "md5sums")]
        if not os.path.exists(paths[0]):
            conffiles = [entry[0] for entry in self._entries(name)]
            paths = [self._info(name, script) for script in ("preinst", "postinst", "prerm", "postrm")]
            paths += [location for path, location in self._locations(name).items() if path not in conffiles]
        return max([os.path.getmtime(path) for path in paths if os.path.isfile(path) and not os.path.islink(path)] or [time.time()])

    def _md5sums(self, name):
        # type: (str) -> Dict[str, str]
        """Rebuilt packages carry the original md5sums. It lists configuration files if dpkg generated it, but not in Debian's packages."""
        path = self._info(name, "md5sums")
        text = to_native(read_bytes(path)) if os.path.exists(path) else ""
        return {"/" + file: digest for digest, file in re.findall(r"(?m)^([0-9a-f]{32}) +(?:\./)?(.+)$", text)}

    def _info(self, name, kind):
        # type: (str, str) -> str
        base = "{0}/info/{1}".format(self._database, name)
        if not os.path.exists(base + ".list"):  # Multi-Arch: same
            base += ":" + self._query("-W", "-f", "${Architecture}", name)
        return base + "." + kind

    def _entries(self, name):
        # type: (str) -> List[Tuple[str, str, str]]
        return ENTRY.findall(self._query("-W", "-f", "${Conffiles}\\n", name))

    def _locations(self, name):
        # type: (str) -> Dict[str, str]
        return {path: self.root + location for path, location in listed_files(self._query("-L", name))}

    def _query(self, *arguments):
        # type: (*str) -> str
        return to_native(self.run(["dpkg-query"] + list(arguments)).out)


def listed_files(text):
    # type: (str) -> List[Tuple[str, str]]
    """Read what dpkg-query -L prints: path in the package, path on disk. A diverted file lies under another name."""
    pairs = []  # type: List[Tuple[str, str]]
    for line in text.splitlines():
        match = re.match(r"(?:locally diverted|diverted by \S+) to: (/.*)", line)
        if match and pairs:
            pairs[-1] = (pairs[-1][0], match.group(1))
        elif line.startswith("/") and line != "/.":
            pairs.append((line, line))
    return pairs


def with_digests(status, name, arch, record):
    # type: (bytes, str, str, Dict[str, str]) -> bytes
    """Return dpkg's status file with these digests in one package's Conffiles field; every other byte is preserved."""
    stanzas = [stanza.split(b"\n") for stanza in status.split(b"\n\n")]
    found = [lines for lines in stanzas if to_bytes("Package: " + name) in lines and to_bytes("Architecture: " + arch) in lines]
    if len(found) != 1:
        raise FleetError("dpkg's status file has {0} entries for {1}:{2}".format(len(found), name, arch), "one", "run dpkg --audit")
    lines = found[0]
    if b"Conffiles:" not in lines:
        lines.insert(lines.index(to_bytes("Architecture: " + arch)) + 1, b"Conffiles:")
    due = {path: to_bytes(" {0} {1}".format(path, digest)) for path, digest in record.items()}
    position = lines.index(b"Conffiles:") + 1
    while position < len(lines) and lines[position].startswith(b" "):
        entry = ENTRY.match(to_native(lines[position]))
        if entry and entry.group(1) in due:
            lines[position] = due.pop(entry.group(1))
        position += 1
    lines[position:position] = sorted(due.values())
    return b"\n\n".join(b"\n".join(stanza) for stanza in stanzas)


def _try_lock(stream):
    # type: (Any) -> bool
    try:
        fcntl.lockf(stream, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except (IOError, OSError) as error:
        if error.errno not in (errno.EAGAIN, errno.EACCES):
            raise
        return False
    return True


def _replace(path, content):
    # type: (str, bytes) -> None
    with open(path + NEW, "wb") as stream:
        shutil.copymode(path, path + NEW)
        stream.write(content)
        stream.flush()
        os.fsync(stream.fileno())
    os.rename(path + NEW, path)
    sync_path(os.path.dirname(path))
