# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets the engine say what container a request would give, with all the defaults that it adds.

The engine creates a probe container, which never starts and is removed at once. It gets none of the requested volumes and
directories, because creating a container can create, fill or relabel them. It gets no labels, by which Compose, proxies and updaters
would adopt it. Both are added to its description afterwards, as are its name and, for a request to the API, its networks.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy
import csv
import json
import os

from .._host.store import native
from .._runtime import description, view
from .._runtime.engine import name_of, pid_of
from .._runtime.launcher import MARK
from . import docker_api, run_options
from .run_options import Option

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ENDING = "-dbfleet-probe"
WITH_DATA = ("bind", "volume")
"""The types of mount that a probe container does not get."""
BUILT_IN_NETWORKS = ("bridge", "host", "none")
GUARD = "/.dbfleet"
"""A mount whose source ends with the boot, so that a probe container that a crash has left cannot start.

Podman starts containers with a restart policy at boot, even if they never ran.
"""


def of_request(container, request, image_id):
    # type: (Any, Any, str) -> Dict[str, Any]
    """Describe the container that a docker_create.Request would give with an image."""
    host_config = dict(request.body.get("HostConfig") or {})
    requested_mounts = host_config.get("Mounts") or []
    mounts = [_mount_of_bind(bind, "/") for bind in host_config.get("Binds") or ()]
    mounts += [_mount_of_request(mount) for mount in requested_mounts if mount["Type"] in WITH_DATA]
    host_config["Binds"] = _guard(container)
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

    described = _described(container, create, request.name, mounts, request.body.get("Labels") or {})
    if has_own_network:
        described["HostConfig"]["NetworkMode"] = mode
    if has_own_network or container.engine.name == "docker":  # Podman's bridge has another name
        described["NetworkSettings"]["Networks"] = copy.deepcopy(request.networks)
    if container.engine.name == "podman":
        _as_podman_shows(described, host_config, container.described()[0])
    return described


def _as_podman_shows(described, host_config, running):
    # type: (Dict[str, Any], Dict[str, Any], Dict[str, Any]) -> None
    """Adapt a description to Podman, which does not show whether a client of its API asked for a port, an address or a limit."""
    limits = described["HostConfig"].get("Ulimits") or []
    left_to_podman = set(description.LIMITS_AT_START).difference(limit["Name"] for limit in limits)
    limits += [limit for limit in running["HostConfig"].get("Ulimits") or () if limit["Name"] in left_to_podman]
    described["HostConfig"]["Ulimits"] = limits
    for port, bindings in (host_config.get("PortBindings") or {}).items():
        if not all(binding.get("HostPort") for binding in bindings or ()):
            described["HostConfig"]["PortBindings"][port] = bindings
    for network, endpoint in (described["NetworkSettings"].get("Networks") or {}).items():
        now = (running["NetworkSettings"].get("Networks") or {}).get(network, {})
        addresses = endpoint.get("IPAMConfig") or {}
        requested = {addresses[key] for key in ("IPv4Address", "IPv6Address") if addresses.get(key)}
        if requested <= {now.get("IPAddress"), now.get("GlobalIPv6Address")} or not pid_of(running):
            endpoint["IPAMConfig"] = None


def of_command(container, command, image_id, environ, directory):
    # type: (Any, run_options.Command, str, Dict[str, str], str) -> Dict[str, Any]
    """Describe the container that a command would give with an image, if it ran with an environment in a directory."""
    options = [Option("label", MARK, True)] + [Option("volume", bind, True) for bind in _guard(container)]
    mounts, labels = [], {}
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
        elif option.name not in run_options.OF_ONE_CALL + ("conmon-pidfile", "pidfile"):
            options.append(option)
    options, hidden = run_options.with_hidden_variables(options)

    def create(name):
        # type: (str) -> None
        arguments = ["create", "--name", name] + run_options.written(options) + [image_id] + command.arguments
        container.engine.call(arguments, dict(environ, **hidden))

    names = run_options.values(command.options, "name") or ["chosen at each start"]
    return _described(container, create, names[-1], mounts, labels)


def renamed(described, name):
    # type: (Dict[str, Any], str) -> Dict[str, Any]
    """Return a description as it would be under another name, which also occurs in links."""
    text = json.dumps(described).replace(name_of(described), json.dumps(name)[1:-1])
    return dict(native(json.loads(text)))


def _guard(container):
    # type: (Any) -> List[str]
    if container.engine.name != "podman":
        return []
    return ["{0}:{1}:ro".format(container.layout.root, GUARD)]


def _described(container, create, wanted_name, mounts, labels):
    # type: (Any, Callable[[str], None], str, List[Dict[str, Any]], Dict[str, str]) -> Dict[str, Any]
    engine, name = container.engine, container.name + ENDING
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
    described["Mounts"] = mounts + [
        mount for mount in described["Mounts"] if os.path.normpath(mount["Destination"]) not in replaced
    ]
    return described


def _mount(kind, source, target, is_read_only, propagation="", subpath=""):
    # type: (str, str, str, bool, str, str) -> Dict[str, Any]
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
    # type: (str, str) -> Dict[str, Any]
    """Read [SOURCE:]TARGET[:OPTIONS]."""
    parts = bind.split(":")
    if len(parts) == 1:
        return _mount("volume", "", bind, False)
    source, target = parts[:2]
    options = ",".join(parts[2:]).split(",")
    if not source.startswith(("/", ".")):
        return _mount("volume", source, target, "ro" in options)
    propagation = "".join(option for option in options if option.endswith("shared"))
    return _mount("bind", os.path.join(directory, source), target, "ro" in options, propagation)


def _mount_of_request(mount):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    propagation = (mount.get("BindOptions") or {}).get("Propagation", "")
    subpath = (mount.get("VolumeOptions") or {}).get("Subpath", "")
    return _mount(
        mount["Type"], mount.get("Source") or "", mount["Target"], bool(mount.get("ReadOnly")), propagation, subpath
    )


def _mount_of_option(option, directory):
    # type: (Option, str) -> Dict[str, Any]
    """Return the volume or directory that an option mounts, or {}."""
    if option.name == "volume":
        return _mount_of_bind(option.value, directory)
    if option.name != "mount":
        return {}
    fields = {}
    for field in next(csv.reader([option.value])):
        key, _equals, value = field.partition("=")
        fields[key.lower()] = value or "true"

    def value_of(*keys):
        # type: (*str) -> str
        return "".join(fields.get(key, "") for key in keys)

    kind, source = value_of("type") or "volume", value_of("source", "src")
    if kind not in WITH_DATA:
        return {}
    if kind == "bind":
        source = os.path.join(directory, source)
    is_read_only = value_of("readonly", "ro").lower() in ("true", "1") or value_of("rw").lower() == "false"
    target = value_of("target", "destination", "dst", "dest")
    return _mount(
        kind, source, target, is_read_only, value_of("bind-propagation"), value_of("volume-subpath", "subpath")
    )
