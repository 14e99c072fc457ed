# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records how each image starts the server, so that a test server of that image gets the same.

An entry point can export variables, add arguments and write the configuration file. The trial and the other test servers skip it,
because it would also change owners. So staging runs it once on copies, and records the process that it starts, next to the process
that runs now. The records hold secrets, and stay in the staging directory.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from .._host.store import make_dir, read_json, replace, write_json
from .engine import variables

try:
    from typing import Any, Dict, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Start = collections.namedtuple("Start", ["environ", "args", "directory", "config"])
"""A server's process. config: the path of its configuration file in the container, or "" if it has none."""

Successor = collections.namedtuple("Successor", ["environ", "args", "directory", "config_file"])
"""What a test server gets. config_file: a path on the host, or "" if the running server's file applies."""


def _record_path(directory, image_id):
    # type: (str, str) -> str
    return os.path.join(directory, image_id.rpartition(":")[2] + ".start")


def save(directory, image_id, start, config_content):
    # type: (str, str, Start, bytes) -> None
    """Record how an image starts the server."""
    path = _record_path(directory, image_id)
    make_dir(os.path.dirname(_config_copy(path, start)))
    replace(_config_copy(path, start), config_content)
    write_json(path, dict(start._asdict()))


def _load(path):
    # type: (str) -> Optional[Start]
    record = read_json(path)
    return Start(*[record[name] for name in Start._fields]) if record else None


def _config_copy(record_path, start):
    # type: (str, Start) -> str
    """Return the path for the copy of the configuration. It keeps the extension, from which InfluxDB 2 takes the format."""
    return os.path.join(record_path + ".d", os.path.basename(start.config) or "config.yml")


def of(container, staged_path):
    # type: (Any, str) -> Successor
    """Return what the server will get from a staged image."""
    directory = os.path.dirname(staged_path)
    running_image = container.described()[1]
    invocation = container.invocation()
    environ, args = invocation["environ"], invocation["args"]
    target_path = _record_path(directory, read_json(staged_path)["id"])
    target = _load(target_path)
    running = _load(_record_path(directory, running_image["Id"]))

    if not (target and running):  # staged by release 0.3.0, or its failed start was accepted
        defaults = variables(running_image)
        own = {name: value for name, value in environ.items() if defaults.get(name) != value}
        return Successor(own, args, container.working_directory(), "")

    environ = merged(running.environ, target.environ, environ)
    if args != running.args:  # the container has got another command since
        return Successor(environ, args, target.directory, "")
    return Successor(
        environ, target.args, target.directory, _config_file(container.layout, running, target, target_path)
    )


def merged(running, target, now):
    # type: (Dict[str, str], Dict[str, str], Dict[str, str]) -> Dict[str, str]
    """Return the variables of the target's record, with the changes since the running image's record.

    The operator may have changed the container's own variables between an upgrade and its rollback.
    """
    environ = dict(target)
    for name in set(running).union(now):
        if name not in now:
            environ.pop(name, None)
        elif now[name] != running.get(name):
            environ[name] = now[name]
    return environ


def _config_file(layout, running, target, target_path):
    # type: (Any, Start, Start, str) -> str
    mounted = layout.host_path(target.config) if layout.mount_of(target.config, "target") else ""
    if not (target.config and os.path.isfile(mounted)):
        return _config_copy(target_path, target)
    return "" if target.config == running.config else mounted
