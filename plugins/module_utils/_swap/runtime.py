# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restore a service's runtime directory after a package script has removed it.

Debian's InfluxDB package deletes /var/run/influxdb on every upgrade. The server cannot create its socket without the directory, and an
init script cannot stop the server without the PID file.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._host import files, links
from .._host.procfs import read_text

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

RUN = "/var/run"


def record(names, processes):
    # type: (List[str], Any) -> List[Dict[str, Any]]
    """Return the runtime directories of these names with their subdirectories and live PID files, parents first."""
    entries = []
    for name in sorted(set(filter(None, names))):
        for directory, _directories, children in os.walk(os.path.join(RUN, name)):
            entries.append(files.ownership(directory))
            for path in (os.path.join(directory, child) for child in children if child.endswith(".pid")):
                text = read_text(path).strip() if os.path.isfile(path) else ""
                process = processes.process(int(text)) if text.isdigit() else None
                if process:
                    entries.append(dict(files.ownership(path), pid=process.pid, ticks=process.ticks))
    return entries


def restore(entries, processes):
    # type: (List[Dict[str, Any]], Any) -> List[str]
    """Restore what record() returned, and return the changed paths. A PID file is restored only while its process is running."""
    return [
        entry["path"]
        for entry in entries
        if (_restore_pid_file(entry, processes) if "pid" in entry else _restore_directory(entry))
    ]


def _restore_directory(entry):
    # type: (Dict[str, Any]) -> bool
    missing = not os.path.lexists(entry["path"])
    if missing:
        links.make_dirs(entry["path"], 0o700)
    return (not os.path.islink(entry["path"]) and files.restore_owner(dict(entry, below=False))) or missing


def _restore_pid_file(entry, processes):
    # type: (Dict[str, Any], Any) -> bool
    process = processes.process(entry["pid"])
    if os.path.lexists(entry["path"]) or process is None or process.ticks != entry["ticks"]:
        return False
    with links.create(entry["path"]) as stream:
        stream.write("{0}\n".format(entry["pid"]).encode("ascii"))
        os.fchown(stream.fileno(), entry["uid"], entry["gid"])
        os.fchmod(stream.fileno(), entry["mode"])
    return True
