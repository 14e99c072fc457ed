# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detects an influxd that uses a meta directory.

A process counts unless it is of 2.x, runs a command such as backup, or its environment or the configuration file on its
command line names another directory. A lock on raft.db counts too, whoever holds it. A server that starts after the
check goes unnoticed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import os
import re

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import procfs
from ..._host.job import Lock
from ..._host.paths import path_text

VARIABLE = "INFLUXDB_META_DIR"
OTHER_COMMANDS = ("backup", "config", "help", "upgrade", "version")
"""The commands of influxd that neither serve from a meta directory nor write to it."""
SECTION = re.compile(r"^\s*\[meta\][^\n]*\n(.*?)(?=^\s*\[|\Z)", re.MULTILINE | re.DOTALL)
SETTING = re.compile(r"^\s*dir\s*=\s*(?:\"([^\"]*)\"|'([^']*)')", re.MULTILINE)


def refuse_running(meta, raft, proc="/proc"):
    # type: (str, str, str) -> None
    """Fail if a server uses the directory meta. raft: the path of raft.db in it."""
    processes = users_of(meta, proc)
    if processes:
        described = ["{0} ({1})".format(process["pid"], " ".join(process["args"])) for process in processes]
        evidence = "process " + ", ".join(described)
    elif not Lock(raft).is_free():  # a running 0.10 or 0.11 holds a flock on it
        evidence = "its raft.db is locked"
    else:
        return
    raise FleetError(
        "influxd is running on {0}: {1}".format(path_text(meta), evidence),
        "a stopped server",
        "stop the service, and make sure that nothing restarts it",
        reason="running",
    )


def users_of(meta, proc="/proc"):
    # type: (str, str) -> list[dict[str, t.Any]]
    """Return the influxd processes, except those configured for another directory."""
    return [process for process in procfs.find("influxd", proc) if may_use(process, meta, proc)]


def may_use(process, meta, proc="/proc"):
    # type: (dict[str, t.Any], str, str) -> bool
    """Return whether a process is configured for a meta directory, or its own is unknown."""
    args = process["args"]
    if len(args) > 1 and args[1] in OTHER_COMMANDS:
        return False
    # Paths are resolved as the process sees them, because it may run in a container.
    root = "{0}/{1}/root".format(proc, process["pid"])
    if not os.path.isdir(root):
        root = ""
    environ = procfs.environment(process["pid"], VARIABLE, proc) or {}
    directory = environ.get(VARIABLE)
    if not directory:
        config = procfs.read_text(root + config_in(args))
        directory = meta_dir_in(config)
    if directory is None:
        return not _is_2_x(process["pid"], proc)
    try:
        return os.path.samefile(root + directory, meta)
    except OSError as error:
        # Only a path that does not exist is certainly another one.
        return error.errno != errno.ENOENT


def _is_2_x(pid, proc):
    # type: (int, str) -> bool
    """Return whether a process has the metadata of 2.x open. That version has no meta directory."""
    targets = procfs.try_inspect(pid, "fd", procfs.descriptors, proc) or {}
    return any(os.path.basename(target) == "influxd.bolt" for target in targets.values())


def config_in(args):
    # type: (list[str]) -> str
    """Return the configuration path on a command line, or ""."""
    for arg, following in zip(args, args[1:] + [""]):
        name, equals, value = arg.partition("=")
        if name in ("-config", "--config"):
            return value if equals else following
    return ""


def meta_dir_in(config):
    # type: (str) -> t.Optional[str]
    """Return [meta] dir from the text of a configuration, or None."""
    section = SECTION.search(config)
    if not section:
        return None
    setting = SETTING.search(section.group(1))
    if not setting:
        return None
    double_quoted, single_quoted = setting.groups()
    return double_quoted or single_quoted
