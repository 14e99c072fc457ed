# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A swap's progress record, log and lock, and helpers for JSON state files."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import fcntl
import io
import json
import os

from ansible.module_utils.common.text.converters import to_native

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import links
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.launch import close_on_exec

try:
    from typing import Any, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def make_dir(path):
    # type: (str) -> None
    links.make_dirs(path, 0o700)


def native(value):
    # type: (Any) -> Any
    """Convert text to the native str, recursively. Python 2.7 cannot format non-ASCII unicode into a message."""
    if isinstance(value, dict):
        return {native(key): native(entry) for key, entry in value.items()}
    if isinstance(value, list):
        return [native(entry) for entry in value]
    return to_native(value, nonstring="passthru")


def read_json(path):
    # type: (str) -> Dict[str, Any]
    """Return a file's JSON object, or {} if it is missing or unreadable, as after a power failure."""
    try:
        with io.open(path, encoding="utf-8") as source:
            found = native(json.load(source))
    except (IOError, OSError, ValueError):
        return {}
    return found if isinstance(found, dict) else {}


def write_json(path, value, durable=False):
    # type: (str, Dict[str, Any], bool) -> None
    replace(path, json.dumps(value, sort_keys=True).encode("utf-8"), durable)


def replace(path, content, durable=False):
    # type: (str, bytes, bool) -> None
    """Write a file that only its owner can read, atomically; durable waits until it is on disk."""
    with open(path + ".new", "wb") as target:
        close_on_exec(target.fileno())
        os.fchmod(target.fileno(), 0o600)
        target.write(content)
        if durable:
            target.flush()
            os.fsync(target.fileno())
    os.rename(path + ".new", path)


class Lock(object):
    """Held by the running swap, until its process ends in whatever way."""

    def __init__(self, path):
        # type: (str) -> None
        self.path = path
        self._descriptor = None  # type: Optional[int]

    def take(self, holder):
        # type: (Dict[str, Any]) -> bool
        """Try to take the lock, and record its holder."""
        descriptor = os.open(self.path, os.O_RDWR | os.O_CREAT, 0o600)
        close_on_exec(descriptor)
        if not _locked(descriptor):
            os.close(descriptor)
            return False
        os.ftruncate(descriptor, 0)
        os.write(descriptor, json.dumps(holder).encode("utf-8"))
        self._descriptor = descriptor
        return True

    def holder(self):
        # type: () -> Dict[str, Any]
        return read_json(self.path)

    def is_free(self):
        # type: () -> bool
        """Return whether the lock is free, without waiting."""
        with open(self.path, "rb") as source:
            return _locked(source.fileno())

    def release(self):
        # type: () -> None
        """Close this descriptor; a child process that inherited the lock still holds it."""
        if self._descriptor is not None:
            os.close(self._descriptor)
            self._descriptor = None


def _locked(descriptor):
    # type: (int) -> bool
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except (IOError, OSError) as error:
        if error.errno not in (errno.EWOULDBLOCK, errno.EACCES):
            raise
        return False
    return True


class Log(object):
    """The log file for the output of a swap's commands."""

    def __init__(self, path):
        # type: (str) -> None
        self.path = path

    def position(self):
        # type: () -> int
        return os.path.getsize(self.path) if os.path.exists(self.path) else 0

    def text(self, position):
        # type: (int) -> str
        """Return the output since a position."""
        with open(self.path, "rb") as source:
            source.seek(position)
            return native(source.read().decode("utf-8", "replace"))

    def tail(self, position, count=10):
        # type: (int, int) -> List[str]
        if not os.path.exists(self.path):
            return []
        return [line for line in self.text(position).splitlines() if line.strip()][-count:]


class Store(object):
    """The files of the state directory that belong to swaps."""

    def __init__(self, directory, swap_id):
        # type: (str, str) -> None
        self.directory = directory
        self.kept = os.path.join(directory, "backup", swap_id, "swap")
        self.log = Log(os.path.join(directory, "swap.log"))
        self.lock = Lock(os.path.join(directory, "swap.lock"))
        self._record = os.path.join(directory, "swap.json")

    def read(self):
        # type: () -> Dict[str, Any]
        """Return the record of the latest swap, or {}."""
        return read_json(self._record)

    def write(self, record):
        # type: (Dict[str, Any]) -> None
        write_json(self._record, record)
