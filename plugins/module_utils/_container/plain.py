# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A container that is its own definition, as docker run, podman run and Ansible's modules make it.

Its successor is a copy with another image. The copy gets the container's own settings, but none that came from the old
image. It is created under a temporary name while the server runs, and removed again if it differs in more than the
image and the engine's defaults. After the stop, it takes the container's name. No command here removes a volume.

A setting that equals the image's default cannot be told from it, unless staging has recorded it as the container's own.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, name_list
from .._host.job import wait_until
from .._runtime import description
from .._runtime.container import Container  # noqa: F401
from .._runtime.engine import has_run_command, image_of, labels, variables
from . import docker_create, podman_create, probe_container
from .comparison import Forecast
from .definition import Definition, unsafe

SUCCESSOR = "-dbfleet-next"
"""Added to a container's name for its successor."""
REMEDY = "define the container in a Compose or Quadlet file, start it from there, and run again"
REMOVAL_SECONDS = 10


def own_config(container, image, kept=()):
    # type: (dict[str, t.Any], dict[str, t.Any], t.Sequence[str]) -> dict[str, t.Any]
    """Return a container's Config without what its image and the engine have added.

    kept: the names of fields and variables that are known to be its own.
    """
    config = container["Config"]
    defaults = image["Config"]
    own = {}
    for key, value in config.items():
        if _comparable(value) != _comparable(defaults.get(key)) or key in kept:
            own[key] = value
    if "Entrypoint" in own:  # an entry point of its own discards the image's command
        own["Cmd"] = config.get("Cmd")
        own["Entrypoint"] = own["Entrypoint"] or [""]
    if own.get("Hostname") and container["Id"].startswith(own["Hostname"]):  # the engine has chosen it
        del own["Hostname"]

    default_variables = variables(image)
    own["Env"] = []
    for name, value in sorted(variables(container).items()):
        if default_variables.get(name) != value or name in kept:
            own["Env"].append(name + "=" + value)
    own["Labels"] = {key: value for key, value in labels(container).items() if labels(image).get(key) != value}
    for key in ("ExposedPorts", "Volumes"):
        inherited = defaults.get(key) or ()
        own[key] = {name: {} for name in config.get(key) or () if name not in inherited}
    return own


def _comparable(value):
    # type: (t.Any) -> t.Any
    """Return one spelling of a field's value, which is None for all that are empty."""
    if isinstance(value, list):  # Podman 4 shows an entry point as one string
        value = " ".join(str(word) for word in value)
    return value or None


def own_names(container, image):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> list[str]
    """Return the names of a container's own fields and variables, for the record of its image.

    The next image may have the same values as defaults, and a rollback must not drop them.
    """
    own = own_config(container, image)
    return sorted(list(own) + list(variables({"Config": own})))


def recorded_own_names(staged):
    # type: (list[dict[str, t.Any]]) -> list[str]
    """Return the results of own_names() from the records of the staged images."""
    names = []  # type: list[str]
    for record in staged:
        names += record.get("own", ())
    return names


def differences(old, old_image, new, new_image):
    # type: (dict[str, t.Any], dict[str, t.Any], dict[str, t.Any], dict[str, t.Any]) -> list[str]
    """Name the settings that a successor has lost, changed or gained, except by its image or the engine's defaults."""
    names = description.differing(
        description.settings(old),
        description.settings(new),
        description.image_settings(old_image),
        description.image_settings(new_image),
    )
    return [name for name in names if not description.is_harmless(name)]


