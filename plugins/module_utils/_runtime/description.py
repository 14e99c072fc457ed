# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns an engine's description of a container into named settings, so that two containers can be compared.

Every field of Config and HostConfig becomes a setting, also one that this file does not know. A field is left out only
if another setting says the same, or if it says how the container was requested and not what it is. The image is no
setting, nor are the labels and variables that engines and clients add by themselves. Values get one spelling, so that a
container that was only created equals the same one running, whichever client requested it.

It cannot see which anonymous volume is mounted, nor whether a mount is relabelled: Podman forgets that at the start.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os
import re

from .. import _annotations as t  # noqa: F401
from .._host import procfs
from .engine import ANONYMOUS, create_command, has_run_command, labels, name_of, networks_of, variables

# The names of settings.
NAME = "the name"
USER = "the user"
COMMAND = "the command"
ENTRY_POINT = "the entry point"
HEALTH_CHECK = "the health check"
HOST_NAME = "the host name"
NETWORK_MODE = "the network mode"

# The prefixes of the names of settings of which a container can have several.
VARIABLE = "the variable "
LABEL = "the label "
MOUNT = "the mount at "
PORT = "the published port "
NETWORK = "the network "
ALIASES = "the aliases on "
OPTION = "the option "
FIELD = "the setting "

ANONYMOUS_VOLUME = "an anonymous volume"
ANY_PORT = "any"
LIMITS_AT_START = ("RLIMIT_NOFILE", "RLIMIT_NPROC")
"""The limits that Podman may set only when it starts a container."""
SHORT_ID = re.compile(r"[0-9a-f]{12}\Z")
"""A host name or an alias that the engine chose. A copy by Watchtower or Portainer keeps that of its predecessor."""

_READ_BY_NAME = (
    "Binds",
    "Cmd",
    "Entrypoint",
    "Env",
    "ExposedPorts",
    "Healthcheck",
    "Hostname",
    "Labels",
    "MacAddress",
    "Mounts",
    "NetworkMode",
    "PortBindings",
    "StopSignal",
    "User",
    "Volumes",
    "WorkingDir",
)
"""These are read by name, or another setting says the same."""
_OF_THE_CLIENT = (
    "ArgsEscaped",
    "AttachStderr",
    "AttachStdin",
    "AttachStdout",
    "ConsoleSize",
    "ContainerIDFile",
    "CreateCommand",
    "Image",
    "OnBuild",
    "StdinOnce",
    "sdNotifySocket",
)
"""These say how the container was requested, and not what it is."""
_ENGINE_DEFAULTS = ("CgroupnsMode", "CgroupManager", "IpcMode", "LogConfig", "MaskedPaths", "ReadonlyPaths")
"""These change with an engine's version or its own configuration, and no client notices them."""
_BOOKKEEPING = re.compile(r"com\.docker\.compose\.|desktop\.docker\.io/|dbfleet\.|PODMAN_SYSTEMD_UNIT$")
_HEALTH_DEFAULTS = {"Interval": 30 * 10**9, "Timeout": 30 * 10**9, "Retries": 3}
_UNSHOWN_OPTIONS = ("--ip", "--ip6", "--mac-address", "--secret")
"""Podman's description lacks these until the start."""
_VARIABLES_AT_START = (
    "HOME",
    "HOSTNAME",
    "NOTIFY_SOCKET",
    "LISTEN_FDS",
    "LISTEN_FDNAMES",
    "LISTEN_PID",
    "container_uuid",
)
"""Podman adds these when it starts a container."""


def settings(container):
    # type: (dict[str, t.Any]) -> dict[str, str]
    """Return the text of each setting that is not empty, by its name. A text can be secret: see is_public()."""
    named = _config_settings(container)
    named[NAME] = name_of(container)
    named.update(_other_fields(container))
    named.update(_mounts(container))
    named.update(_published_ports(container))
    named.update(_networks(container))
    for option in _UNSHOWN_OPTIONS:
        named[OPTION + option] = " ".join(_podman_values(container, option))
    for name in _added_at_start(container):
        named.pop(VARIABLE + name, None)
    return {name: text for name, text in named.items() if text}


