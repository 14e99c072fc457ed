# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service of a Compose project, as the definition of a container.

Compose itself judges each edit of the files, and shows which container it would create. Nothing here interprets a
Compose file. An edit is made only if it changes one place in one file, and if Compose then sees the same project but
for this service's image and the variables that repeat its tag. The change recreates only this service, and neither
builds nor pulls.

It cannot see the variables of the operator's shell or start script, unless they are given (start_variables.py).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy
import json
import os

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, name_list
from .._host import procfs
from .._host.command import Result  # noqa: F401
from .._runtime import description, view
from .._runtime.container import Container  # noqa: F401
from .._runtime.engine import image_of
from . import compose_files, compose_variables, docker_api, probe_container, recorder
from .comparison import Forecast
from .compose_project import CONFIG_HASH, GIVE_VARIABLES, Project
from .definition import Definition, require_writable, unsafe
from .plain import Plain
from .reference import is_valid

SET_UP_AT_START = ("configs", "secrets", "post_start")
"""With one of these keys, Compose must start the service, and not the engine."""
ESSENTIAL_KEYS = ("command", "container_name", "entrypoint", "hostname", "user", "volumes_from")
NOT_ATTACHED = ("-d", "--detach", "--wait", "--no-start", "--help")
"""With one of these options, up does not stay attached to the containers."""


def of(container, described):
    # type: (Container, dict[str, t.Any]) -> Compose
    """Return the definition of a container that Compose has made."""
    project = Project(container, described)
    if project.is_version_1:
        return Compose1(container, described, project)
    return Compose(container, described, project)