class Plain(Definition):
    """Its image is that of the successor while one exists. staged: the records of the staged images."""

    def __init__(self, container, described, staged):
        # type: (Container, dict[str, t.Any], list[dict[str, t.Any]]) -> None
        super(Plain, self).__init__(container, described)
        self._successor_name = container.name + SUCCESSOR
        self._kept = recorded_own_names(staged)
        self.new_labels = {}  # type: dict[str, str]
        """Labels that a successor on Docker gets in place of the container's."""

    def _successor(self):
        # type: () -> dict[str, t.Any]
        """Return the successor's description, or {} if there is none."""
        return dict(self.engine.inspect("container", self._successor_name))

    def keeps_container(self):
        # type: () -> bool
        return not self.described["HostConfig"].get("AutoRemove")

    def _next_to_start(self):
        # type: () -> dict[str, t.Any]
        return self._successor() or self.container.described().container

    def reference(self):
        # type: () -> str
        return image_of(self._next_to_start())

    def image(self):
        # type: () -> dict[str, t.Any]
        return dict(self.engine.inspect("image", self._next_to_start()["Image"]))

    def edits(self, reference):
        # type: (str) -> dict[str, str]
        """Return no edits, because there are no files. Raises FleetError if Podman cannot repeat the container."""
        if self.engine.name == "podman" and not has_run_command(self.described):
            raise unsafe("Podman has no run command on record for the container, as after its API or kube play", REMEDY)
        return {}

    def forecast(self, running):
        # type: (dict[str, t.Any]) -> Forecast
        """Describe a copy of the container. A difference is no edit that the operator could apply, so it raises."""
        self.edits(image_of(running))
        image = self.container.described().image
        copy = self.probe(running, image, image)
        self._require_alike(running, image, copy, image)
        return Forecast(copy, [])

    def rehearse(self, reference):
        # type: (str) -> None
        self.edits(reference)
        old, old_image = self.container.described()
        new_image = self.engine.inspect("image", reference)
        copy = self.probe(old, old_image, new_image)
        self._require_alike(old, old_image, copy, new_image)

    def probe(self, model, model_image, image):
        # type: (dict[str, t.Any], dict[str, t.Any], dict[str, t.Any]) -> dict[str, t.Any]
        """Describe the copy of a container with an image, through a probe container."""
        config = own_config(model, model_image, self._kept)
        name = self.container.name
        if self.engine.name == "docker":
            request = docker_create.request_like(model, config, name, image["Id"])
            return probe_container.of_request(self.container, request, image["Id"])
        command = podman_create.command_like(self.engine, model, config, name, image["Id"])
        described = probe_container.of_command(self.container, command, image["Id"], environ={}, directory="/")
        for network, aliases in podman_create.later_networks(model, described).items():
            networks = described["NetworkSettings"].setdefault("Networks", {})
            networks[network] = {"Aliases": aliases}
        return described

    def _require_alike(self, old, old_image, new, new_image):
        # type: (dict[str, t.Any], dict[str, t.Any], dict[str, t.Any], dict[str, t.Any]) -> None
        names = differences(old, old_image, new, new_image)
        if names:
            problem = "A new container would differ from {0} in: {1}".format(self.container.name, name_list(names))
            raise unsafe(problem, REMEDY)

    def set_image(self, reference):
        # type: (str) -> None
        """Create a successor with an image, in place of any earlier one. The container's own image needs none."""
        self._remove_successor()
        old, old_image = self.container.described()
        new_image = self.engine.inspect("image", reference)
        if new_image["Id"] == self.container.inspect().get("Image"):
            return
        try:
            self._create(old, old_image, self._successor_name, reference)
            under_final_name = probe_container.renamed(self._successor(), self.container.name)
            self._require_alike(old, old_image, under_final_name, new_image)
        except FleetError:
            self._remove_successor()
            raise

    def require_compared(self):
        # type: () -> None
        """Do nothing: the successor was compared when it was created."""

    def _create(self, model, model_image, name, reference):
        # type: (dict[str, t.Any], dict[str, t.Any], str, str) -> None
        """Create a copy of a container, with a name and an image."""
        config = own_config(model, model_image, self._kept)
        if self.engine.name == "podman":
            command = podman_create.command_like(self.engine, model, config, name, reference)
            podman_create.create(self.engine, command)
            podman_create.connect_later_networks(self.engine, model, name)
            return
        config["Labels"].update(self.new_labels)
        request = docker_create.request_like(model, config, name, reference)
        if name == self._successor_name:  # the old container still uses the data
            request = docker_create.defer_relabelling(request)
        docker_create.create(self.engine, request)

    def _remove_successor(self):
        # type: () -> None
        if self._successor():
            self.engine.call(["rm", self._successor_name])

    def replace(self):
        # type: () -> None
        """Put the successor in the stopped container's place. Without one, recreate a container that is gone."""
        name = self.container.name
        successor = self._successor()
        if not successor:
            if not self.container.inspect():  # it had --rm
                old, old_image = self.container.described()
                self._create(old, old_image, name, image_of(old))
            return

        self._remove_stopped_container()
        if self.engine.name == "docker" and not docker_create.has_deferred_relabelling(successor):
            self.engine.call(["rename", self._successor_name, name])
            return
        # A renamed container would lack the deferred option Z. And Podman would keep the temporary name in its
        # recorded command, which units and roles read.
        image = self.engine.inspect("image", successor["Image"])
        self._create(successor, image, name, image_of(successor))
        self.engine.call(["rm", self._successor_name])

    def _remove_stopped_container(self):
        # type: () -> None
        if not self.engine.attempt(["rm", self.container.name]).rc:
            return
        # With --rm, the engine may be removing it already.
        is_gone = wait_until(lambda: not self.container.inspect(), REMOVAL_SECONDS)
        if not is_gone:
            self.engine.call(["rm", self.container.name])
