# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The command line of Docker and Podman, and the descriptions that they print."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os
import re

from ansible.module_utils.common.text.converters import to_native, to_text

from .._errors import FleetError
from .._host import procfs
from .._host.command import PATH, Result, run_command
from .._host.store import native

try:
    from typing import Any, Dict, List, Optional, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SETTINGS = re.compile(r"(DOCKER_(HOST|CONFIG)|CONTAINERS_\w+|REGISTRY_AUTH_FILE)$")
SECRET_NAME = re.compile(r"secret|pass|token|key|cookie", re.IGNORECASE)
ANONYMOUS = re.compile(r"[0-9a-f]{64}$")


class Engine(object):
    """name: docker or podman."""

    def __init__(self, name):
        # type: (str) -> None
        self.name = name
        self.environ = {key: value for key, value in os.environ.items() if SETTINGS.match(key)}
        self.environ["PATH"] = ":".join(filter(None, [os.environ.get("PATH"), PATH]))
        self.environ["HOME"] = os.path.expanduser("~")
        self._secrets = set()  # type: Set[str]

    def attempt(self, arguments, environ=None, data=None):
        # type: (List[str], Optional[Dict[str, str]], Optional[str]) -> Result
        result = run_command([self.name] + arguments, dict(self.environ, **(environ or {})), data and to_text(data))
        return Result(*native(list(result)))

    def call(self, arguments, environ=None):
        # type: (List[str], Optional[Dict[str, str]]) -> str
        result = self.attempt(arguments, environ)
        if result.rc:
            raise FleetError("{0} {1} failed: {2}".format(self.name, arguments[0], self.error_of(result)))
        return result.out

    def command(self, arguments):
        # type: (List[str]) -> List[str]
        """Return a command line that brings its own environment, and mixes no warnings into its output."""
        return with_environment(self.environ, [self.name, "--log-level=error"] + arguments)

    def error_of(self, result):
        # type: (Result) -> str
        lines = [line for line in to_native(result.err).splitlines() if line.strip() and "--help'" not in line]
        return self.mask("".join(lines[-1:]))[:400] or "exit code {0}".format(result.rc)

    def mask(self, text):
        # type: (str) -> str
        """Mask the secrets in the environments of the containers that were inspected."""
        for secret in sorted(self._secrets, key=len, reverse=True):
            text = re.sub(
                r"(?<![\w/]){0}(?![\w/])".format(re.escape(secret)) if len(secret) < 9 else re.escape(secret),
                procfs.MASK,
                text,
            )
        return procfs.mask_logins(text)

    def inspect(self, kind, name):
        # type: (str, str) -> Dict[str, Any]
        """Describe a container, an image or a volume; {} if it does not exist. An engine that fails is an error."""
        result = self.attempt([kind, "inspect", "--", name])
        if result.rc and not re.search(
            r"(?i)no such (container|image|volume|object)|not known|failed to find image", result.err
        ):
            raise FleetError("{0} cannot inspect the {1} {2}: {3}".format(self.name, kind, name, self.error_of(result)))
        found = {} if result.rc else native(json.loads(result.out))[0]
        if kind == "container" and found:
            self._secrets.update(value for key, value in variables(found).items() if value and SECRET_NAME.search(key))
            self._secrets.update(re.findall(r"-setcookie\W+([^\s'\"]+)", " ".join(variables(found).values())))
        return found

    def containers(self):
        # type: () -> List[Dict[str, Any]]
        """Describe all containers. One that is removed meanwhile can fail the command."""
        for _attempt in range(5):
            ids = self.attempt(["ps", "--all", "--quiet", "--no-trunc"])
            result = self.attempt(["container", "inspect"] + ids.out.split()) if ids.out.strip() else ids
            if not result.rc:
                return list(native(json.loads(result.out.strip() or "[]")))
        raise FleetError("{0} cannot list its containers: {1}".format(self.name, self.error_of(result)))

    def socket(self):
        # type: () -> str
        default = "unix:///var/run/docker.sock" if self.name == "docker" else "unix:///run/podman/podman.sock"
        return self.environ.get("DOCKER_HOST", default)


def with_environment(environ, argv):
    # type: (Dict[str, str], List[str]) -> List[str]
    return ["env"] + ["=".join(pair) for pair in sorted(environ.items())] + argv


def name_of(container):
    # type: (Dict[str, Any]) -> str
    return container["Name"].lstrip("/")


def image_of(container):
    # type: (Dict[str, Any]) -> str
    """Return the reference from which a container was created."""
    return container.get("ImageName") or container["Config"]["Image"]


def variables(described):
    # type: (Dict[str, Any]) -> Dict[str, str]
    return dict(one.partition("=")[::2] for one in described["Config"].get("Env") or () if "=" in one)


def labels(described):
    # type: (Dict[str, Any]) -> Dict[str, str]
    return described["Config"].get("Labels") or {}


def pid_of(container):
    # type: (Dict[str, Any]) -> int
    return container["State"]["Pid"] if container and container["State"]["Running"] else 0
