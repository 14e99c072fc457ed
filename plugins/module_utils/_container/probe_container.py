# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets the engine say what container a request would give, with all the defaults that it adds.

The engine creates a probe container, which never starts and is removed at once. It gets none of the requested volumes
and directories, because creating a container can create, fill or relabel them. It gets none of the requested labels, by
which Compose, proxies and updaters would adopt it; only those of a --label-file are not held back. Mounts and labels
are added to its description afterwards, as are its name and, for a request to the API, its networks.

So these parts of the description repeat the request, and do not show whether the engine would accept them.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy
import csv
import json
import os

from .. import _annotations as t  # noqa: F401
from .._host.store import native
from .._runtime import description, view
from .._runtime.container import Container  # noqa: F401
from .._runtime.engine import name_of, networks_of, pid_of
from .._runtime.launcher import MARK
from . import docker_api, run_options
from .docker_create import Request  # noqa: F401
from .run_options import Option

ENDING = "-dbfleet-probe"
WITH_DATA = ("bind", "volume")
"""The types of mount that a probe container does not get."""
BUILT_IN_NETWORKS = ("bridge", "host", "none")
OMITTED_OPTIONS = run_options.OF_ONE_CALL + ("conmon-pidfile", "pidfile")
GUARD = "/.dbfleet"
"""A mount whose source ends with the boot, so that a probe container that a crash has left cannot start.

Podman starts containers with a restart policy at boot, even if they never ran.
"""


def of_request(container, request, image_id):
    # type: (Container, Request, str) -> dict[str, t.Any]
    """Describe the container that a request to the API would give with an image."""
    host_config = dict(request.body.get("HostConfig") or {})
    requested_mounts = host_config.get("Mounts") or []
    mounts = [_mount_of_bind(bind, "/") for bind in host_config.get("Binds") or ()]
    mounts += [_mount_of_request(mount) for mount in requested_mounts if mount["Type"] in WITH_DATA]
    host_config["Binds"] = _guard_binds(container)
    host_config["Mounts"] = [mount for mount in requested_mounts if mount["Type"] not in WITH_DATA]

    mode = description.first_network(host_config)
    has_own_network = mode not in BUILT_IN_NETWORKS and ":" not in mode
    if has_own_network:
        # On such a network, links belong to the connection.
        host_config.update(NetworkMode="bridge", Links=None)
    body = dict(request.body, Image=image_id, HostConfig=host_config, NetworkingConfig={}, Labels={MARK: ""})

    def create(name):
        # type: (str) -> None
        docker_api.post(container.engine, request.version + "/containers/create?name=" + name, body)

    described = _probe(container, create, request.name, mounts, request.body.get("Labels") or {})
    if has_own_network:
        described["HostConfig"]["NetworkMode"] = mode
    if has_own_network or container.engine.name == "docker":  # Podman's bridge has another name
        described["NetworkSettings"]["Networks"] = copy.deepcopy(request.networks)
    if container.engine.name == "podman":
        _as_podman_shows(described, host_config, container.described().container)
    return described


def _as_podman_shows(described, host_config, running):
    # type: (dict[str, t.Any], dict[str, t.Any], dict[str, t.Any]) -> None
    """Adapt a description to Podman, which does not show whether its API got a request for a limit, port or address.

    host_config: the requested one. running: the container with which the description will be compared.
    """
    # A limit that Podman sets only at the start will be the running container's.
    limits = described["HostConfig"].get("Ulimits") or []
    left_to_podman = set(description.LIMITS_AT_START).difference(limit["Name"] for limit in limits)
    limits += [limit for limit in running["HostConfig"].get("Ulimits") or () if limit["Name"] in left_to_podman]
    described["HostConfig"]["Ulimits"] = limits

    # A host port that the request leaves open stays open, in place of Podman's choice.
    for port, bindings in (host_config.get("PortBindings") or {}).items():
        if not all(binding.get("HostPort") for binding in bindings or ()):
            described["HostConfig"]["PortBindings"][port] = bindings

    # A requested address is no difference if the running container has it. A stopped one has none to compare.
    for network, endpoint in networks_of(described).items():
        present = networks_of(running).get(network, {})
        present_addresses = {present.get("IPAddress"), present.get("GlobalIPv6Address")}
        request = endpoint.get("IPAMConfig") or {}
        requested_addresses = {request[key] for key in ("IPv4Address", "IPv6Address") if request.get(key)}
        if requested_addresses.issubset(present_addresses) or not pid_of(running):
            endpoint["IPAMConfig"] = None


def of_command(container, command, image_id, environ, directory):
    # type: (Container, run_options.Command, str, dict[str, str], str) -> dict[str, t.Any]
    """Describe the container that a command would give with an image, if it ran with an environment in a directory."""
    options = [Option("label", MARK, is_joined=True)]
    options += [Option("volume", bind, is_joined=True) for bind in _guard_binds(container)]
    mounts = []
    labels = {}
    for option in command.options:
        mount = _mount_of_option(option, directory)
        if mount:
            mounts.append(mount)
        elif option.name == "label":
            name, _equals, value = option.value.partition("=")
            labels[name] = value
        elif option.name in ("env-file", "label-file"):
            options.append(option._replace(value=os.path.join(directory, option.value)))
        elif option.name == "pod":
            options.append(run_options.with_existing_pod(option))
        elif option.name not in OMITTED_OPTIONS:
            options.append(option)
    options, hidden = run_options.with_hidden_variables(options)

    def create(name):
        # type: (str) -> None
        arguments = ["create", "--name", name] + run_options.written(options) + [image_id] + command.arguments
        container.engine.call(arguments, dict(environ, **hidden))

    names = run_options.values(command.options, "name")
    wanted_name = names[-1] if names else "chosen at each start"
    return _probe(container, create, wanted_name, mounts, labels)


