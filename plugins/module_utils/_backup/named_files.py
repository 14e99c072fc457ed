# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adds the files that a server's settings name to its backup, without a list of those settings.

Any value that is the path of a small file counts. A directory or a relative path counts only if the setting's name says
that it is one. Of what the server writes, such as a log or a socket, only the place is saved. Whatever else such a
setting names is left out, with the reason. A container's files outside its mounts come with its image.

Values may be secrets, so one is reported only if it is a path.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import links
from .._host.paths import list_dir, os_path, path_text
from .._limits import CONFIGURATION
from .._runtime.current import runtime
from .._runtime.layout import is_below
from .contents import links_on

Setting = collections.namedtuple("Setting", ["name", "value", "directory"])
"""directory: where a relative path begins. Both are as the server sees them."""

PATH_NAME = re.compile(r"(file|path|dir|socket|certs?|certificate|key|\bca|typesdb|config|-pa|-pz)$", re.IGNORECASE)
WRITTEN_NAME = re.compile(r"(^|[^a-z])(log|logger|socket|pid|pidfile|uri|state|dump)([^a-z]|$)", re.IGNORECASE)
EXTENSION = re.compile(r"\.[A-Za-z]")
OF_THE_KERNEL = re.compile(r"/(proc|sys|dev(?!/shm))/")
MAX_ENTRIES = 200


def with_named_files(options, read_settings):
    # type: (dict[str, t.Any], t.Callable[[dict[str, t.Any]], list[Setting]]) -> dict[str, t.Any]
    """Return the options of node_backup with more in supporting, and with the manifest's placeholders and left_out."""
    found = _NamedFiles(options)
    try:
        settings = read_settings(options)
    except FleetError as error:  # the data is worth saving anyway
        settings = []
        found.leave_out("the settings", "", "they cannot be read: " + error.problem)
    for setting in settings:
        found.add(setting)
    return dict(options, supporting=found.supporting, placeholders=found.placeholders, left_out=found.left_out)


class _NamedFiles(object):
    def __init__(self, options):
        # type: (dict[str, t.Any]) -> None
        self.supporting = list(options["supporting"])
        self.placeholders = []  # type: list[str]
        self.left_out = []  # type: list[dict[str, str]]
        self._data = _real(options["data"].values())
        self._copied = _real(options["configuration"] + options["supporting"])
        self._own = _real([options["directory"], options["state_dir"]])

    def leave_out(self, name, path, reason):
        # type: (str, str, str) -> None
        if not any(known["path"] == path for known in self.left_out):
            self.left_out.append({"setting": name, "path": path, "reason": reason})

    def add(self, setting):
        # type: (Setting) -> None
        path = _host_path(setting)
        if not path or _is_of_the_kernel(os_path(path)):
            return
        try:
            real = links.resolve(os_path(path))
            if any(is_below(real, top) for top in self._data):
                return
            if WRITTEN_NAME.search(setting.name):
                self._add_written(path, real)
            else:
                self._add_read(setting, path, real)
        except FleetError as error:
            self.leave_out(setting.name, path, error.problem)
        except OSError as error:
            self.leave_out(setting.name, path, "it cannot be read: " + os.strerror(error.errno or 0))

    def _add_written(self, path, real):
        # type: (str, str) -> None
        is_pid_file = real.endswith("pid")  # InfluxDB 2 does not start if that exists
        if os.path.isdir(real) or (os.path.isfile(real) and not is_pid_file):
            self.placeholders.append(path)
        elif os.path.isdir(os.path.dirname(real)):
            self.placeholders.append(os.path.dirname(path))

    def _add_read(self, setting, path, real):
        # type: (Setting, str, str) -> None
        if not os.path.exists(real):
            if _is_surely_path(setting):
                self.leave_out(setting.name, path, "it does not exist")
            return
        if os.path.isdir(real):
            has_data = any(is_below(part, real) for part in self._data)
            if has_data or not PATH_NAME.search(setting.name):
                return
        reason = self._obstacle(real)
        if reason:
            self.leave_out(setting.name, path, reason)
        elif path not in self.supporting:
            self.supporting.append(path)

    def _obstacle(self, real):
        # type: (str) -> str
        """Return why a file or directory is not copied, or "". Raises FleetError for an unsafe link in it."""
        if any(is_below(real, top) for top in self._copied):
            return ""
        if any(is_below(own, real) for own in self._own):
            return "it holds the backups or the state directory"
        size = 0
        paths = [real]
        for path in paths:  # the list grows
            if os.path.isfile(path):
                size += os.path.getsize(links.resolve(path))
            elif os.path.islink(path):
                continue
            elif os.path.isdir(path):
                paths += [os.path.join(path, name) for name in list_dir(path)]
            else:
                return "{0} is a pipe, a socket or a device".format(path_text(path))
            if size > CONFIGURATION.maximum:
                return "it is larger than " + CONFIGURATION.text
            if len(paths) > MAX_ENTRIES:
                return "it has more than {0} entries".format(MAX_ENTRIES)
        return ""


def _real(paths):
    # type: (t.Any) -> list[str]
    return [os.path.realpath(os_path(path)) for path in paths if path]


def _host_path(setting):
    # type: (Setting) -> str
    """Return the host's path for a value that may be a path, or else ""."""
    is_relative_path = bool(setting.value and PATH_NAME.search(setting.name))
    if not os.path.isabs(setting.value) and not is_relative_path:
        return ""
    layout = runtime().layout
    path = layout.host_path(os.path.normpath(os.path.join(setting.directory, setting.value)))
    return str(path) if layout.is_mounted(path) else ""


def _is_of_the_kernel(path):
    # type: (str) -> bool
    """Return whether a path leads through the kernel's files. For this process, /dev/stdout is not the server's."""
    way = [path, os.path.realpath(path)] + list(links_on(path))
    return any(OF_THE_KERNEL.match(step) for step in way)


def _is_surely_path(setting):
    # type: (Setting) -> bool
    """Return whether a value that names no file was meant to. A key in Base64 may begin with a slash."""
    if not PATH_NAME.search(setting.name):
        return False
    if EXTENSION.search(setting.value):
        return True
    return os.path.isabs(setting.value) and not setting.name.lower().endswith("key")
