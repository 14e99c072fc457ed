# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service of a Compose project.

Compose itself judges each edit of the files, and shows which container it would create. Nothing here interprets a Compose file.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy
import os

from .._errors import FleetError, name_list
from .._host import procfs
from .._runtime import description
from .._runtime.engine import image_of
from .._runtime.view import DIRECTORY, locked
from . import compose_files, docker_api, probe_container, recorder
from .comparison import IMAGE, Forecast
from .compose_project import LABEL, SUPPLY, Project
from .definition import Definition, require_writable, unsafe
from .plain import Plain
from .reference import is_valid

try:
    from typing import Any, Dict, List, Optional, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SET_UP_AT_START = ("configs", "secrets", "post_start")
SETTINGS_BY_KEY = {
    "command": (description.COMMAND,),
    "container_name": (description.NAME,),
    "entrypoint": (description.ENTRY_POINT,),
    "healthcheck": (description.HEALTH_CHECK,),
    "hostname": (description.HOST_NAME,),
    "image": (IMAGE,),
    "labels": (description.LABEL,),
    "network_mode": (description.NETWORK,),
    "networks": (description.NETWORK, description.ALIASES),
    "ports": (description.PORT,),
    "user": (description.USER,),
    "volumes": (description.MOUNT,),
}
"""How the names of the settings begin that a key of a service decides. This only helps to name a variable."""
TEST_VALUES = ("1", "/1", "127.0.0.2", "true", "always")
"""Compose accepts one of these for most variables."""


def of(container, described):
    # type: (Any, Dict[str, Any]) -> Compose
    project = Project(container, described)
    if project.is_version_1:
        return Compose1(container, described, project)
    return Compose(container, described, project)


