# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replace an ini file that a running CouchDB may be writing at the same time.

CouchDB takes no lock: it reads the file, then truncates and rewrites it in place. A write that it had begun either
overwrites our change, which is then repeated, or goes to the replaced file, from which it is carried over.

An edit ends only when a fresh reading shows the change, and fails rather than change a key that it does not own. The
file keeps its owner, mode and invalid bytes. A write of CouchDB that takes longer than SETTLE is not seen. Where the
file cannot be replaced, it is overwritten in place, and nothing can be carried over.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import errno
import functools
import io
import os
import shutil
import sys
import time

from ... import _annotations as t
from ... import _limits
from ..._errors import FleetError
from ..._host import files, links
from ..._runtime.current import runtime
from . import ini

Name = t.Tuple[str, str]

SETTLE = 0.1
"""Seconds in which CouchDB finishes a write that it has begun."""
ATTEMPTS = 20
CANNOT_REPLACE = (errno.EBUSY, errno.EROFS, errno.EACCES)
"""The file is a mount point, or its directory is read-only."""
WORLD_READABLE = 0o644
"""The uid, gid and mode of a new file. -1 leaves an id as it is."""

MissedWrite = collections.namedtuple("MissedWrite", ["old_values", "new_values"])
"""What CouchDB did to the lines of one key, in a file that was already replaced."""


def read(path):
    # type: (str) -> str
    """Return a file's text without losing invalid bytes, or "" if it is missing."""
    if not os.path.exists(path):
        return ""
    _limits.CONFIGURATION.check(path, os.path.getsize(path))
    with open(path, "rb", 0) as source:
        return _whole_text(source)


def _whole_text(source):
    # type: (t.BinaryIO) -> str
    source.seek(0)
    return decode(source.read())


def _has_text(source, text):
    # type: (t.BinaryIO, str) -> bool
    return _whole_text(source) == text


def decode(content):
    # type: (t.Any) -> str
    """Return bytes as a native string, from which encode() gives the same bytes."""
    if sys.version_info[0] == 2:
        return content
    return content.decode("utf-8", "surrogateescape")


def encode(text):
    # type: (t.Any) -> bytes
    if isinstance(text, bytes):
        return text
    return text.encode("utf-8", "surrogateescape")


def edit(path, change, own, pause=time.sleep):
    # type: (str, t.Callable[[str], str], t.Iterable[Name], t.Callable[[float], t.Any]) -> None
    """Apply an idempotent change of the own keys, until the file keeps it. Fail after ATTEMPTS readings."""
    path = links.resolve(path)
    missed_writes = {}  # type: dict[Name, MissedWrite]
    for _attempt in range(ATTEMPTS):
        # The open file still shows what CouchDB writes to it after it has been replaced.
        with open(path, "rb", 0) as source:
            on_disk = _whole_text(source)
            before = _with_missed_writes(on_disk, missed_writes)
            after = change(before)
            if after == on_disk:
                return
            ini.require_same(path, before, after, own)
            pause(SETTLE)
            is_replaced = _replace(path, after, is_unchanged=functools.partial(_has_text, source, on_disk))
            pause(SETTLE)
            if is_replaced:
                missed_writes.update(_writes_between(on_disk, _whole_text(source)))
    raise FleetError(
        "{0} keeps changing".format(path), remedy="stop whatever writes to it, and run again", reason="config"
    )


def _writes_between(old, new):
    # type: (str, str) -> dict[Name, MissedWrite]
    """Return the keys whose values differ between two texts of a file."""
    # CouchDB truncates the file before it writes, so an empty one does not mean that its keys were removed.
    if not new or new == old:
        return {}
    names = {ini.name_of(line) for line in ini.scan(old) + ini.scan(new) if line.key}
    writes = {}
    for name in names:
        write = MissedWrite(ini.values(old, name), ini.values(new, name))
        if write.old_values != write.new_values:
            writes[name] = write
    return writes


def _with_missed_writes(text, missed_writes):
    # type: (str, dict[Name, MissedWrite]) -> str
    """Apply the missed writes, except to keys that were written again since."""
    for name, write in sorted(missed_writes.items()):
        if ini.values(text, name) == write.old_values:
            text = ini.assign(text, name, write.new_values)
    return text


def _replace(path, text, is_unchanged):
    # type: (str, str, t.Callable[[], bool]) -> bool
    """Write the text unless the file has changed. Return whether the path now is another file."""
    # A container that mounts the file itself would keep the replaced one.
    if runtime().layout.mount_of(path).get("source") == path:
        _overwrite(path, text, is_unchanged)
        return False
    status = os.stat(path)
    temporary = path + files.NEW
    files.discard_new(path)
    try:
        with links.create(temporary) as target, links.held(temporary) as held_temporary:
            os.fchown(target.fileno(), status.st_uid, status.st_gid)
            shutil.copystat(path, held_temporary)  # includes ACLs and the SELinux label
            _write(target, text)
        if not is_unchanged():
            return False
        with links.inside(path) as safe_path:
            os.rename(safe_path + files.NEW, safe_path)
    except EnvironmentError as error:
        if error.errno not in CANNOT_REPLACE:
            raise
        _overwrite(path, text, is_unchanged)
        return False
    finally:
        if os.path.lexists(temporary):
            os.unlink(temporary)
    files.sync_path(os.path.dirname(path))
    return True


def _overwrite(path, text, is_unchanged):
    # type: (str, str, t.Callable[[], bool]) -> None
    """Write the text in place, unless the file has changed."""
    if is_unchanged():
        with links.held(path) as held_path, open(held_path, "r+b") as target:
            _write(target, text)


def _write(target, text):
    # type: (t.Any, str) -> None
    """Make a text the whole content of a newly opened file, durably."""
    target.write(encode(text))
    target.truncate()
    target.flush()
    os.fsync(target.fileno())


def create(path, text):
    # type: (str, str) -> None
    """Write a file without secrets, readable by the server's user whatever the umask."""
    directory = os.path.dirname(path)
    links.make_dirs(directory, 0o755)
    # The Debian package gives the directory and its files to the server's user. A swap would report that as an edit.
    owner = files.ownership(directory)
    files.write_file(io.BytesIO(encode(text)), path, (owner["uid"], owner["gid"], WORLD_READABLE))
    files.sync_path(directory)
