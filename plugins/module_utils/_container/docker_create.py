# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates a container like another through Docker's API, which takes the form that inspect prints. The command line does not."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import json
import socket

try:
    from http.client import HTTPConnection, HTTPException
except ImportError:  # Python 2.7
    from httplib import HTTPConnection, HTTPException  # type: ignore[import-not-found, no-redef]

from .._errors import FleetError
from .._runtime.engine import ANONYMOUS

try:
    from typing import Any, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

DERIVED_MAC = "02:42:"
"""Docker derives such an address from the IP address, which can change. Any other may be the operator's."""


def create(engine, model, config, name, reference):
    # type: (Any, Dict[str, Any], Dict[str, Any], str, str) -> None
    """config: the model's own settings. Before API 1.44, a container is created with one network only."""
    host = _with_volumes(model)
    networks = {key: _endpoint(model, one) for key, one in (model["NetworkSettings"].get("Networks") or {}).items()}
    mode = "bridge" if host["NetworkMode"] == "default" else host["NetworkMode"]
    first = {mode: networks.pop(mode)} if mode in networks else {}
    body = dict(config, Image=reference, HostConfig=host, NetworkingConfig={"EndpointsConfig": first})
    body["ExposedPorts"] = dict(config["ExposedPorts"], **{port: {} for port in host.get("PortBindings") or ()})
    if mode.startswith("container:"):
        body.pop("Hostname", None)
    _post(engine, "/containers/create?name=" + name, body)
    for network, endpoint in sorted(networks.items()):
        _post(engine, "/networks/{0}/connect".format(network), {"Container": name, "EndpointConfig": endpoint})
    if mode == "bridge" and not first:
        engine.call(["network", "disconnect", mode, name])


def _with_volumes(model):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """Return HostConfig, with the anonymous volumes by their names."""
    host = dict(model["HostConfig"])
    bound = [one.split(":")[0] for one in host.get("Binds") or ()]
    volumes = {one["Destination"]: one for one in model["Mounts"] if ANONYMOUS.match(one.get("Name", "")) and one["Name"] not in bound}
    host["Mounts"] = [one for one in host.get("Mounts") or () if one["Target"] not in volumes] + [
        {"Type": "volume", "Source": one["Name"], "Target": path, "ReadOnly": not one["RW"]} for path, one in volumes.items()
    ]
    return host


def _endpoint(model, network):
    # type: (Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
    found = {key: network[key] for key in ("IPAMConfig", "Links", "DriverOpts", "GwPriority") if network.get(key)}
    if not (network.get("MacAddress") or DERIVED_MAC).startswith(DERIVED_MAC):
        found["MacAddress"] = network["MacAddress"]
    return dict(found, Aliases=[one for one in network.get("Aliases") or () if one != model["Id"][:12]])


def _post(engine, path, body):
    # type: (Any, str, Dict[str, Any]) -> None
    with contextlib.closing(HTTPConnection("localhost")) as connection:
        try:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.connect(engine.socket().replace("unix://", "", 1))
            connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
            response = connection.getresponse()
            problem = json.loads(response.read().decode("utf-8"))["message"] if response.status >= 300 else ""
        except (EnvironmentError, HTTPException, ValueError) as error:
            problem = "{0}: {1}".format(engine.socket(), error)
    if problem:
        raise FleetError("Docker cannot create the new container: " + engine.mask(problem))
