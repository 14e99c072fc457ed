# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records how each image starts the server, so that a test server of that image gets the same.

An entry point can export variables, add arguments and write the configuration file. The trial and the other test
servers skip it, because it would also change owners. So staging runs it once on copies, and records the process that it
starts, next to the process that runs now. The records hold secrets, and stay in the staging directory.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from .. import _annotations as t  # noqa: F401
from .._host.store import make_dir, read_json, replace, write_json
from .engine import variables
from .layout import Layout  # noqa: F401

Start = collections.namedtuple("Start", ["environ", "args", "directory", "config"])
"""A server's process. config: the path of its configuration file in the container, or "" if it has none."""

Successor = collections.namedtuple("Successor", ["environ", "args", "directory", "config_file"])
"""What a test server gets. config_file: a path on the host, or "" if the running server's file applies."""


def _record_path(directory, image_id):
    # type: (str, str) -> str
    return os.path.join(directory, image_id.rpartition(":")[2] + ".start")


def paths_of(directory, image_id):
    # type: (str, str) -> list[str]
    """Return an image's record, and the directory with the copy of its configuration."""
    path = _record_path(directory, image_id)
    return [path, path + ".d"]


def save(directory, image_id, start, config_content):
    # type: (str, str, Start, bytes) -> None
    """Record how an image starts the server."""
    path = _record_path(directory, image_id)
    config_copy = _config_copy(path, start)
    make_dir(os.path.dirname(config_copy))
    replace(config_copy, config_content)
    write_json(path, dict(start._asdict()))


def _load(path):
    # type: (str) -> t.Optional[Start]
    record = read_json(path)
    if not record:
        return None
    return Start(record["environ"], record["args"], record["directory"], record["config"])


def _config_copy(record_path, start):
    # type: (str, Start) -> str
    """Return the path for the copy of the configuration."""
    # InfluxDB 2 takes the format from the extension.
    return os.path.join(record_path + ".d", os.path.basename(start.config) or "config.yml")


def of(container, staged_path):
    # type: (t.Any, str) -> Successor
    """Return what the server will get from a staged image. container: the runtime."""
    directory = os.path.dirname(staged_path)
    running_image = container.described().image
    invocation = container.invocation()
    environ = invocation["environ"]
    args = invocation["args"]
    target_path = _record_path(directory, read_json(staged_path)["id"])
    target = _load(target_path)
    running = _load(_record_path(directory, running_image["Id"]))

    if not (target and running):  # staged by release 0.3.0, or its failed start was accepted
        defaults = variables(running_image)
        own_variables = {name: value for name, value in environ.items() if defaults.get(name) != value}
        return Successor(own_variables, args, container.working_directory(), config_file="")

    environ = _merged(running.environ, target.environ, environ)
    if args != running.args:  # the container has got another command since
        return Successor(environ, args, target.directory, config_file="")
    config_file = _config_file(container.layout, running, target, target_path)
    return Successor(environ, target.args, target.directory, config_file)


def _merged(running, target, now):
    # type: (dict[str, str], dict[str, str], dict[str, str]) -> dict[str, str]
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
    # type: (Layout, Start, Start, str) -> str
    """Return the target's configuration: the mounted file, or else the recorded copy. "" is the running server's."""
    if target.config and layout.mount_of(target.config, "target"):
        mounted = layout.host_path(target.config)
        if os.path.isfile(mounted):
            return "" if target.config == running.config else mounted
    return _config_copy(target_path, target)
