# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates a container like another from the command that Podman has recorded.

podman container clone cannot serve, because it keeps the old image's defaults.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from .. import _annotations as t  # noqa: F401
from .._runtime.engine import (
    ANONYMOUS,
    SHORT_ID_LENGTH,
    Engine,  # noqa: F401
    networks_of,
    variables,
)
from . import run_options
from .run_options import Option

VARIABLE_OPTIONS = ("env", "env-file", "env-host", "env-merge")
DEFAULT_NETWORK = "podman"


def command_like(engine, model, config, name, reference):
    # type: (Engine, dict[str, t.Any], dict[str, t.Any], str, str) -> run_options.Command
    """Return the command for a container like model. config: the model's own settings.

    Variables and relative paths come from the model, because the recorded command may name files that are gone.
    """
    recorded = run_options.parse(model["Config"]["CreateCommand"], engine.call(["run", "--help"]))
    mounts = _own_mounts(engine, model)
    options = [Option("name", name, is_joined=False)]
    for option in recorded.options:
        if option.name in run_options.OF_ONE_CALL or option.name in VARIABLE_OPTIONS:
            continue
        if option.name == "volume":
            volume = _repeated_volume(option, mounts)
            if volume:
                options.append(volume)
        elif option.name == "pod":
            options.append(run_options.with_existing_pod(option))
        else:
            options.append(option)
    options += _variable_options(model, config, recorded.options)
    for target, mount in sorted(mounts.items()):
        if ANONYMOUS.match(mount.get("Name", "")):  # by its name, so that the copy gets the same volume
            options.append(Option("volume", mount["Name"] + ":" + target, is_joined=True))
    return run_options.Command(options, reference, recorded.arguments)


def _own_mounts(engine, model):
    # type: (Engine, dict[str, t.Any]) -> dict[str, t.Any]
    """Return the mounts that do not come from a pod, by their targets."""
    inherited = []
    if model.get("Pod") and model.get("Dependencies"):
        infra_container = engine.inspect("container", model["Dependencies"][0])
        inherited = [mount["Source"] for mount in infra_container["Mounts"]]
    return {mount["Destination"]: mount for mount in model["Mounts"] if mount["Source"] not in inherited}


def _repeated_volume(option, mounts):
    # type: (Option, dict[str, t.Any]) -> t.Optional[Option]
    """Return a recorded --volume with an absolute source; None for an anonymous volume, which is added by its name."""
    parts = option.value.split(":")  # [SOURCE:]TARGET[:OPTIONS]
    target = parts[1] if len(parts) > 1 else parts[0]
    mount = mounts.get(os.path.normpath(target), {})
    if ANONYMOUS.match(mount.get("Name", "")):
        return None
    if option.value.startswith("."):
        return option._replace(value=":".join([mount["Source"]] + parts[1:]))
    return option


def _variable_options(model, config, recorded):
    # type: (dict[str, t.Any], dict[str, t.Any], list[Option]) -> list[Option]
    """Return an option for each variable that the command names, or that comes neither from the image nor Podman."""
    requested = {value.partition("=")[0] for value in run_options.values(recorded, "env")}
    added_by_podman = {"HOME", "HOSTNAME", "container"}
    for secret in run_options.values(recorded, "secret"):
        added_by_podman.update(re.findall(r"\w+", secret))  # one of these words may be the name of its variable
    options = []
    for name, value in sorted(variables(model).items()):
        assignment = name + "=" + value
        is_own = assignment in config["Env"] and name not in added_by_podman
        if name in requested or is_own:
            options.append(Option("env", assignment, is_joined=False))
    return options


def create(engine, command):
    # type: (Engine, run_options.Command) -> None
    """Create a container. The values of its variables, which can be secret, stay off the command line."""
    options, environ = run_options.with_hidden_variables(command.options)
    engine.call(["create"] + run_options.written(options) + [command.image] + command.arguments, environ)


def later_networks(model, created):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> dict[str, list[str]]
    """Return the aliases on each network that model was connected to after its creation.

    created: the description of a container from model's command.
    """
    networks = {}
    for network, endpoint in networks_of(model).items():
        if network != DEFAULT_NETWORK and network not in networks_of(created):
            short_id = model["Id"][:SHORT_ID_LENGTH]
            networks[network] = [alias for alias in endpoint.get("Aliases") or () if alias != short_id]
    return networks


def connect_later_networks(engine, model, name):
    # type: (Engine, dict[str, t.Any], str) -> None
    """Connect a copy of model to the networks that model's command does not name."""
    networks = later_networks(model, engine.inspect("container", name))
    for network, aliases in sorted(networks.items()):
        alias_options = ["--alias=" + alias for alias in aliases]
        engine.call(["network", "connect"] + alias_options + [network, name])