class Compose(Definition):
    """A service that Compose 2 or later manages."""

    def __init__(self, container, described, project):
        # type: (Container, dict[str, t.Any], Project) -> None
        super(Compose, self).__init__(container, described)
        self._project = project
        self.files = project.files
        self.environ = project.environ
        self._replaced_with = ""
        """The image of a replacement that replace() need not make any more, or ""."""
        self._has_pull_option = None  # type: t.Optional[bool]

    def _service(self):
        # type: () -> dict[str, t.Any]
        """Return the service's keys, as Compose understands them."""
        return dict(self._project.model()["services"][self._project.service])

    def reference(self):
        # type: () -> str
        service = self._service()
        if "build" in service:
            problem = "Compose builds the image of the service " + self._project.service
            remedy = (
                "replace build by image: {0}, build the new version under its own tag, and give that as fleet_package"
            )
            raise unsafe(problem, remedy.format(image_of(self.described)))
        if not is_valid(service["image"]):
            problem = "The service {0} has the image {1}".format(self._project.service, service["image"])
            raise unsafe(problem, self._image_remedy(image_of(self.described)))
        return str(service["image"])

    def image_variables(self):
        # type: () -> list[str]
        return compose_variables.behind_image(self._project)

    def variables_behind(self, names):
        # type: (list[str]) -> dict[str, list[str]]
        return compose_variables.behind_settings(self._project, names)

    def _image_remedy(self, reference):
        # type: (str) -> str
        """Return the remedy for an image that cannot be edited."""
        own_line = "give the service a line of its own, image: " + reference
        variables = self.image_variables()
        if not variables:
            return own_line
        remedy = "{0}; or set {1} for this service alone, in .env and not in a start script"
        return remedy.format(own_line, name_list(variables))

    def _tag_variables(self):
        # type: () -> set[str]
        """Return the variables that both name the image and reach the container, as when .env is also its env_file."""
        environment = self._service().get("environment") or {}
        names = self._project.variables_of_images()
        return {name for name in names if name in environment and str(environment[name]) in self.reference()}

    def follows_image(self):
        # type: () -> list[str]
        return [description.VARIABLE + name for name in sorted(self._tag_variables())]

    def essentials(self):
        # type: () -> dict[str, str]
        service = self._service()
        named = {description.FIELD + key: service.get(key) for key in ESSENTIAL_KEYS}
        for name, value in (service.get("environment") or {}).items():
            named[description.VARIABLE + name] = value
        declared = self._project.model().get("volumes") or {}
        if self._project.is_version_1:  # its lists are text
            named["the mounts"] = service.get("volumes")
        else:
            for mount in service.get("volumes") or ():
                source = declared.get(mount.get("source"), {}).get("name") or mount.get("source")
                subpath = mount.get("volume", {}).get("subpath")
                named[description.MOUNT + mount["target"]] = [source, subpath, bool(mount.get("read_only"))]
        following = self.follows_image()
        return {name: json.dumps(value) for name, value in named.items() if name not in following}

    def needed_networks(self, connected):
        # type: (list[str]) -> list[str]
        if self._project.is_version_1:  # its container is copied
            return connected
        declared = self._project.model().get("networks") or {}
        used = [declared.get(key, {}) for key in self._service().get("networks") or ()]
        return [network["name"] for network in used if network.get("external")]

    def edits(self, reference):
        # type: (str) -> dict[str, str]
        """Return the first candidate edit with which only the service's image changes, or raise FleetError."""
        old_reference = self.reference()
        if old_reference == reference:
            return {}
        service_name = self._project.service
        tag_variables = self._tag_variables()
        wanted = _without_variables(self._project.model(), tag_variables)
        wanted["services"][service_name]["image"] = reference

        also_changed = set()  # type: set[str]
        for path in self.files:
            for text in compose_files.candidates(procfs.read_text(path), old_reference, reference):
                model = _without_variables(self._project.model_with_text(path, text), tag_variables)
                if model == wanted:
                    require_writable(path)
                    return {path: text}
                if model["services"].get(service_name, {}).get("image") == reference:
                    also_changed.update(_differing_services(model, wanted))

        problem = "No single edit of {0} gives the service {1} the image {2}"
        problem = problem.format(self.files[0], service_name, reference)
        if also_changed:
            problem += " without changing more, in " + name_list(sorted(also_changed))
        raise unsafe(problem, self._image_remedy(old_reference))

    def set_image(self, reference):
        # type: (str) -> None
        with view.locked(self._project.directory):  # a run may change several services of one file
            super(Compose, self).set_image(reference)

    def forecast(self, running):
        # type: (dict[str, t.Any]) -> Forecast
        """Record what up would do, and describe the container that it requests.

        Raises FleetError if it requests several, or if it neither completes a request nor would change anything else.
        """
        docker_api.send(self.engine, "GET", "/_ping")  # raises if the API cannot be reached
        self._require_detached()
        if not self._project.is_version_1:
            self._require_content_variables()
        recording = recorder.Recording(self.engine, running, hides_running=self._project.is_version_1)
        result = self._record_up(recording)

        if len(recording.requests) > 1:
            problem = "The service {0} has several containers".format(self._project.service)
            raise unsafe(problem, "give each server a service of its own")
        has_finished = recording.is_complete or not result.rc  # once it is complete, the recording fails the client
        if recording.requests and has_finished:
            described = probe_container.of_request(self.container, recording.requests[0], running["Image"])
            return Forecast(described, recording.side_effects)
        if recording.side_effects:
            return Forecast({}, recording.side_effects)
        cause = self._project.error_of(result) if result.rc else "it would create none"
        remedy = "correct that until docker compose up -d works; " + GIVE_VARIABLES
        raise unsafe("Compose could not create a new container: " + cause, remedy)

    def _record_up(self, recording):
        # type: (recorder.Recording) -> Result
        """Run up against a recording in place of the engine, and return its result."""
        arguments = self._recorded_arguments()
        with recorder.listening(recording, view.DIRECTORY) as address:
            # A wrapper that chooses the engine itself would really stop the server, so a harmless command goes first.
            self._project.run(["ps", "--quiet", self._project.service], {"DOCKER_HOST": address})
            if not recording.was_used:
                problem = "Root's Compose ignores DOCKER_HOST, so it cannot be tested"
                raise unsafe(problem, "put Compose itself first in root's PATH")
            return self._project.run(arguments, {"DOCKER_HOST": address})

    def _recorded_arguments(self):
        # type: () -> list[str]
        """Return the arguments of the change itself, so that an option that this Compose lacks is found now."""
        return self._up_arguments("--no-start", "--force-recreate")

    def _require_content_variables(self):
        # type: () -> None
        """Raise FleetError if a secret or a config takes its content from a variable that is not set."""
        # Compose would miss it only after the stop.
        model = self._project.model()
        known = self._project.known_variables()
        for kind in ("configs", "secrets"):
            for use in self._service().get(kind) or ():
                variable = model[kind][use["source"]].get("environment")
                if variable and variable not in known:
                    problem = "The service {0} takes {1} from the variable {2}"
                    problem = problem.format(self._project.service, use["source"], variable)
                    raise unsafe(problem, "give {0} in fleet_container_variables".format(variable))

    def _require_detached(self):
        # type: () -> None
        """Raise FleetError if an attached up runs in the project's directory, or names its first file."""
        for pid in procfs.pids():
            words = procfs.command_line(pid)
            if not _is_attached_up(words):
                continue
            directory = procfs.try_inspect(pid, "cwd", os.readlink)
            if directory == self._project.directory or self.files[0] in " ".join(words):
                problem = (
                    "Compose is attached to the project (process {0}), and can end or restart it when the server stops"
                )
                remedy = "start it with up -d; in a unit, with Type=oneshot and RemainAfterExit=yes"
                raise unsafe(problem.format(pid), remedy)

    def _up_arguments(self, *options):
        # type: (*str) -> list[str]
        """Return the arguments of an up for this service alone. Raises FleetError if it would pull the image."""
        if self._has_pull_option is None:
            self._has_pull_option = "--pull" in self._project.run(["up", "--help"]).out
        if self._has_pull_option:
            options += ("--pull", "never")
        elif self._service().get("pull_policy") == "always":
            problem = "This Compose would pull the image during the change"
            raise unsafe(problem, "update it to 2.8 or later, or remove pull_policy")
        return ["up", "--no-deps", "--no-build"] + list(options) + [self._project.service]

    def _is_outdated(self):
        # type: () -> bool
        """Return whether the container is gone, has another image than the defined one, or is to get other settings."""
        described = self.container.inspect()
        if described and described["Id"] == self.container.selection.get("outdated_id"):
            return True
        return bool(described.get("Image") != self.image()["Id"])

    def keeps_container(self):
        # type: () -> bool
        return True

    def stop_command(self, seconds):
        # type: (int) -> list[str]
        """Return the command that stops the server, and that also replaces an outdated container if it can."""
        self._replaced_with = ""
        # Compose creates the new container before it stops the old one.
        arguments = self._up_arguments("--no-start", "--force-recreate", "--timeout", str(seconds))
        stop_and_replace = self._project.command(arguments)
        if self.image() and self._is_outdated() and not self._relabels():
            self._replaced_with = self.reference()
            return stop_and_replace
        return super(Compose, self).stop_command(seconds)

    def _relabels(self):
        # type: () -> bool
        """Return whether a mount has the option Z, with which a new container takes the data from the running one."""
        for volume in self._service().get("volumes") or ():
            bind_options = volume.get("bind") or {}
            if bind_options.get("selinux") == "Z":
                return True
        return False

    def replace(self):
        # type: () -> None
        was_replaced_by_stop = self._replaced_with == self.reference()
        self._replaced_with = ""
        if was_replaced_by_stop:  # querying the engine would be downtime
            return
        if not self._is_outdated():
            return
        result = self._project.run(self._up_arguments("--no-start", "--force-recreate"))
        if result.rc:
            raise FleetError("Compose could not replace the container: " + self._project.error_of(result))

    def start_command(self):
        # type: () -> list[str]
        if set(SET_UP_AT_START).intersection(self._service()):
            return self._project.command(self._up_arguments("--detach"))
        return super(Compose, self).start_command()  # the engine is faster than Compose


