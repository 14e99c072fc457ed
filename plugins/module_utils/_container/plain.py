# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A container that is its own definition, as docker run, podman run and Ansible's modules make it.

Its successor is created and compared while it runs, and takes its name after the stop. No command here removes a volume.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

from .._errors import name_list
from .._host.job import wait_until
from .._runtime.engine import image_of, labels, variables
from . import docker_create, podman_create
from .definition import Definition, unsafe

try:
    from typing import Any, Dict, List, Sequence  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SUCCESSOR = "-dbfleet-next"
REMEDY = "define the container in a Compose or Quadlet file, start it from there, and run again"
GENERATED = ("Image", "CreateCommand", "Annotations", "MacAddress", "ArgsEscaped", "Binds", "Mounts", "ConsoleSize", "ContainerIDFile")
"""These differ by nature, or are compared in another form."""


def own_config(container, image, kept=()):
    # type: (Dict[str, Any], Dict[str, Any], Sequence[str]) -> Dict[str, Any]
    """Return a container's Config without what its image and the engine have added. kept: names that are known to be its own."""
    config, defaults = container["Config"], image["Config"]
    own = {key: value for key, value in config.items() if _text(value) != _text(defaults.get(key)) or key in kept}
    if "Entrypoint" in own:  # which discards the image's command
        own.update(Cmd=config.get("Cmd"), Entrypoint=own["Entrypoint"] or [""])
    if container["Id"].startswith(own.get("Hostname") or "-"):
        del own["Hostname"]
    own["Env"] = ["=".join(one) for one in sorted(variables(container).items()) if one not in variables(image).items() or one[0] in kept]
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


def _settings(container, config):
    # type: (Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
    found = {key: value for key, value in dict(container["HostConfig"], **config).items() if key not in GENERATED + ("Env", "Labels")}
    found.update(("the variable " + key, [text]) for key, text in variables({"Config": config}).items() if key not in ("HOME", "HOSTNAME"))
    found.update(("the label " + key, [value]) for key, value in labels({"Config": config}).items())
    found.update(("the mount at " + one["Destination"], [one["Source"], one["RW"]]) for one in container["Mounts"])
    networks = container["NetworkSettings"].get("Networks") or {}
    found.update(("the network " + name, [one.get("IPAMConfig") or None]) for name, one in networks.items() if name != "podman")
    text = json.dumps(dict(found, Pod=container.get("Pod"))).replace(container["Id"], "").replace(SUCCESSOR, "")
    return {key: sorted(value, key=str) if isinstance(value, list) else value for key, value in json.loads(text).items() if value}


def differences(old, old_image, new, new_image, kept=()):
    # type: (Dict[str, Any], Dict[str, Any], Dict[str, Any], Dict[str, Any], Sequence[str]) -> List[str]
    """Name the settings that a successor has lost, changed or gained. Its image may declare further volumes."""
    before = _settings(old, own_config(old, old_image, kept))
    after = _settings(new, own_config(new, new_image, list(kept) + own_names(old, old_image)))
    declared = {"the mount at " + path for path in new_image["Config"].get("Volumes") or ()}.difference(before)
    return [key for key in sorted(set(before).union(after) - declared) if before.get(key) != after.get(key)]


class Plain(Definition):
    """staged: the records of the staged images."""

    def __init__(self, container, described, staged):
        # type: (Any, Dict[str, Any], List[Dict[str, Any]]) -> None
        super(Plain, self).__init__(container, described)
        self._next = container.name + SUCCESSOR
        self._kept = [name for one in staged for name in one.get("own", ())]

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

    def rehearse(self, reference):
        # type: (str) -> None
        if not self._successor():
            self.set_image(reference)
            self._discard()

    def set_image(self, reference):
        # type: (str) -> None
        self._discard()
        (old, old_image), image = self.container.described(), self.engine.inspect("image", reference)
        if image["Id"] == self.container.inspect().get("Image"):
            return
        self._create(old, old_image, self._next, reference)
        found = differences(old, old_image, self._successor(), image, self._kept)
        if found:
            self._discard()
            raise unsafe("A new container would differ from {0} in: {1}".format(self.container.name, name_list(found)), REMEDY)

    def _create(self, model, image, name, reference):
        # type: (Dict[str, Any], Dict[str, Any], str, str) -> None
        create = docker_create.create if self.engine.name == "docker" else podman_create.create
        create(self.engine, model, own_config(model, image, self._kept), name, reference)

    def _discard(self):
        # type: () -> None
        if self._successor():
            self.engine.call(["rm", self._next])

    def replace(self):
        # type: () -> None
        """With --rm, the engine removes the old container by itself. Podman keeps the command, for units and roles to read."""
        name, successor = self.container.name, self._successor()
        if successor and self.engine.attempt(["rm", name]).rc and not wait_until(lambda: not self.container.inspect(), 10):
            self.engine.call(["rm", name])
        if successor and self.engine.name == "docker":
            self.engine.call(["rename", self._next, name])
        elif successor:
            self._create(successor, self.engine.inspect("image", successor["Image"]), name, image_of(successor))
            self.engine.call(["rm", self._next])
        elif not self.container.inspect():
            old, image = self.container.described()
            self._create(old, image, name, image_of(old))
