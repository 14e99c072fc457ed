# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Pulls an image with root's registry logins, wherever the engine's login command has put them.

The place depends on the session. Podman uses XDG_RUNTIME_DIR, which root's own SSH session has and sudo lacks, and su
can keep another user's HOME. Engine drops XDG_RUNTIME_DIR, because it would also move Podman's state. Beyond the
engine's default, only files that root owns are tried.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import pwd

from .._host.command import (
    PROXIES,
    Result,  # noqa: F401
)
from .._runtime.engine import Engine  # noqa: F401

PODMAN_FILE = "containers/auth.json"
ROOT_RUNTIME_DIR = "/run/user/0"


def pull(engine, reference):
    # type: (Engine, str) -> Result
    """Pull with the default logins, then with each of root's others. Return the success, or else the first failure."""
    proxies = {name: os.environ[name] for name in PROXIES if name in os.environ}
    arguments = ["pull", "--quiet", reference]
    first = engine.attempt(arguments, proxies)
    if not first.rc:
        return first
    for variables in other_logins(engine.name, dict(os.environ), pwd.getpwuid(0).pw_dir):
        result = engine.attempt(arguments, dict(proxies, **variables))
        if not result.rc:
            return result
    return first


def other_logins(engine_name, environ, root_home):
    # type: (str, dict[str, str], str) -> list[dict[str, str]]
    """Return, for each file of root's that the engine does not read by default, the variable that selects it."""
    has_other_home = environ.get("HOME", root_home) != root_home
    docker_config = os.path.join(root_home, ".docker")
    if engine_name == "docker":
        if has_other_home and _is_roots(os.path.join(docker_config, "config.json")):
            return [{"DOCKER_CONFIG": docker_config}]
        return []

    directories = [environ.get("XDG_RUNTIME_DIR"), ROOT_RUNTIME_DIR, environ.get("XDG_CONFIG_HOME")]
    paths = [os.path.join(directory, PODMAN_FILE) for directory in directories if directory]
    if has_other_home:
        paths += [os.path.join(root_home, ".config", PODMAN_FILE), os.path.join(docker_config, "config.json")]
    logins = []  # type: list[dict[str, str]]
    for path in paths:
        login = {"REGISTRY_AUTH_FILE": path}
        if login not in logins and _is_roots(path):
            logins.append(login)
    return logins


def _is_roots(path):
    # type: (str) -> bool
    """Return whether a path is a file that root owns."""
    return os.path.isfile(path) and os.stat(path).st_uid == 0