def image_settings(image):
    # type: (dict[str, t.Any]) -> dict[str, str]
    """Return the settings that an image gives a container without any of its own."""
    config = dict(image["Config"])
    # Podman has the health check beside Config.
    if not config.get("Healthcheck"):
        config["Healthcheck"] = image.get("Healthcheck") or image.get("HealthCheck")
    named = _config_settings({"Config": config})
    for path in config.get("Volumes") or ():
        named[MOUNT + os.path.normpath(path)] = ANONYMOUS_VOLUME
    named[FIELD + "Shell"] = _text(config.get("Shell"))
    return {name: text for name, text in named.items() if text}


def differing(before, after, defaults_before, defaults_after):
    # type: (dict[str, str], dict[str, str], dict[str, str], dict[str, str]) -> list[str]
    """Return the names of the settings that differ. One that each container has from its image is no difference."""
    names = []
    for name in sorted(set(before).union(after)):
        follows_image = before.get(name) == defaults_before.get(name) and after.get(name) == defaults_after.get(name)
        if before.get(name) != after.get(name) and not follows_image:
            names.append(name)
    return names


def is_public(name):
    # type: (str) -> bool
    """Return whether a setting's text may be shown."""
    return name in (NAME, USER, HOST_NAME) or name.startswith((MOUNT, PORT, NETWORK, ALIASES))


def is_harmless(name):
    # type: (str) -> bool
    """Return whether a setting follows the engine's defaults, and has no effect on clients."""
    return name in [FIELD + field for field in _ENGINE_DEFAULTS]


def fixed_mac_address(container, network):
    # type: (dict[str, t.Any], str) -> str
    """Return the MAC address that the operator gave a Docker container on a network, or "" if the engine chooses."""
    if _is_podman(container):
        return ""
    # A running container shows its address alike in both cases. From Docker 25 on, its own record tells them apart.
    stored = _stored_endpoint(container, network)
    if "DesiredMacAddress" in stored:
        return str(stored["DesiredMacAddress"])
    endpoint = container["NetworkSettings"]["Networks"][network]
    has_run = container.get("HostnamePath")
    if endpoint.get("MacAddress") and not has_run:
        return str(endpoint["MacAddress"])
    if network == first_network(container["HostConfig"]):
        return str(container["Config"].get("MacAddress") or "")
    return ""


def first_network(host_config):
    # type: (dict[str, t.Any]) -> str
    """Return the network with which Docker creates a container, or a mode such as host."""
    mode = host_config.get("NetworkMode") or "default"
    return "bridge" if mode == "default" else str(mode)


def _stored_endpoint(container, network):
    # type: (dict[str, t.Any], str) -> dict[str, t.Any]
    """Return a container's endpoint on a network from Docker's own file, or {} if that cannot be read."""
    # A container that shares another's network, or has never run, does not show its directory.
    directory = os.path.dirname(container.get("HostnamePath") or "")
    if os.path.basename(directory) != container["Id"]:
        return {}
    try:
        stored = json.loads(procfs.read_text(os.path.join(directory, "config.v2.json")))
        return dict(stored["NetworkSettings"]["Networks"][network])
    except (ValueError, KeyError, TypeError):
        return {}


def _is_podman(container):
    # type: (dict[str, t.Any]) -> bool
    return "OCIRuntime" in container


def _text(value):
    # type: (t.Any) -> str
    """Return one spelling of a value, which is "" for all that are empty."""
    value = _without_empty(value)
    if not value:
        return ""
    # The ids of the container itself, of its pod and of its neighbors end with them.
    return re.sub(r"[0-9a-f]{64}", "ID", json.dumps(value, sort_keys=True))


def _without_empty(value):
    # type: (t.Any) -> t.Any
    """Return a value without the empty entries of its dictionaries, at any depth."""
    if isinstance(value, list):
        return [_without_empty(element) for element in value]
    if not isinstance(value, dict):
        return value
    reduced = {key: _without_empty(entry) for key, entry in value.items()}
    return {key: entry for key, entry in reduced.items() if entry}


