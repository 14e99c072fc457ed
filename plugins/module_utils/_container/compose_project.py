# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calls Compose for the project of a container, with the files and options that its labels record."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import ctypes
import json
import os
import pwd
import re
import tempfile
import textwrap

from ansible.module_utils.common.text.converters import to_bytes

from .. import _annotations as t  # noqa: F401
from .._errors import name_list
from .._host import procfs
from .._host.command import (
    Result,  # noqa: F401
    run_command,
)
from .._host.store import native
from .._runtime import view
from .._runtime.container import Container  # noqa: F401
from .._runtime.engine import SECRET_NAME, labels
from . import compose_files, start_variables
from .definition import unsafe

LABEL = "com.docker.compose."
"""Begins the labels that Compose gives a container."""
CONFIG_HASH = LABEL + "config-hash"
"""Marks a container that Compose has made. An image that it has built passes on other labels, but not this one."""
PODMAN_COMPOSE_LABEL = "io.podman.compose.project"
PLUGIN = ["docker", "compose"]
STANDALONE = ["docker-compose"]
GIVE_VARIABLES = "if a start script sets variables, give them all in fleet_container_variables"
FIRST_LOGIN_UID = 1000
_VERSION_2_OR_LATER = re.compile(r"v?([2-9]|\d\d)\.|dev")

# The flags of unshare(2) and mount(2).
CLONE_NEWNS = 0x20000
MS_BIND = 0x1000
MS_REC = 0x4000
MS_PRIVATE = 0x40000


class Overlay(object):
    """Lets one command see a file in place of another. It takes the place of an account in run_command().

    unshare(1) would need a shell to mount the file, and a shell changes variables such as PWD.
    """

    def __init__(self, replacement, path):
        # type: (str, str) -> None
        self._replacement = to_bytes(replacement)
        self._path = to_bytes(path)
        self._libc = ctypes.CDLL(None, use_errno=True)

    def switch(self):
        # type: () -> None
        """Mount the replacement for this child process alone, or end the process."""
        if self._libc.unshare(CLONE_NEWNS):
            os._exit(1)
        # Otherwise the next mount would reach the host.
        if self._libc.mount(None, b"/", None, ctypes.c_ulong(MS_REC | MS_PRIVATE), None):
            os._exit(1)
        if self._libc.mount(self._replacement, self._path, None, ctypes.c_ulong(MS_BIND), None):
            os._exit(1)