class Compose1(Compose):
    """A service that docker-compose 1 still manages.

    That version cannot replace a container on current Docker, and would try to replace one that a later version has
    made. So the successor is a copy of the container, with the hash by which docker-compose finds it up to date.
    """

    def __init__(self, container, described, project):
        # type: (Container, dict[str, t.Any], Project) -> None
        super(Compose1, self).__init__(container, described, project)
        self._copy = Plain(container, described, container.staged())

    def _recorded_arguments(self):
        # type: () -> list[str]
        # It connects the networks only when it starts a container.
        return ["up", "--no-deps", "--no-build", "--detach", self._project.service]

    def rehearse(self, reference):
        # type: (str) -> None
        self.edits(reference)
        self._copy.rehearse(reference)

    def _create_successor(self):
        # type: () -> None
        """Create the copy with the defined image, beside the container."""
        self._copy.new_labels = {}
        # A copy lacks the differences that the operator accepted. With its old hash, the next "up" still applies them.
        if not self.container.selection.get("expected"):
            words = self._project.run(["config", "--hash", self._project.service]).out.split()  # SERVICE HASH
            if len(words) == 2 and words[0] == self._project.service:
                self._copy.new_labels = {CONFIG_HASH: str(words[1])}
        self._copy.set_image(self.reference())
        self._replaced_with = self.reference()

    def set_image(self, reference):
        # type: (str) -> None
        super(Compose1, self).set_image(reference)
        self._create_successor()

    def stop_command(self, seconds):
        # type: (int) -> list[str]
        return self._copy.stop_command(seconds)

    def replace(self):
        # type: () -> None
        if self._replaced_with != self.reference():
            self._create_successor()
        self._replaced_with = ""
        self._copy.replace()

    def start_command(self):
        # type: () -> list[str]
        return self._copy.start_command()


def _is_attached_up(words):
    # type: (list[str]) -> bool
    """Return whether a command line is an up of docker compose or docker-compose that stays attached."""
    is_compose_up = "up" in words and "compose" in "".join(words[:2])
    return is_compose_up and set(words).isdisjoint(NOT_ATTACHED)


def _without_variables(model, names):
    # type: (dict[str, t.Any], set[str]) -> dict[str, t.Any]
    """Return a copy of a model in which no service has these variables."""
    model = copy.deepcopy(model)
    for service in model["services"].values():
        for name in names.intersection(service.get("environment") or ()):
            del service["environment"][name]
    return model


def _differing_services(model, wanted):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> list[str]
    """Return the names of a model's services that are not as in another model."""
    return [name for name, service in model["services"].items() if service != wanted["services"].get(name)]