class Compose(Definition):
    def __init__(self, container, described, project):
        # type: (Any, Dict[str, Any], Project) -> None
        super(Compose, self).__init__(container, described)
        self._project = project
        self.files = project.files
        self.environ = project.environ
        self._replaced_with = ""
        self._has_pull_option = None  # type: Optional[bool]

    def _service(self):
        # type: () -> Dict[str, Any]
        return dict(self._project.model()["services"][self._project.service])

    def reference(self):
        # type: () -> str
        service = self._service()
        if "build" in service:
            remedy = (
                "replace build by image: {0}, build the new version under its own tag, and give that as fleet_package"
            )
            raise unsafe(
                "Compose builds the image of the service " + self._project.service,
                remedy.format(image_of(self.described)),
            )
        if not is_valid(service["image"]):
            problem = "The service {0} has the image {1}".format(self._project.service, service["image"])
            raise unsafe(problem, self._where_to_name(image_of(self.described)))
        return str(service["image"])

    def image_variables(self):
        # type: () -> List[str]
        names = self._project.variables_of_images()
        return [name for name in sorted(names) if IMAGE in self._settings_that_follow(name)]

    def _where_to_name(self, reference):
        # type: (str) -> str
        """Return the remedy for an image that cannot be edited."""
        own_line = "give the service a line of its own, image: " + reference
        variables = self.image_variables()
        if not variables:
            return own_line
        return "{0}; or set {1} for this service alone, in .env and not in a start script".format(
            own_line, name_list(variables)
        )

    def _tag_variables(self):
        # type: () -> Set[str]
        """Return the variables that both name the image and reach the container, as when .env is also its env_file."""
        environment = self._service().get("environment") or {}
        names = self._project.variables_of_images()
        return {name for name in names if name in environment and str(environment[name]) in self.reference()}

    def follows_image(self):
        # type: () -> List[str]
        return [description.VARIABLE + name for name in sorted(self._tag_variables())]

    def edits(self, reference):
        # type: (str) -> Dict[str, str]
        old, own_name = self.reference(), self._project.service
        if old == reference:
            return {}
        ignored = self._tag_variables()
        wanted = _without_variables(self._project.model(), ignored)
        wanted["services"][own_name]["image"] = reference
        also_changed = set()  # type: Set[str]
        for path in self.files:
            for text in compose_files.candidates(procfs.read_text(path), old, reference):
                model = _without_variables(self._project.model_with_text(path, text), ignored)
                if model == wanted:
                    require_writable(path)
                    return {path: text}
                if model["services"].get(own_name, {}).get("image") == reference:
                    also_changed.update(
                        name for name, service in model["services"].items() if service != wanted["services"].get(name)
                    )
        problem = "No single edit of {0} gives the service {1} the image {2}".format(self.files[0], own_name, reference)
        if also_changed:
            problem += " without changing more, in " + name_list(sorted(also_changed))
        raise unsafe(problem, self._where_to_name(old))

    def set_image(self, reference):
        # type: (str) -> None
        with locked(self._project.directory):  # a run may change several services of one file
            super(Compose, self).set_image(reference)

    def forecast(self, running):
        # type: (Dict[str, Any]) -> Forecast
        docker_api.send(self.engine, "GET", "/_ping")
        self._require_detached()
        if not self._project.is_version_1:
            self._require_content_variables()
        recording = recorder.Recording(self.engine, running, hides_running=self._project.is_version_1)
        arguments = self._recorded_arguments()
        with recorder.listening(recording, DIRECTORY) as address:
            # A wrapper that chooses the engine itself would really stop the server.
            self._project.run(["ps", "--quiet", self._project.service], {"DOCKER_HOST": address})
            if not recording.was_used:
                raise unsafe(
                    "Root's Compose ignores DOCKER_HOST, so it cannot be tested",
                    "put Compose itself first in root's PATH",
                )
            result = self._project.run(arguments, {"DOCKER_HOST": address})
        if len(recording.requests) > 1:
            raise unsafe(
                "The service {0} has several containers".format(self._project.service),
                "give each server a service of its own",
            )
        if recording.requests and (recording.is_complete or not result.rc):
            described = probe_container.of_request(self.container, recording.requests[0], running["Image"])
            return Forecast(described, recording.side_effects)
        if recording.side_effects:
            return Forecast({}, recording.side_effects)
        cause = self._project.error_of(result) if result.rc else "it would create none"
        raise unsafe(
            "Compose could not create a new container: " + cause,
            "correct that until docker compose up -d works; " + SUPPLY,
        )

    def _recorded_arguments(self):
        # type: () -> List[str]
        """Return the arguments of the change itself, so that an option that this Compose lacks is found now."""
        return self._up("--no-start", "--force-recreate")

    def _require_content_variables(self):
        # type: () -> None
        """Require the variables that secrets and configs take their content from. Compose would miss them only after the stop."""
        model, known = self._project.model(), self._project.known_variables()
        for kind in ("configs", "secrets"):
            for use in self._service().get(kind) or ():
                variable = model[kind][use["source"]].get("environment")
                if variable and variable not in known:
                    problem = "The service {0} takes {1} from the variable {2}".format(
                        self._project.service, use["source"], variable
                    )
                    raise unsafe(problem, "give {0} in fleet_container_variables".format(variable))

    def _require_detached(self):
        # type: () -> None
        for pid in procfs.pids():
            words = procfs.command_line(pid)
            if "up" not in words or "compose" not in "".join(words[:2]):
                continue
            if {"-d", "--detach", "--wait", "--no-start", "--help"}.intersection(words):
                continue
            if procfs.try_inspect(pid, "cwd", os.readlink) == self._project.directory or self.files[0] in " ".join(
                words
            ):
                problem = "Compose is attached to the project (process {0}), and can end or restart it when the server stops".format(
                    pid
                )
                raise unsafe(problem, "start it with up -d; in a unit, with Type=oneshot and RemainAfterExit=yes")

    def variables_behind(self, names):
        # type: (List[str]) -> Dict[str, List[str]]
        beginnings = {variable: self._settings_that_follow(variable) for variable in self._project.used_variables()}
        for variable, value in (self._service().get("environment") or {}).items():
            if value in (None, "null"):  # the file only passes it on
                beginnings.setdefault(variable, []).append(description.VARIABLE + variable)
        behind = {}
        for name in names:
            behind[name] = [variable for variable in sorted(beginnings) if _is_among(name, beginnings[variable])]
        return behind

    def _settings_that_follow(self, variable):
        # type: (str) -> List[str]
        """Return how the names of the settings begin that change with a variable. Compose is asked, with another value."""
        model, own_name = self._project.model(), self._project.service
        for value in TEST_VALUES:
            other = self._project.model_with_variable(variable, value)
            if own_name in other["services"] and other != model:
                break
        else:
            return []
        beginnings = []  # type: List[str]
        service, other_service = model["services"][own_name], other["services"][own_name]
        for key in _differing_keys(service, other_service):
            beginnings += _settings_of_key(key, service.get(key), other_service.get(key))
        for key in ("networks", "volumes"):  # the project's own sections give them their names
            if model.get(key) != other.get(key):
                beginnings += SETTINGS_BY_KEY[key]
        return beginnings

    def _up(self, *options):
        # type: (*str) -> List[str]
        if self._has_pull_option is None:
            self._has_pull_option = "--pull" in self._project.run(["up", "--help"]).out
        if self._has_pull_option:
            options += ("--pull", "never")
        elif self._service().get("pull_policy") == "always":
            raise unsafe(
                "This Compose would pull the image during the change",
                "update it to 2.8 or later, or remove pull_policy",
            )
        return ["up", "--no-deps", "--no-build"] + list(options) + [self._project.service]

    def _is_outdated(self):
        # type: () -> bool
        return bool(self.container.inspect().get("Image") != self.image()["Id"])

    def stop_command(self, seconds):
        # type: (int) -> List[str]
        """Return the command that also replaces the container, if it can. Compose creates the new one before it stops the old one."""
        self._replaced_with = ""
        replace = self._project.command(self._up("--no-start", "--force-recreate", "--timeout", str(seconds)))
        if self.image() and self._is_outdated() and not self._relabels():
            self._replaced_with = self.reference()
            return replace
        return super(Compose, self).stop_command(seconds)

    def _relabels(self):
        # type: () -> bool
        """Return whether a mount has the option Z, with which a new container would take the data from the running one."""
        volumes = self._service().get("volumes") or ()
        return any((volume.get("bind") or {}).get("selinux") == "Z" for volume in volumes)

    def replace(self):
        # type: () -> None
        is_replaced, self._replaced_with = self._replaced_with == self.reference(), ""
        if is_replaced or not self._is_outdated():  # asking the engine is downtime
            return
        result = self._project.run(self._up("--no-start", "--force-recreate"))
        if result.rc:
            raise FleetError("Compose could not replace the container: " + self._project.error_of(result))

    def start_command(self):
        # type: () -> List[str]
        if set(SET_UP_AT_START).intersection(self._service()):
            return self._project.command(self._up("--detach"))
        return super(Compose, self).start_command()  # which is faster


