# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restores a service's runtime directory after a package script has removed it.

Debian's InfluxDB package deletes /var/run/influxdb on every upgrade. The server cannot create its socket without the
directory, and an init script cannot stop the server without the PID file. Only directories and PID files are restored,
and a PID file only while the recorded process is running.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._host import files, links
from .._host.procfs import (
    Process,  # noqa: F401
    read_text,
)

RUN = "/var/run"


def record(names, processes):
    # type: (list[str], t.Any) -> list[dict[str, t.Any]]
    """Return the runtime directories of these names with their subdirectories and live PID files, parents first."""
    entries = []
    for name in sorted({name for name in names if name}):
        for directory, _subdirectories, file_names in os.walk(os.path.join(RUN, name)):
            entries.append(files.ownership(directory))
            for file_name in file_names:
                path = os.path.join(directory, file_name)
                process = _process_of_pid_file(path, processes)
                if process:
                    entries.append(dict(files.ownership(path), pid=process.pid, ticks=process.ticks))
    return entries


def _process_of_pid_file(path, processes):
    # type: (str, t.Any) -> t.Optional[Process]
    """Return the running process that a file names, if it is a PID file."""
    if not path.endswith(".pid") or not os.path.isfile(path):
        return None
    pid = read_text(path).strip()
    if not pid.isdigit():
        return None
    return processes.process(int(pid))


def restore(entries, processes):
    # type: (list[dict[str, t.Any]], t.Any) -> list[str]
    """Restore what record() returned, and return the changed paths."""
    changed = []
    for entry in entries:
        if "pid" in entry:
            has_changed = _restore_pid_file(entry, processes)
        else:
            has_changed = _restore_directory(entry)
        if has_changed:
            changed.append(entry["path"])
    return changed


def _restore_directory(entry):
    # type: (dict[str, t.Any]) -> bool
    """Create a missing directory, and restore its owner and mode. Return whether anything changed."""
    was_missing = not os.path.lexists(entry["path"])
    if was_missing:
        links.make_dirs(entry["path"], 0o700)
    if os.path.islink(entry["path"]):
        return was_missing
    had_other_owner = files.restore_owner(dict(entry, below=False))
    return had_other_owner or was_missing


def _restore_pid_file(entry, processes):
    # type: (dict[str, t.Any], t.Any) -> bool
    """Write a missing PID file if its process still runs. Return whether it was written."""
    process = processes.process(entry["pid"])
    if os.path.lexists(entry["path"]):
        return False
    if process is None or process.ticks != entry["ticks"]:  # another start time means that the pid was reused
        return False
    with links.create(entry["path"]) as stream:
        stream.write("{0}\n".format(entry["pid"]).encode("ascii"))
        os.fchown(stream.fileno(), entry["uid"], entry["gid"])
        os.fchmod(stream.fileno(), entry["mode"])
    return True