def _config_settings(described):
    # type: (dict[str, t.Any]) -> dict[str, str]
    """Return the settings that both an image and a container have."""
    config = described["Config"]
    entry_point = config.get("Entrypoint") or ""
    if isinstance(entry_point, list):  # Podman 4 shows one string
        entry_point = " ".join(entry_point)
    health_fields = config.get("Healthcheck") or {}
    health_check = {key: value for key, value in health_fields.items() if value != _HEALTH_DEFAULTS.get(key)}
    named = {
        USER: config.get("User") or "",
        COMMAND: json.dumps(config["Cmd"]) if config.get("Cmd") else "",
        ENTRY_POINT: entry_point,
        HEALTH_CHECK: _text(health_check),
        FIELD + "WorkingDir": (config.get("WorkingDir") or "").rstrip("/"),
    }
    stop_signal = str(config.get("StopSignal") or "SIGTERM")
    if stop_signal not in ("15", "SIGTERM"):
        named[FIELD + "StopSignal"] = stop_signal
    # With the "=", an empty value differs from a missing one.
    for name, value in variables(described).items():
        if not name.startswith("affinity:"):  # docker-compose 1 adds this when it recreates a container
            named[VARIABLE + name] = "=" + value
    for name, value in labels(described).items():
        if not _BOOKKEEPING.match(name):
            named[LABEL + name] = "=" + value
    for port in config.get("ExposedPorts") or ():
        named["the exposed port " + port] = "exposed"
    return named


def _other_fields(container):
    # type: (dict[str, t.Any]) -> dict[str, str]
    """Return a setting for each field of Config and HostConfig that no other function reads, and for the pod."""
    named = {}
    for field, value in _normalized_fields(container).items():
        if field in _READ_BY_NAME or field in _OF_THE_CLIENT:
            continue
        if isinstance(value, list) and not field.startswith("Dns"):  # the order of resolvers matters
            value = sorted(value, key=_text)
        named[FIELD + field] = _text(value)
    return named


def _normalized_fields(container):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the fields of Config and HostConfig, without what depends on the client or on the container's start."""
    fields = dict(container["HostConfig"], Pod=container.get("Pod"))  # type: dict[str, t.Any]
    fields.update(container["Config"])
    if _is_podman(container):  # it adds its own and the image's
        fields["Annotations"] = _podman_values(container, "--annotation")
    if (fields.get("RestartPolicy") or {}).get("Name") == "no":
        fields["RestartPolicy"] = None
    if fields["NetworkMode"].startswith("container:"):  # the start copies it from the other container
        fields["Domainname"] = None
    for field in ("CapAdd", "CapDrop"):  # newer clients add the prefix
        fields[field] = list({re.sub("^CAP_", "", name.upper()) for name in fields.get(field) or ()})
    limits = fields.get("Ulimits") or ()
    fields["Ulimits"] = [limit for limit in limits if not _is_limit_of_podman(container, limit["Name"])]
    return fields


def _is_limit_of_podman(container, name):
    # type: (dict[str, t.Any], str) -> bool
    """Return whether the container's command leaves a limit to Podman, which may set it only at the start."""
    if not has_run_command(container) or name not in LIMITS_AT_START:
        return False
    short_name = name[len("RLIMIT_") :].lower()
    requested = " ".join(_podman_values(container, "--ulimit")).lower()
    return short_name not in requested


def _mounts(container):
    # type: (dict[str, t.Any]) -> dict[str, str]
    requests = {os.path.normpath(mount["Target"]): mount for mount in container["HostConfig"].get("Mounts") or ()}
    named = {}
    for mount in container["Mounts"]:
        target = os.path.normpath(mount["Destination"])
        request = requests.get(target, {})
        subpath = mount.get("SubPath") or ""
        if not subpath:
            volume_options = request.get("VolumeOptions") or {}
            subpath = volume_options.get("Subpath") or ""
        parts = [_mount_source(mount), subpath.strip("/"), _text(request.get("TmpfsOptions"))]
        if not mount["RW"]:
            parts.append("read-only")
        if mount.get("Propagation") in ("shared", "rshared"):  # Docker chooses among the others by itself
            parts.append(mount["Propagation"])
        named[MOUNT + target] = ", ".join(part for part in parts if part)
    return named


def _mount_source(mount):
    # type: (dict[str, t.Any]) -> str
    if mount["Type"] == "bind":
        return str(os.path.realpath(mount["Source"]))
    if mount["Type"] != "volume":
        return "{0} {1}".format(mount["Type"], mount.get("Source") or "").strip()
    if not mount["Name"] or ANONYMOUS.match(mount["Name"]):
        return ANONYMOUS_VOLUME
    return "the volume " + str(mount["Name"])