def renamed(described, name):
    # type: (dict[str, t.Any], str) -> dict[str, t.Any]
    """Return a description as it would be under another name, which also occurs in links."""
    escaped_name = json.dumps(name)[1:-1]  # without the quotes
    text = json.dumps(described).replace(name_of(described), escaped_name)
    return dict(native(json.loads(text)))


def _guard_binds(container):
    # type: (Container) -> list[str]
    """Return the bind for GUARD on Podman, and none on Docker."""
    if container.engine.name != "podman":
        return []
    return ["{0}:{1}:ro".format(container.layout.root, GUARD)]


def _probe(container, create, wanted_name, mounts, labels):
    # type: (Container, t.Callable[[str], None], str, list[dict[str, t.Any]], dict[str, str]) -> dict[str, t.Any]
    """Create a probe container with create(name), and remove it. Describe it with a name, mounts and labels added."""
    engine = container.engine
    name = container.name + ENDING
    remove = ["rm", "--volumes", name]  # these are the empty ones that the image declares
    with view.locked(view.DIRECTORY):
        if engine.inspect("container", name):  # left by a process that was killed
            engine.call(remove)
        try:
            create(name)
            described = renamed(engine.inspect("container", name), wanted_name)
        finally:
            engine.attempt(remove)
    described["Config"]["Labels"].pop(MARK)
    described["Config"]["Labels"].update(labels)
    replaced = [GUARD] + [mount["Destination"] for mount in mounts]
    remaining = [mount for mount in described["Mounts"] if os.path.normpath(mount["Destination"]) not in replaced]
    described["Mounts"] = mounts + remaining
    return described


def _mount(kind, source, target, is_read_only, propagation="", subpath=""):
    # type: (str, str, str, bool, str, str) -> dict[str, t.Any]
    """Return a mount as inspect shows it."""
    return {
        "Type": kind,
        "Name": source if kind == "volume" else "",
        "Source": source,
        "Destination": os.path.normpath(target),
        "RW": not is_read_only,
        "Propagation": propagation,
        "SubPath": subpath,
    }


def _mount_of_bind(bind, directory):
    # type: (str, str) -> dict[str, t.Any]
    """Return the mount for [SOURCE:]TARGET[:OPTIONS]. A source is a volume's name, or a path from a directory."""
    parts = bind.split(":")
    if len(parts) == 1:
        return _mount("volume", source="", target=bind, is_read_only=False)
    source, target = parts[:2]
    options = ",".join(parts[2:]).split(",")
    if not source.startswith(("/", ".")):
        return _mount("volume", source, target, "ro" in options)
    propagation = "".join(option for option in options if option.endswith("shared"))
    return _mount("bind", os.path.join(directory, source), target, "ro" in options, propagation)


def _mount_of_request(mount):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the mount for an entry of a request's Mounts."""
    bind_options = mount.get("BindOptions") or {}
    volume_options = mount.get("VolumeOptions") or {}
    return _mount(
        kind=mount["Type"],
        source=mount.get("Source") or "",
        target=mount["Target"],
        is_read_only=bool(mount.get("ReadOnly")),
        propagation=bind_options.get("Propagation", ""),
        subpath=volume_options.get("Subpath", ""),
    )


def _mount_of_option(option, directory):
    # type: (Option, str) -> dict[str, t.Any]
    """Return the volume or directory that an option mounts, or {}."""
    if option.name == "volume":
        return _mount_of_bind(option.value, directory)
    if option.name == "mount":
        return _mount_of_fields(option.value, directory)
    return {}


def _mount_of_fields(text, directory):
    # type: (str, str) -> dict[str, t.Any]
    """Return the volume or directory for the value of --mount, or {} for any other type of mount."""
    fields = {}
    for field in next(csv.reader([text])):
        key, _equals, value = field.partition("=")
        fields[key.lower()] = value or "true"

    def value_of(*spellings):
        # type: (*str) -> str
        """Return the value of a field, which a command gives in one of several spellings; "" if it is missing."""
        return "".join(fields.get(key, "") for key in spellings)

    kind = value_of("type") or "volume"
    if kind not in WITH_DATA:
        return {}
    source = value_of("source", "src")
    if kind == "bind":
        source = os.path.join(directory, source)
    target = value_of("target", "destination", "dst", "dest")
    is_read_only = value_of("readonly", "ro").lower() in ("true", "1") or value_of("rw").lower() == "false"
    propagation = value_of("bind-propagation")
    subpath = value_of("volume-subpath", "subpath")
    return _mount(kind, source, target, is_read_only, propagation, subpath)
