# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the container of a full backup can be created again, whether or not one exists.

A plain container is created from the backup's description. Compose files and units may serve others too, so only their
image is edited. They are refused if they would give the server other mounts, variables or arguments than it had,
because it could then miss the restored data.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, name_list
from .._host import own_files, procfs
from .._host.store import make_dir
from .._runtime import description, published
from .._runtime.container import Container, namespace, pids_named
from .._runtime.engine import image_of, labels, name_of, pid_of
from .._runtime.launcher import MARK
from .._runtime.layout import Layout, is_below
from . import compose, logins, mounts, pinning, plain, start_variables, surroundings, unit
from .backup import DESCRIPTION, has_network
from .compose_project import LABEL
from .definitions import definition_of

ESSENTIAL = (
    description.NAME,
    description.USER,
    description.COMMAND,
    description.ENTRY_POINT,
    description.HOST_NAME,
    description.VARIABLE,
    description.MOUNT,
)
_NEEDS_REGISTRY = re.compile(r"(?im)^(?!\s*[#;]).*pull[= ]always|^ExecStartPre=(?!-).*(docker|podman) pull")


def refusal(problem, remedy):
    # type: (str, str) -> FleetError
    return FleetError(problem, remedy=remedy + ", and repeat the restore", reason="container-definition")


class _Absent(Container):
    """The container as if it were gone, so that its definition is found by a model."""

    def __init__(self, selection, model):
        # type: (dict[str, t.Any], dict[str, t.Any]) -> None
        super(_Absent, self).__init__(selection)
        self._model = model

    def inspect(self):
        # type: () -> dict[str, t.Any]
        return {}

    def saved(self):
        # type: () -> dict[str, t.Any]
        return self._model

    def staged(self):
        # type: () -> list[dict[str, t.Any]]
        """Add the image of the replaced container, whose repository a unit may name."""
        return super(_Absent, self).staged() + [{"reference": name} for name in self._model.get("references", ())]


def definition_like(container, model):
    # type: (Container, dict[str, t.Any]) -> t.Any
    """Return the definition that creates a container like a model. model: as in backup.py."""
    selection = container.selection
    make_dir(container.layout.root)
    start_variables.give(selection, dict(start_variables.read(selection), **model["variables"]))
    absent = _Absent(selection, model)
    absent.engine = container.engine
    container.engine.remember_secrets(model["container"])
    return definition_of(absent)


def require_replaceable(container, model, data):
    # type: (Container, dict[str, t.Any], list[str]) -> None
    """Raise FleetError if removing the present container could do harm, or another one would run on the data."""
    engine = container.engine
    own_names = (container.name, container.name + plain.SUCCESSOR)
    others = [other for other in engine.containers() if name_of(other) not in own_names and MARK not in labels(other)]
    for other in others:
        if _may_serve(other, container, model) and _mounts_any(engine, other, data):
            problem = "The container {0} also has a server on the data of {1}".format(name_of(other), container.name)
            raise refusal(problem, "stop and remove it")
    present = container.inspect()
    if not present:
        return
    remedy = "copy out any data that only it has, remove it, and disable whatever else creates it"
    layout = Layout(mounts.describe(engine, present), container.layout.root)
    for path in data:
        target = container.layout.server_path(path)
        if os.path.realpath(layout.host_path(target)) != path:
            raise refusal("The container {0} no longer has {1} at {2}".format(container.name, path, target), remedy)
    project = labels(present).get(LABEL + "project")
    has_other_unit = not project and unit.find(present) not in ("", container.selection["unit"])
    if has_other_unit or project not in (None, labels(model["container"]).get(LABEL + "project")):
        problem = "The container {0} has another unit or Compose project than at the backup".format(container.name)
        raise refusal(problem, remedy)
    dependents = surroundings.dependents(present, others)
    if dependents:
        problem = "These containers are tied to {0}, which is replaced: {1}".format(
            container.name, name_list(dependents)
        )
        raise refusal(problem, "remove them until it is restored")


def _may_serve(other, container, model):
    # type: (dict[str, t.Any], Container, dict[str, t.Any]) -> bool
    """Return whether another container has a server, or would start one unasked."""
    namespaces = [namespace(pid) for pid in pids_named(container.selection["program"])]
    if pid_of(other) and namespace(pid_of(other)) in namespaces:
        return True
    policy = other["HostConfig"].get("RestartPolicy") or {}
    restarts = policy.get("Name") == "always" or bool(other["State"].get("Restarting"))
    return restarts and all(other.get(key) == model["container"].get(key) for key in ("Path", "Args"))


def _mounts_any(engine, described, paths):
    # type: (t.Any, dict[str, t.Any], list[str]) -> bool
    layout = Layout([mount for mount in mounts.describe(engine, described) if mount["is_writable"]])
    return any(layout.mount_of(path) for path in paths)


def require_sources(model, restored):
    # type: (dict[str, t.Any], list[str]) -> None
    """Raise FleetError if the source of a bind mount is neither on the host nor among the restored paths."""
    for mount in model["container"]["Mounts"]:
        if mount["Type"] != "bind" or os.path.exists(mount["Source"]):
            continue
        source = os.path.realpath(mount["Source"])
        if not any(is_below(path, source) or is_below(source, path) for path in restored):
            problem = "The container mounts {0}, which is missing and not in the backup".format(mount["Source"])
            raise refusal(problem, "create it for the user {0}:{1}".format(*model["invocation"]["account"]))


