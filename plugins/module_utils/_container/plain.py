# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A container that is its own definition, as docker run, podman run and Ansible's modules make it.

Its successor is created and compared while it runs, and takes its name after the stop. No command here removes a volume.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .._errors import FleetError, name_list
from .._host.job import wait_until
from .._runtime import description
from .._runtime.engine import image_of, labels, variables
from . import docker_create, podman_create, probe_container
from .comparison import Forecast
from .definition import Definition, unsafe

try:
    from typing import Any, Dict, List, Sequence  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SUCCESSOR = "-dbfleet-next"
REMEDY = "define the container in a Compose or Quadlet file, start it from there, and run again"


def own_config(container, image, kept=()):
    # type: (Dict[str, Any], Dict[str, Any], Sequence[str]) -> Dict[str, Any]
    """Return a container's Config without what its image and the engine have added. kept: names that are known to be its own."""
    config, defaults = container["Config"], image["Config"]
    own = {key: value for key, value in config.items() if _text(value) != _text(defaults.get(key)) or key in kept}
    if "Entrypoint" in own:  # which discards the image's command
        own.update(Cmd=config.get("Cmd"), Entrypoint=own["Entrypoint"] or [""])
    if container["Id"].startswith(own.get("Hostname") or "-"):
        del own["Hostname"]
    own["Env"] = [
        "=".join(one)
        for one in sorted(variables(container).items())
        if one not in variables(image).items() or one[0] in kept
    ]
    own["Labels"] = {key: value for key, value in labels(container).items() if labels(image).get(key) != value}
    for key in ("ExposedPorts", "Volumes"):
        own[key] = {name: {} for name in config.get(key) or () if name not in (defaults.get(key) or ())}
    return own


def own_names(container, image):
    # type: (Dict[str, Any], Dict[str, Any]) -> List[str]
    """The next image may have the same values as defaults, and a rollback must not drop them."""
    own = own_config(container, image)
    return sorted(list(own) + list(variables({"Config": own})))


def _text(value):
    # type: (Any) -> Any
    """Podman 4 shows an entry point as one string."""
    return " ".join(map(str, value)) or None if isinstance(value, list) else value or None


def differences(old, old_image, new, new_image):
    # type: (Dict[str, Any], Dict[str, Any], Dict[str, Any], Dict[str, Any]) -> List[str]
    """Name the settings that a successor has lost, changed or gained, other than by its image or the engine's defaults."""
    names = description.differing(
        description.settings(old),
        description.settings(new),
        description.image_settings(old_image),
        description.image_settings(new_image),
    )
    return [name for name in names if not description.is_harmless(name)]


class Plain(Definition):
    """staged: the records of the staged images."""

    def __init__(self, container, described, staged):
        # type: (Any, Dict[str, Any], List[Dict[str, Any]]) -> None
        super(Plain, self).__init__(container, described)
        self._next = container.name + SUCCESSOR
        self._kept = [name for one in staged for name in one.get("own", ())]
        self.new_labels = {}  # type: Dict[str, str]
        """Labels that a successor on Docker gets in place of the container's."""

    def _successor(self):
        # type: () -> Dict[str, Any]
        return dict(self.engine.inspect("container", self._next))

    def reference(self):
        # type: () -> str
        return image_of(self._successor() or self.container.described()[0])

    def image(self):
        # type: () -> Dict[str, Any]
        return dict(self.engine.inspect("image", (self._successor() or self.container.described()[0])["Image"]))

    def edits(self, reference):
        # type: (str) -> Dict[str, str]
        if self.engine.name == "podman" and not podman_create.is_repeatable(self.described):
            raise unsafe("Podman has no run command on record for the container, as after its API or kube play", REMEDY)
        return {}

    def forecast(self, running):
        # type: (Dict[str, Any]) -> Forecast
        """A difference is no edit that the operator could apply, so it is an error here."""
        self.edits(image_of(running))
        image = self.container.described()[1]
        copy = self._probe(running, image, image)
        self._require_alike(running, image, copy, image)
        return Forecast(copy, [])

    def rehearse(self, reference):
        # type: (str) -> None
        self.edits(reference)
        (old, old_image), image = self.container.described(), self.engine.inspect("image", reference)
        self._require_alike(old, old_image, self._probe(old, old_image, image), image)

    def _probe(self, model, model_image, image):
        # type: (Dict[str, Any], Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
        """Describe the copy of a container with an image."""
        config, name = own_config(model, model_image, self._kept), self.container.name
        if self.engine.name == "docker":
            request = docker_create.request_like(model, config, name, image["Id"])
            return probe_container.of_request(self.container, request, image["Id"])
        command = podman_create.command_like(self.engine, model, config, name, image["Id"])
        described = probe_container.of_command(self.container, command, image["Id"], {}, "/")
        for network, aliases in podman_create.later_networks(model, described).items():
            described["NetworkSettings"].setdefault("Networks", {})[network] = {"Aliases": aliases}
        return described

    def _require_alike(self, old, old_image, new, new_image):
        # type: (Dict[str, Any], Dict[str, Any], Dict[str, Any], Dict[str, Any]) -> None
        names = differences(old, old_image, new, new_image)
        if names:
            raise unsafe(
                "A new container would differ from {0} in: {1}".format(self.container.name, name_list(names)), REMEDY
            )

    def set_image(self, reference):
        # type: (str) -> None
        self._discard()
        (old, old_image), image = self.container.described(), self.engine.inspect("image", reference)
        if image["Id"] == self.container.inspect().get("Image"):
            return
        try:
            self._create(old, old_image, self._next, reference)
            self._require_alike(old, old_image, probe_container.renamed(self._successor(), self.container.name), image)
        except FleetError:
            self._discard()
            raise

    def require_compared(self):
        # type: () -> None
        """The successor was compared when it was created."""

    def _create(self, model, image, name, reference):
        # type: (Dict[str, Any], Dict[str, Any], str, str) -> None
        config = own_config(model, image, self._kept)
        if self.engine.name == "podman":
            podman_create.create(self.engine, podman_create.command_like(self.engine, model, config, name, reference))
            podman_create.connect_later_networks(self.engine, model, name)
            return
        config["Labels"].update(self.new_labels)
        request = docker_create.request_like(model, config, name, reference)
        if name == self._next:  # the old container still uses the data
            request = docker_create.defer_relabelling(request)
        docker_create.create(self.engine, request)

    def _discard(self):
        # type: () -> None
        if self._successor():
            self.engine.call(["rm", self._next])

    def replace(self):
        # type: () -> None
        name, successor = self.container.name, self._successor()
        if not successor:
            if not self.container.inspect():  # it had --rm
                old, image = self.container.described()
                self._create(old, image, name, image_of(old))
            return
        # With --rm, the engine may be removing the old container already.
        if self.engine.attempt(["rm", name]).rc and not wait_until(lambda: not self.container.inspect(), 10):
            self.engine.call(["rm", name])
        if self.engine.name == "docker" and not docker_create.has_deferred_relabelling(successor):
            self.engine.call(["rename", self._next, name])
            return
        # Podman would keep the temporary name in its recorded command, which units and roles read.
        self._create(successor, self.engine.inspect("image", successor["Image"]), name, image_of(successor))
        self.engine.call(["rm", self._next])
