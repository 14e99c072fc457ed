# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates a container like another from the command that Podman has recorded. podman container clone keeps the old image's defaults."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from .._runtime.engine import ANONYMOUS, variables
from . import run_options
from .run_options import Option

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

VARIABLE_OPTIONS = ("env", "env-file", "env-host", "env-merge")
DEFAULT_NETWORK = "podman"


def is_repeatable(model):
    # type: (Dict[str, Any]) -> bool
    return bool({"run", "create"}.intersection(model["Config"].get("CreateCommand") or ()))


def command_like(engine, model, config, name, reference):
    # type: (Any, Dict[str, Any], Dict[str, Any], str, str) -> run_options.Command
    """Return the command for a container like model. config: the model's own settings.

    Variables and relative paths come from the model, because the recorded command may name files that are gone.
    """
    recorded = run_options.parse(model["Config"]["CreateCommand"], engine.call(["run", "--help"]))
    mounts = _own_mounts(engine, model)
    options = [Option("name", name, False)]
    for option in recorded.options:
        if option.name in run_options.OF_ONE_CALL or option.name in VARIABLE_OPTIONS:
            continue
        if option.name == "volume":
            options += _repeated_volume(option, mounts)
        elif option.name == "pod":
            options.append(run_options.with_existing_pod(option))
        else:
            options.append(option)
    options += _variables(model, config, recorded.options)
    for target, mount in sorted(mounts.items()):
        if ANONYMOUS.match(mount.get("Name", "")):
            options.append(Option("volume", mount["Name"] + ":" + target, True))
    return run_options.Command(options, reference, recorded.arguments)


def _own_mounts(engine, model):
    # type: (Any, Dict[str, Any]) -> Dict[str, Any]
    """Return the mounts that do not come from a pod, by their targets."""
    inherited = []
    if model.get("Pod") and model.get("Dependencies"):
        inherited = [mount["Source"] for mount in engine.inspect("container", model["Dependencies"][0])["Mounts"]]
    return {mount["Destination"]: mount for mount in model["Mounts"] if mount["Source"] not in inherited}


def _repeated_volume(option, mounts):
    # type: (Option, Dict[str, Any]) -> List[Option]
    parts = option.value.split(":")
    target = parts[1] if len(parts) > 1 else parts[0]
    mount = mounts.get(os.path.normpath(target), {})
    if ANONYMOUS.match(mount.get("Name", "")):  # it is added by its name
        return []
    if option.value.startswith("."):
        return [option._replace(value=":".join([mount["Source"]] + parts[1:]))]
    return [option]


def _variables(model, config, recorded):
    # type: (Dict[str, Any], Dict[str, Any], List[Option]) -> List[Option]
    """Return an option for each variable that comes neither from the image nor from Podman."""
    given = {value.partition("=")[0] for value in run_options.values(recorded, "env")}
    of_podman = {"HOME", "HOSTNAME", "container"}
    of_podman.update(re.findall(r"\w+", " ".join(run_options.values(recorded, "secret"))))
    options = []
    for name, value in sorted(variables(model).items()):
        assignment = name + "=" + value
        if name in given or (assignment in config["Env"] and name not in of_podman):
            options.append(Option("env", assignment, False))
    return options


def create(engine, command):
    # type: (Any, run_options.Command) -> None
    options, environ = run_options.with_hidden_variables(command.options)
    engine.call(["create"] + run_options.written(options) + [command.image] + command.arguments, environ)


def later_networks(model, created):
    # type: (Dict[str, Any], Dict[str, Any]) -> Dict[str, List[str]]
    """Return the aliases on each network that model was connected to after its creation. created: the result of its command."""
    known = set(created["NetworkSettings"].get("Networks") or ()).union([DEFAULT_NETWORK])
    networks = {}
    for network, endpoint in (model["NetworkSettings"].get("Networks") or {}).items():
        if network not in known:
            networks[network] = [alias for alias in endpoint.get("Aliases") or () if alias != model["Id"][:12]]
    return networks


def connect_later_networks(engine, model, name):
    # type: (Any, Dict[str, Any], str) -> None
    for network, aliases in sorted(later_networks(model, engine.inspect("container", name)).items()):
        engine.call(["network", "connect"] + ["--alias=" + alias for alias in aliases] + [network, name])
