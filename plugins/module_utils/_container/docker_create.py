# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates a container like another through Docker's API.

The API takes the form that inspect prints. The command line does not.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json

from .. import _annotations as t  # noqa: F401
from .._runtime import description
from .._runtime.engine import (
    ANONYMOUS,
    SHORT_ID_LENGTH,
    Engine,  # noqa: F401
    labels,
    networks_of,
)
from . import docker_api

Request = collections.namedtuple("Request", ["name", "body", "networks", "version"])
"""What a client requests from the API for a new container.

body is that of /containers/create. networks has the settings of each connection, by the network's name. version is the
start of the request's path, such as "/v1.41", or "".
"""
DEFERRED_BINDS = "dbfleet.binds"
"""A label with the Binds that a container gets when it takes its predecessor's place."""


def request_like(model, config, name, reference):
    # type: (dict[str, t.Any], dict[str, t.Any], str, str) -> Request
    """Return the request for a container like model. config: the model's own settings."""
    host_config = _host_config(model)
    labels = dict(config["Labels"])
    body = dict(config, Image=reference, HostConfig=host_config, Labels=labels)  # type: dict[str, t.Any]
    if DEFERRED_BINDS in body["Labels"]:
        host_config["Binds"] = json.loads(body["Labels"].pop(DEFERRED_BINDS))
    body["ExposedPorts"] = dict(config["ExposedPorts"])
    for port in host_config.get("PortBindings") or ():
        body["ExposedPorts"][port] = {}
    if host_config["NetworkMode"].startswith("container:"):
        body.pop("Hostname", None)
    networks = {network: _endpoint(model, network) for network in networks_of(model)}
    first_endpoint = networks.get(description.first_network(host_config), {})
    body["MacAddress"] = first_endpoint.get("MacAddress", "")
    return Request(name, body, networks, version="")


def create(engine, request):
    # type: (Engine, Request) -> None
    """Create a container, and connect it to exactly the requested networks."""
    # Before API 1.44, a container is created with one network only.
    mode = description.first_network(request.body["HostConfig"])
    later = dict(request.networks)
    first = {}
    if mode in later:
        first[mode] = later.pop(mode)
    body = dict(request.body, NetworkingConfig={"EndpointsConfig": first})
    docker_api.post(engine, "/containers/create?name=" + request.name, body)
    for network, endpoint in sorted(later.items()):
        connection = {"Container": request.name, "EndpointConfig": endpoint}
        docker_api.post(engine, "/networks/{0}/connect".format(network), connection)
    if mode == "bridge" and not first:  # its mode has connected it to a network that was not requested
        engine.call(["network", "disconnect", mode, request.name])


def defer_relabelling(request):
    # type: (Request) -> Request
    """Return the request for a container that can exist beside one with the same mounts. request_like() reverses this.

    From version 26 on, Docker applies the option Z when it creates a container, and SELinux then locks the others out
    of the mount.
    """
    host_config = request.body["HostConfig"]
    binds = list(host_config.get("Binds") or ())
    harmless_binds = [_without_relabelling(bind) for bind in binds]
    if harmless_binds == binds:
        return request
    body = dict(request.body)
    body["HostConfig"] = dict(host_config, Binds=harmless_binds)
    body["Labels"] = dict(body["Labels"])
    body["Labels"][DEFERRED_BINDS] = json.dumps(binds)
    return request._replace(body=body)


def has_deferred_relabelling(container):
    # type: (dict[str, t.Any]) -> bool
    return DEFERRED_BINDS in labels(container)


def _without_relabelling(bind):
    # type: (str) -> str
    """Return SOURCE:TARGET[:OPTIONS] without the option Z."""
    parts = bind.split(":")
    if len(parts) < 3:
        return bind
    options = [option for option in parts[2].split(",") if option != "Z"]
    return ":".join(parts[:2] + [",".join(options) or "rw"])


def _host_config(model):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return a container's HostConfig, with its anonymous volumes by their names so that a copy gets the same ones."""
    host_config = dict(model["HostConfig"])
    bind_sources = [bind.split(":")[0] for bind in host_config.get("Binds") or ()]
    anonymous = {}
    for mount in model["Mounts"]:
        if ANONYMOUS.match(mount.get("Name", "")) and mount["Name"] not in bind_sources:
            target = mount["Destination"]
            anonymous[target] = {
                "Type": "volume",
                "Source": mount["Name"],
                "Target": target,
                "ReadOnly": not mount["RW"],
            }
    others = [mount for mount in host_config.get("Mounts") or () if mount["Target"] not in anonymous]
    host_config["Mounts"] = others + list(anonymous.values())
    return host_config


def _endpoint(model, network):
    # type: (dict[str, t.Any], str) -> dict[str, t.Any]
    """Return what was requested for a connection to a network, without what the engine chose."""
    shown = model["NetworkSettings"]["Networks"][network]
    endpoint = {key: shown[key] for key in ("IPAMConfig", "Links", "DriverOpts", "GwPriority") if shown.get(key)}
    short_id = model["Id"][:SHORT_ID_LENGTH]
    endpoint["Aliases"] = [alias for alias in shown.get("Aliases") or () if alias != short_id]
    mac_address = description.fixed_mac_address(model, network)
    if mac_address:
        endpoint["MacAddress"] = mac_address
    return endpoint