class Project(object):
    """The project of a container. Raises FleetError if root cannot run Compose on its files.

    container: the runtime. described: the engine's description of it.
    """

    def __init__(self, container, described):
        # type: (Container, dict[str, t.Any]) -> None
        self._engine = container.engine
        self._labels = labels(described)
        self.name = self._label("project")
        self.service = self._label("service")
        self.directory = self._label("project.working_dir")
        compose_paths = self._paths("project.config_files")
        environment_paths = self._paths("project.environment_file")
        self._require_usable(compose_paths, environment_paths)

        self.variables = start_variables.read(container.selection)
        self.files = compose_files.with_included(compose_paths + environment_paths, self.variables)
        self._add_file(os.path.join(self.directory, ".env"))
        self.environ = self._environment(described)

        self.is_version_1 = self._belongs_to_version_1()
        program = STANDALONE if self.is_version_1 else self._current_program()
        self._base = program + ["--project-name", self.name, "--project-directory", self.directory]
        self._base += ["--file=" + path for path in compose_paths]
        self._base += ["--env-file=" + path for path in environment_paths]
        self._keeps_old_name = self._is_name_of_version_1(container.name) and not self.is_version_1
        self._profiles = []  # type: list[str]
        if not self.is_version_1:  # an edit must not change a service of another profile either
            self._profiles = ["--profile", "*"]

        self._model = {}  # type: dict[str, t.Any]
        self._model_texts = []  # type: list[str]
        """The texts of the files from which _model was made."""

    def _label(self, name):
        # type: (str) -> str
        return self._labels.get(LABEL + name, "")

    def _paths(self, label):
        # type: (str) -> list[str]
        """Return the absolute paths of the files that a label lists."""
        return [os.path.normpath(os.path.join(self.directory, path)) for path in self._label(label).split(",") if path]

    def _is_name_of_version_1(self, container_name):
        # type: (str) -> bool
        """Return whether a name is PROJECT_SERVICE_NUMBER. Later versions write it with dashes."""
        prefix = "{0}_{1}_".format(self.name, self.service)
        return bool(re.match(re.escape(prefix) + r"\d+\Z", container_name))

    def _add_file(self, path):
        # type: (str) -> None
        if path not in self.files and os.path.isfile(path):
            self.files.append(path)

    def _require_usable(self, compose_paths, environment_paths):
        # type: (list[str], list[str]) -> None
        remedy = "keep the project's files on this host, and start it once from there with docker compose up -d"
        missing = [path for path in compose_paths + environment_paths if not os.path.isfile(path)]
        if missing or not compose_paths:
            lacking = name_list(missing) or "its files"
            raise unsafe("The Compose project {0} lacks {1} on this host".format(self.name, lacking), remedy)
        if PODMAN_COMPOSE_LABEL in self._labels:
            problem = "podman-compose made the container, and cannot replace it without its other services"
            raise unsafe(problem, remedy + ", or use Quadlet")

    def _environment(self, described):
        # type: (dict[str, t.Any]) -> dict[str, str]
        """Return Compose's environment: as near to the owner's as is known, but always with root's engine."""
        environ = {"DOCKER_CONFIG": os.path.expanduser("~/.docker"), "PWD": self.directory}
        environ.update(self._engine.environ)
        environ["HOME"] = self._home_of_owner(described) or environ["HOME"]
        environ.update(self.variables)
        environ["DOCKER_HOST"] = self._engine.socket()
        return environ

    def _home_of_owner(self, described):
        # type: (dict[str, t.Any]) -> str
        """Return what ~ and $HOME meant when the project was started, if its files use them and a mount shows it."""
        if not re.search(r"~/|\$\{?HOME", "".join(self.texts())):
            return ""
        sources = [mount["Source"] for mount in described["Mounts"]]
        for user in pwd.getpwall():
            if user.pw_uid >= FIRST_LOGIN_UID and any(source.startswith(user.pw_dir + "/") for source in sources):
                return user.pw_dir
        return ""

    def _belongs_to_version_1(self):
        # type: () -> bool
        """Return whether docker-compose 1 has made the container on Docker, and is still installed."""
        if self._engine.name != "docker" or not self._label("version").startswith("1."):
            return False
        return self._version(STANDALONE).startswith("1.")

    def _current_program(self):
        # type: () -> list[str]
        """Return the command of Compose 2 or later. Raises FleetError if root has none."""
        # Versions hash a service differently, so this should be the one that the owner calls.
        programs = [PLUGIN, STANDALONE] if self._engine.name == "docker" else [STANDALONE, PLUGIN]
        for program in programs:
            if _VERSION_2_OR_LATER.match(self._version(program)):
                return program
        problem = "Compose made the container, but root has no Compose 2 or later"
        raise unsafe(problem, "install the Compose plugin of Docker")

    def _version(self, program):
        # type: (list[str]) -> str
        return str(run_command(program + ["version", "--short"], self.environ).out)

    def texts(self):
        # type: () -> list[str]
        return [procfs.read_text(path) for path in self.files]

    def command(self, arguments):
        # type: (t.Sequence[str]) -> list[str]
        """Return a command line, which needs environ."""
        options = list(self._profiles)
        # Only up gets this option: with it, config of 2.26 forgets the default network.
        if self._keeps_old_name and arguments[0] == "up":
            options.append("--compatibility")
        return self._base + options + list(arguments)

    def run(self, arguments, environ=None):
        # type: (t.Sequence[str], t.Optional[dict[str, str]]) -> Result
        return run_command(self.command(arguments), dict(self.environ, **(environ or {})))

    def error_of(self, result):
        # type: (Result) -> str
        """Return Compose's last error, without the values that it quotes."""
        text = re.sub(r'"[^"]*"', '"..."', self._engine.error_of(result))
        for name, value in self.variables.items():
            if value and SECRET_NAME.search(name):
                text = text.replace(value, procfs.MASK)
        return text

    def model(self):
        # type: () -> dict[str, t.Any]
        """Return the project as Compose understands its files now. Raises FleetError if that lacks the service."""
        texts = self.texts()
        if texts == self._model_texts:
            return self._model
        result = self.run(self._config_arguments())
        if result.rc and "*" in self._profiles:  # a profile that nobody uses can be broken
            self._profiles = self._own_profiles()
            result = self.run(self._config_arguments())
        model = self._model_of(result)
        if self.service not in model["services"]:
            raise self._unusable(result)
        self._model = model
        self._model_texts = texts
        return model

    def model_with_text(self, path, text):
        # type: (str, str) -> dict[str, t.Any]
        """Return the model if a file had another text. It has no services if Compose rejects that."""
        with tempfile.NamedTemporaryFile(dir=view.DIRECTORY) as copy:
            copy.write(to_bytes(text))
            copy.flush()
            command = self.command(self._config_arguments())
            result = run_command(command, self.environ, account=Overlay(copy.name, path))
        return self._model_of(result)

    def model_with_variable(self, name, value):
        # type: (str, str) -> dict[str, t.Any]
        """Return the model if a variable had another value, like model_with_text()."""
        return self._model_of(self.run(self._config_arguments(), {name: value}))

    def used_variables(self):
        # type: () -> set[str]
        return compose_files.variables_in("\n".join(self.texts()))

    def variables_of_images(self):
        # type: () -> set[str]
        """Return the variables that the image of any service uses."""
        return compose_files.variables_of_images("\n".join(self.texts()))

    def known_variables(self):
        # type: () -> set[str]
        """Return the names of the variables that Compose gets from us or from a file."""
        return set(self.environ).union(compose_files.assigned_variables(self.files))

    def _config_arguments(self):
        # type: () -> list[str]
        return ["config"] if self.is_version_1 else ["config", "--format", "json"]

    def _own_profiles(self):
        # type: () -> list[str]
        """Return the options that activate the service's profiles."""
        # Naming a service to Compose activates it too, and so shows them.
        result = run_command(self._base + self._config_arguments() + [self.service], self.environ)
        service = self._model_of(result)["services"].get(self.service, {})
        return ["--profile=" + profile for profile in service.get("profiles") or ()]

    def _unusable(self, result):
        # type: (Result) -> Exception
        """Return the error for a config that has failed, or that lacks the service."""
        cause = self.error_of(result) if result.rc else "it has no service " + self.service
        unset = sorted(set(re.findall(r"(\w+)\W* variable is not set", result.err)))
        if unset:
            cause += " (not set: {0})".format(", ".join(unset))
        remedy = "correct it until docker compose config works; " + GIVE_VARIABLES
        return unsafe("Compose cannot use {0}: {1}".format(self.files[0], cause), remedy)

    def _model_of(self, result):
        # type: (Result) -> dict[str, t.Any]
        """Return the model that config has printed. It has no services if config has failed."""
        if result.rc:
            return {"services": {}}
        model = outline(native(result.out)) if self.is_version_1 else native(json.loads(result.out))
        # Extensions only hold anchors, whose values also appear where they are used.
        return {key: value for key, value in model.items() if not key.startswith("x-")}


def outline(text):
    # type: (str) -> t.Any
    """Return the nested mappings of the YAML that docker-compose 1 prints, which has no other format.

    All else stays text, and a key with the value {} is left out.
    """
    parts = re.split(r"(?m)^([^\s:-][^\s:]*):(?=\s)", textwrap.dedent(text))
    before_first_key = parts[0]
    keys = parts[1::2]
    values = parts[2::2]
    if before_first_key.strip() or not keys:  # it is no mapping
        return text.strip()
    mapping = {}
    for key, value in zip(keys, values):
        if value.startswith("\n"):
            mapping[key.strip("'")] = outline(value)
        elif value.strip() != "{}":
            mapping[key.strip("'")] = value.strip().strip("'")
    return mapping
