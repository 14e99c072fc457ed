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

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import procfs
from .._host.command import PATH, Result, run_command
from .._host.store import native

ENGINE_VARIABLE = re.compile(r"(DOCKER_(HOST|CONFIG)|CONTAINERS_\w+|REGISTRY_AUTH_FILE)$")
"""The variables of our own environment that an engine gets too."""
SECRET_NAME = re.compile(r"secret|pass|token|key|cookie", re.IGNORECASE)
ANONYMOUS = re.compile(r"[0-9a-f]{64}$")
"""The name of an anonymous volume."""
SHORT_ID_LENGTH = 12
_NOT_FOUND = re.compile(r"(?i)no such (container|image|volume|object)|not known|failed to find image")
_ERLANG_COOKIE = re.compile(r"-setcookie\W+([^\s'\"]+)")
_LONG_SECRET = 9
"""A shorter secret is masked only as a whole word: "***istrator" would give it away."""
_ERROR_LENGTH = 400
_LIST_ATTEMPTS = 5


class Engine(object):
    """Runs the client of an engine. name: docker or podman."""

    def __init__(self, name):
        # type: (str) -> None
        self.name = name
        self.environ = {key: value for key, value in os.environ.items() if ENGINE_VARIABLE.match(key)}
        own_path = os.environ.get("PATH")
        self.environ["PATH"] = own_path + ":" + PATH if own_path else PATH
        self.environ["HOME"] = os.path.expanduser("~")
        self._secrets = set()  # type: set[str]

    def attempt(self, arguments, environ=None, data=None):
        # type: (list[str], t.Optional[dict[str, str]], t.Optional[str]) -> Result
        """Run the client, and return its result whatever the exit code. data is its standard input."""
        if data:
            data = to_text(data)
        result = run_command([self.name] + arguments, dict(self.environ, **(environ or {})), data)
        return Result(result.rc, native(result.out), native(result.err))

    def call(self, arguments, environ=None):
        # type: (list[str], t.Optional[dict[str, str]]) -> str
        """Run the client, and return its output. Raises FleetError if it fails."""
        result = self.attempt(arguments, environ)
        if result.rc:
            raise FleetError("{0} {1} failed: {2}".format(self.name, arguments[0], self.error_of(result)))
        return result.out

    def command(self, arguments):
        # type: (list[str]) -> list[str]
        """Return a command line that brings its own environment, and mixes no warnings into its output."""
        assignments = [name + "=" + value for name, value in sorted(self.environ.items())]
        return ["env"] + assignments + [self.name, "--log-level=error"] + arguments

    def error_of(self, result):
        # type: (Result) -> str
        """Return the last line of a command's error output with secrets masked, or else its exit code."""
        lines = [line for line in to_native(result.err).splitlines() if line.strip() and "--help'" not in line]
        if not lines:
            return "exit code {0}".format(result.rc)
        return self.mask(lines[-1])[:_ERROR_LENGTH]

    def mask(self, text):
        # type: (str) -> str
        """Mask the passwords in URLs, and the secrets in the variables of the containers that inspect() has seen."""
        for secret in sorted(self._secrets, key=len, reverse=True):
            pattern = re.escape(secret)
            if len(secret) < _LONG_SECRET:
                pattern = r"(?<![\w/]){0}(?![\w/])".format(pattern)
            text = re.sub(pattern, procfs.MASK, text)
        return procfs.mask_logins(text)

    def inspect(self, kind, name):
        # type: (str, str) -> dict[str, t.Any]
        """Describe a container, image, volume or network. Raises FleetError if the engine fails.

        A container, image or volume that does not exist gives {}.
        """
        result = self.attempt([kind, "inspect", "--", name])
        if result.rc:
            if _NOT_FOUND.search(result.err):
                return {}
            raise FleetError("{0} cannot inspect the {1} {2}: {3}".format(self.name, kind, name, self.error_of(result)))
        described = native(json.loads(result.out))[0]
        if kind == "container" and described:
            self.remember_secrets(described)
        return described

    def remember_secrets(self, container):
        # type: (dict[str, t.Any]) -> None
        environ = variables(container)
        for name, value in environ.items():
            if value and SECRET_NAME.search(name):
                self._secrets.add(value)
        self._secrets.update(_ERLANG_COOKIE.findall(" ".join(environ.values())))

    def containers(self):
        # type: () -> list[dict[str, t.Any]]
        """Describe all containers, also the stopped ones."""
        # A container that is removed between the two commands can fail the second.
        for _attempt in range(_LIST_ATTEMPTS):
            result = self.attempt(["ps", "--all", "--quiet", "--no-trunc"])
            ids = result.out.split()
            if ids:
                result = self.attempt(["container", "inspect"] + ids)
            if not result.rc:
                return list(native(json.loads(result.out.strip() or "[]")))
        raise FleetError("{0} cannot list its containers: {1}".format(self.name, self.error_of(result)))

    def socket(self):
        # type: () -> str
        """Return the address of the engine's API, in the form of DOCKER_HOST."""
        default = "unix:///var/run/docker.sock" if self.name == "docker" else "unix:///run/podman/podman.sock"
        return self.environ.get("DOCKER_HOST", default)


def quoted(*words):
    # type: (*str) -> str
    """Return words as a shell in a container must get them: each in single quotes, with spaces between."""
    return " ".join("'" + word.replace("'", "'\\''") + "'" for word in words)


def name_of(container):
    # type: (dict[str, t.Any]) -> str
    return container["Name"].lstrip("/")


def image_of(container):
    # type: (dict[str, t.Any]) -> str
    """Return the reference from which a container was created."""
    return container.get("ImageName") or container["Config"]["Image"]


def variables(described):
    # type: (dict[str, t.Any]) -> dict[str, str]
    """Return the environment variables of a container or an image."""
    environ = {}
    for entry in described["Config"].get("Env") or ():
        name, equals, value = entry.partition("=")
        if equals:
            environ[name] = value
    return environ


def labels(described):
    # type: (dict[str, t.Any]) -> dict[str, str]
    return described["Config"].get("Labels") or {}


def networks_of(container):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return a container's endpoint on each of its networks, by the network's name."""
    return container["NetworkSettings"].get("Networks") or {}


def create_command(container):
    # type: (dict[str, t.Any]) -> list[str]
    """Return the words of the command that Podman has recorded for a container. Docker records none."""
    return container["Config"].get("CreateCommand") or []


def has_run_command(container):
    # type: (dict[str, t.Any]) -> bool
    """Return whether Podman has recorded a run or create command. It has none after its API or kube play."""
    words = create_command(container)
    return "run" in words or "create" in words


def pid_of(container):
    # type: (dict[str, t.Any]) -> int
    """Return a container's first process, or 0 if the container does not run or does not exist."""
    if container and container["State"]["Running"]:
        return container["State"]["Pid"]
    return 0
