# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replace an ini file that a running CouchDB may be writing at the same time.

CouchDB takes no lock: it reads the file, then truncates and rewrites it in place.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import io
import os
import shutil
import sys
import time

from ... import _limits
from ..._errors import FleetError
from ..._host import files, links
from ..._runtime.current import runtime
from . import ini

try:
    from typing import Any, Callable, Dict, Iterable, List, Tuple  # noqa: F401 (read by type comments)

    Name = Tuple[str, str]
except ImportError:  # Python 2.7 on the node has no typing
    pass

SETTLE = 0.1
"""Seconds in which CouchDB finishes a write that it has begun."""
ATTEMPTS = 20


def read(path):
    # type: (str) -> str
    """Return a file's text without losing invalid bytes, or "" if it is missing."""
    if not os.path.exists(path):
        return ""
    _limits.CONFIGURATION.check(path, os.path.getsize(path))
    with open(path, "rb", 0) as source:
        return _text(source)


def _text(source):
    # type: (Any) -> str
    source.seek(0)
    return decode(source.read())


def decode(content):
    # type: (Any) -> str
    return content if sys.version_info[0] == 2 else content.decode("utf-8", "surrogateescape")


def encode(text):
    # type: (Any) -> bytes
    return text if isinstance(text, bytes) else text.encode("utf-8", "surrogateescape")


def edit(path, change, own, pause=time.sleep):
    # type: (str, Callable[[str], str], Iterable[Name], Callable[[float], Any]) -> None
    """Apply an idempotent change of the own keys, until the file keeps it.

    A write that CouchDB had begun either overwrites the change, which is then repeated, or goes to the replaced file, from which it is
    carried over.
    """
    path = links.resolve(path)
    missed = {}  # type: Dict[Name, Tuple[List[str], List[str]]]
    for _attempt in range(ATTEMPTS):
        with open(path, "rb", 0) as source:
            found = _text(source)
            before = _caught_up(found, missed)
            after = change(before)
            if after == found:
                return
            ini.require_same(path, before, after, own)
            pause(SETTLE)
            replaced = _replace(path, after, lambda: _text(source) == found)  # noqa: B023 (called at once)
            pause(SETTLE)
            if replaced:
                missed.update(_differences(found, _text(source)))
    raise FleetError(
        "{0} keeps changing".format(path), remedy="stop whatever writes to it, and run again", reason="config"
    )


def _differences(old, new):
    # type: (str, str) -> Dict[Name, Tuple[List[str], List[str]]]
    names = (
        {(line.section, line.key) for text in (old, new) for line in ini.scan(text) if line.key}
        if new and new != old
        else set()
    )
    pairs = {name: (ini.values(old, name), ini.values(new, name)) for name in names}
    return {name: pair for name, pair in pairs.items() if pair[0] != pair[1]}


def _caught_up(text, missed):
    # type: (str, Dict[Name, Tuple[List[str], List[str]]]) -> str
    """Apply the missed writes, except to keys that were written again since."""
    for name, (old, new) in sorted(missed.items()):
        text = ini.assign(text, name, new) if ini.values(text, name) == old else text
    return text


def _replace(path, text, is_unchanged):
    # type: (str, str, Callable[[], bool]) -> bool
    """Write the text unless the file has changed. Return whether the path now is another file."""
    if runtime().layout.mount_of(path).get("source") == path:  # the container would keep the replaced file
        return _overwrite(path, text, is_unchanged)
    info, temporary = os.stat(path), path + files.NEW
    files.discard_new(path)
    try:
        with links.create(temporary) as target, links.held(temporary) as new:
            os.fchown(target.fileno(), info.st_uid, info.st_gid)
            shutil.copystat(path, new)  # includes ACLs and the SELinux label
            _write(target, text)
        if not is_unchanged():
            return False
        with links.inside(path) as safe:
            os.rename(safe + files.NEW, safe)
    except EnvironmentError as error:
        if error.errno not in (errno.EBUSY, errno.EROFS, errno.EACCES):
            raise
        return _overwrite(path, text, is_unchanged)  # the file is a mount point, or its directory is read-only
    finally:
        if os.path.lexists(temporary):
            os.unlink(temporary)
    files.sync_path(os.path.dirname(path))
    return True


def _overwrite(path, text, is_unchanged):
    # type: (str, str, Callable[[], bool]) -> bool
    if is_unchanged():
        with links.held(path) as same, open(same, "r+b") as in_place:
            _write(in_place, text)
    return False


def _write(target, text):
    # type: (Any, str) -> None
    target.write(encode(text))
    target.truncate()
    target.flush()
    os.fsync(target.fileno())


def create(path, text):
    # type: (str, str) -> None
    """Write a file without secrets, readable by the server's user whatever the umask."""
    directory = os.path.dirname(path)
    links.make_dirs(directory, 0o755)
    files.write_file(io.BytesIO(encode(text)), path, (-1, -1, 0o644))
    files.sync_path(directory)
