# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detects an influxd that uses a meta directory. A process counts unless it certainly uses another one."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import os
import re

from ..._errors import FleetError
from ..._host import procfs
from ..._host.job import Lock
from ..._host.paths import path_text

try:
    from typing import Any, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

VARIABLE = "INFLUXDB_META_DIR"
SECTION = re.compile(r"^\s*\[meta\][^\n]*\n(.*?)(?=^\s*\[|\Z)", re.MULTILINE | re.DOTALL)
SETTING = re.compile(r"^\s*dir\s*=\s*(?:\"([^\"]*)\"|'([^']*)')", re.MULTILINE)


def refuse_running(meta, raft, proc="/proc"):
    # type: (str, str, str) -> None
    """Fail if a server uses the directory. A running 0.10 or 0.11 holds a flock on raft.db."""
    running = users_of(meta, proc)
    if not running and Lock(raft).is_free():
        return
    named = ", ".join("{0} ({1})".format(process["pid"], " ".join(process["args"])) for process in running)
    raise FleetError(
        "influxd is running on {0}: {1}".format(
            path_text(meta), "process " + named if named else "its raft.db is locked"
        ),
        "a stopped server",
        "stop the service, and make sure that nothing restarts it",
        reason="running",
    )


def users_of(meta, proc="/proc"):
    # type: (str, str) -> List[Dict[str, Any]]
    """Return the influxd processes, except those configured for another directory."""
    return [process for process in procfs.find("influxd", proc) if may_use(process, meta, proc)]


def may_use(process, meta, proc="/proc"):
    # type: (Dict[str, Any], str, str) -> bool
    """Resolve paths as the process sees them, because it may run in a container."""
    root = "{0}/{1}/root".format(proc, process["pid"])
    root = root if os.path.isdir(root) else ""
    environ = procfs.environment(process["pid"], VARIABLE, proc) or {}
    directory = environ.get(VARIABLE) or meta_dir_in(procfs.read_text(root + config_in(process["args"])))
    return directory is None or _is_same(root + directory, meta)


def _is_same(path, meta):
    # type: (str, str) -> bool
    try:
        return os.path.samefile(path, meta)
    except OSError as error:
        return error.errno != errno.ENOENT


def config_in(args):
    # type: (List[str]) -> str
    """Return the configuration path on a command line, or ""."""
    for arg, following in zip(args, args[1:] + [""]):
        name, equals, value = arg.partition("=")
        if name in ("-config", "--config"):
            return value if equals else following
    return ""


def meta_dir_in(text):
    # type: (str) -> Optional[str]
    """Return [meta] dir from a configuration."""
    section = SECTION.search(text)
    setting = SETTING.search(section.group(1)) if section else None
    return (setting.group(1) or setting.group(2)) if setting else None