def provide_volumes(engine, model):
    # type: (t.Any, dict[str, t.Any]) -> None
    """Create the missing volumes. With their labels, Compose takes them for its own."""
    for volume in model["volumes"]:
        name = volume["Name"]
        if not engine.inspect("volume", name):
            options = _volume_options(volume)
            engine.call(["volume", "create"] + options + [name])
        if volume["Driver"] != "local":
            continue
        present = engine.inspect("volume", name)
        if (present.get("Options") or {}) != (volume.get("Options") or {}):
            problem = "The volume {0} has other options than at the backup".format(name)
            raise refusal(problem, "copy out its data, remove it with its container")
        if os.path.realpath(present["Mountpoint"]) != os.path.realpath(volume["Mountpoint"]):
            problem = "The volume {0} is in {1}, and was in {2}".format(
                name, present["Mountpoint"], volume["Mountpoint"]
            )
            raise refusal(problem, "return the engine's storage to its former path")


def _volume_options(volume):
    # type: (dict[str, t.Any]) -> list[str]
    options = volume.get("Options") or {}
    if volume["Driver"] != "local" or options.get("type", "none") != "none":  # its options can have a password
        problem = "The volume {0} is missing".format(volume["Name"])
        raise refusal(problem, "create it as the backup's package/{0} describes it".format(DESCRIPTION))
    arguments = ["--label={0}={1}".format(*label) for label in sorted((volume.get("Labels") or {}).items())]
    # Podman shows further options that it has derived from these.
    return arguments + ["--opt={0}={1}".format(key, options[key]) for key in ("type", "o", "device") if key in options]


def require_definition(container, model, record, copies):
    # type: (Container, dict[str, t.Any], dict[str, t.Any], str) -> None
    """Raise FleetError unless the definition can create the backup's container.

    record: that of its image. copies: the directory with the backup's files under their real paths.
    """
    reference = pinning.offline_reference(container.engine, record)
    try:
        definition = definition_like(container, model)
        definition.edits(reference)
        differing = _differences(definition, model, copies)
    except FleetError as error:
        if not model["files"]:
            raise refusal(error.problem, "create what it lacks, as the backup's package/{0} has it".format(DESCRIPTION))
        raise refusal(error.problem, "{0}; or {1}".format(error.remedy or "correct that", _take_copies(model)))
    if differing:
        problem = "The definition of {0} differs from the backup's in {1}".format(container.name, name_list(differing))
        raise refusal(problem, _take_copies(model))
    _require_networks(definition, model)
    if definition.pulls and _NEEDS_REGISTRY.search("\n".join(procfs.read_text(path) for path in definition.files)):
        _require_registry(definition, reference)


def _take_copies(model):
    # type: (dict[str, t.Any]) -> str
    return "take the server's settings from the copy of {0} in the backup's files/".format(name_list(model["files"]))


def _differences(definition, model, copies):
    # type: (t.Any, dict[str, t.Any], str) -> list[str]
    """Name the essential settings that have changed since the backup. The image is none."""
    has_image = bool(definition.engine.inspect("image", model["image"]["Id"]))  # a dry run does not load it
    if isinstance(definition, plain.Plain):
        if has_image:
            definition.probe(model["container"], model["image"], model["image"])
        return []
    texts = {path: procfs.read_text(path) for path in definition.files + model["files"]}
    texts.update(definition.edits(model["reference"]))
    edited = [
        path
        for path, text in sorted(texts.items())
        if text != procfs.read_text(copies + os.path.realpath(path)) and not own_files.is_own(path)
    ]
    if not edited:
        return []
    if isinstance(definition, compose.Compose):
        return description.differing(model["service"], definition.essentials(), {}, {})
    if not has_image:
        return []
    successor = definition.forecast(dict(model["container"], State={"Running": False})).container
    if not successor:  # a script creates it
        return edited
    defaults = description.image_settings(model["image"])
    names = description.differing(
        description.settings(model["container"]), description.settings(successor), defaults, defaults
    )
    return [name for name in names if name.startswith(ESSENTIAL)]


def _require_networks(definition, model):
    # type: (t.Any, dict[str, t.Any]) -> None
    engine = definition.engine
    for name in definition.needed_networks(sorted(model["networks"])):
        if not has_network(engine, name):
            remedy = "run {0} network create {1}, with the options in the backup's package/{2}"
            raise refusal("The network {0} is missing".format(name), remedy.format(engine.name, name, DESCRIPTION))
    described = model["container"]
    if not isinstance(definition, plain.Plain) or engine.name != "docker" or not published.borrows_network(described):
        return
    if published.network_owner(engine, described) is described:
        problem = "The container used the network of another one, which no longer exists"
        remedy = "create it from {0}, and restore its data by hand, as docs/restore_by_hand.md says".format(
            image_of(described)
        )
        raise FleetError(problem, remedy=remedy, reason="container-definition")


def _require_registry(definition, reference):
    # type: (t.Any, str) -> None
    """Raise FleetError if the pull at the unit's start would fail. Without the image, this is only a dry run."""
    engine = definition.engine
    if not engine.inspect("image", definition.described["Image"]):
        return
    result = logins.pull(engine, reference)
    if result.rc:
        problem = "{0} pulls {1} at each start, which fails: {2}".format(
            definition.unit, reference, engine.error_of(result)
        )
        raise refusal(problem, "remove the pull from " + definition.files[0])