def _published_ports(container):
    # type: (dict[str, t.Any]) -> dict[str, str]
    named = {}
    for port, bindings in (container["HostConfig"].get("PortBindings") or {}).items():
        addresses = set()
        for binding in bindings or ():
            host_port = binding.get("HostPort")
            if host_port in (None, "", "0") or _podman_chooses(container, port):
                host_port = ANY_PORT
            addresses.add("{0}:{1}".format(binding.get("HostIp") or "0.0.0.0", host_port))
        with_protocol = port if "/" in port else port + "/tcp"
        named[PORT + with_protocol] = ", ".join(sorted(addresses))
    return named


def _podman_chooses(container, port):
    # type: (dict[str, t.Any], str) -> bool
    """Return whether Podman's recorded command leaves the host's port for a container's port open."""
    # Unlike Docker, Podman shows its choice as if it had been requested.
    if not _is_podman(container):
        return False
    number = port.partition("/")[0]
    requests = []
    for value in _podman_values(container, "-p", "--publish"):
        request = value.partition("/")[0]  # [[ADDRESS:][HOST_PORT]:]PORT, without the protocol
        if request.rpartition(":")[2] == number:
            requests.append(request)
    if not requests:
        words = create_command(container)
        return "-P" in words or "--publish-all" in words
    return any(request == number or request.endswith("::" + number) for request in requests)


def _networks(container):
    # type: (dict[str, t.Any]) -> dict[str, str]
    mode = first_network(container["HostConfig"])
    if mode.startswith("container:"):
        return {NETWORK_MODE: "that of another container"}
    endpoints = networks_of(container)
    named = {}
    host_name = container["Config"].get("Hostname") or ""
    if not SHORT_ID.match(host_name):
        named[HOST_NAME] = host_name
    if mode in ("host", "none") or not endpoints:
        named[NETWORK_MODE] = mode
        return named
    for network, endpoint in endpoints.items():
        # Podman 3 shows no aliases before the start. A container is always known by its own names.
        aliases = set(endpoint.get("Aliases") or ()).union(_podman_aliases(container))
        aliases.difference_update([name_of(container), host_name])
        named[NETWORK + network] = ", ".join(["connected"] + _fixed_properties(container, network, endpoint))
        named[ALIASES + network] = ", ".join(sorted(alias for alias in aliases if not SHORT_ID.match(alias)))
        named["the links on " + network] = _text(sorted(set(endpoint.get("Links") or ())))
    return named


def _podman_aliases(container):
    # type: (dict[str, t.Any]) -> list[str]
    aliases = []  # type: list[str]
    for value in _podman_values(container, "--network-alias"):
        aliases += value.split(",")
    return aliases


def _fixed_properties(container, network, endpoint):
    # type: (dict[str, t.Any], str, dict[str, t.Any]) -> list[str]
    """Return the addresses and options that were requested for a connection to a network."""
    properties = [
        fixed_mac_address(container, network),
        _text(endpoint.get("IPAMConfig")),
        _text(endpoint.get("DriverOpts")),
    ]
    for value in _podman_values(container, "--network", "--net"):
        name, _colon, options = value.partition(":")
        if name == network:
            properties.append(options)
    return [text for text in properties if text]


def _podman_values(container, *spellings):
    # type: (dict[str, t.Any], *str) -> list[str]
    """Return the values of an option in the command that Podman has recorded, for one spelling after the other."""
    words = create_command(container)
    values = []
    for option in spellings:
        for word, following in zip(words, words[1:]):
            if word == option:
                values.append(following)
            elif word.startswith(option + "="):
                values.append(word[len(option) + 1 :])
    return values


def _added_at_start(container):
    # type: (dict[str, t.Any]) -> list[str]
    """Return the variables that Podman adds when it starts a container, unless the container's command sets them."""
    if not _is_podman(container):
        return []
    names = list(_VARIABLES_AT_START)
    for secret in _podman_values(container, "--secret"):
        if "type=env" in secret:
            names += re.findall(r"[^,=]+", secret)  # the variable's name is one of these words
    requested = [value.partition("=")[0] for value in _podman_values(container, "-e", "--env")]
    return [name for name in names if name not in requested]