class Compose1(Compose):
    """A service that docker-compose 1 still manages.

    That version cannot replace a container on current Docker, and would try to replace one that a later version has made.
    So the successor is a copy of the container, with the hash by which docker-compose finds it up to date.
    """

    def __init__(self, container, described, project):
        # type: (Any, Dict[str, Any], Project) -> None
        super(Compose1, self).__init__(container, described, project)
        self._copy = Plain(container, described, container.staged())

    def _recorded_arguments(self):
        # type: () -> List[str]
        # It connects the networks only when it starts a container.
        return ["up", "--no-deps", "--no-build", "--detach", self._project.service]

    def rehearse(self, reference):
        # type: (str) -> None
        self.edits(reference)
        self._copy.rehearse(reference)

    def _create_successor(self):
        # type: () -> None
        self._copy.new_labels = {}
        # A copy lacks the differences that the operator accepted. With its old hash, the next "up" still applies them.
        if not self.container.selection.get("expected"):
            printed = self._project.run(["config", "--hash", self._project.service]).out.split()
            if printed[:-1] == [self._project.service]:
                self._copy.new_labels = {LABEL + "config-hash": str(printed[-1])}
        self._copy.set_image(self.reference())
        self._replaced_with = self.reference()

    def set_image(self, reference):
        # type: (str) -> None
        super(Compose1, self).set_image(reference)
        self._create_successor()

    def stop_command(self, seconds):
        # type: (int) -> List[str]
        return self._copy.stop_command(seconds)

    def replace(self):
        # type: () -> None
        if self._replaced_with != self.reference():
            self._create_successor()
        self._replaced_with = ""
        self._copy.replace()

    def start_command(self):
        # type: () -> List[str]
        return self._copy.start_command()


def _without_variables(model, names):
    # type: (Dict[str, Any], Set[str]) -> Dict[str, Any]
    """Return a copy of a model in which no service has these variables."""
    model = copy.deepcopy(model)
    for service in model["services"].values():
        for name in names.intersection(service.get("environment") or ()):
            del service["environment"][name]
    return model


def _settings_of_key(key, value, other_value):
    # type: (str, Any, Any) -> List[str]
    """Return how the names of the settings begin in which two values of a service's key differ."""
    if key == "environment":
        return [description.VARIABLE + name for name in _differing_keys(value or {}, other_value or {})]
    if key in ("ports", "volumes") and isinstance(value, list):  # docker-compose 1 gives text
        changed = [entry for entry in value if entry not in (other_value or ())]
        return [SETTINGS_BY_KEY[key][0] + str(entry["target"]).rstrip("/") for entry in changed]
    return list(SETTINGS_BY_KEY.get(key, (description.FIELD,)))


def _differing_keys(mapping, other):
    # type: (Dict[str, Any], Dict[str, Any]) -> List[str]
    return [key for key in set(mapping).union(other) if mapping.get(key) != other.get(key)]


def _is_among(name, beginnings):
    # type: (str, List[str]) -> bool
    if name.startswith(description.VARIABLE):
        return name in beginnings
    return name.startswith(tuple(beginnings))
