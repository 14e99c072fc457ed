# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates a container like another from the command that Podman has recorded. podman container clone keeps the old image's defaults."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from .._runtime.engine import ANONYMOUS, SETTINGS, variables

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

DROPPED = ("detach", "detach-keys", "sig-proxy", "rmi", "replace", "pull", "creds", "name", "cidfile")
"""Options that concern only that one command."""
VARIABLES = ("env", "env-file", "env-host", "env-merge")
OF_PODMAN = re.compile(r"(HOME|PATH|TMPDIR|LC_ALL|CONTAINER_\w+|XDG_\w+|LD_\w+|GO[A-Z]+)$")
"""These variables would affect Podman itself, and are no secrets. It takes the values of all others from its environment."""
_OPTION = re.compile(r"(?m)^ +(?:-(\w), )?--([\w-]+)( \S)?")


def is_repeatable(model):
    # type: (Dict[str, Any]) -> bool
    return bool({"run", "create"}.intersection(model["Config"].get("CreateCommand") or ()))


def split(command, usage):
    # type: (List[str], str) -> Tuple[List[Tuple[str, Optional[str]]], List[str]]
    """Return the options by their long names, and the words after the image. usage: the output of podman run --help."""
    known = _OPTION.findall(usage)
    long_names, switches = {short: name for short, name, _value in known}, {name for _short, name, value in known if not value}
    words = command[next(index for index, word in enumerate(command) if word in ("run", "create")) + 1 :]
    options = []  # type: List[Tuple[str, Optional[str]]]
    while words[0].startswith("-"):
        word = words.pop(0)
        if not word.startswith("--"):
            name, rest = long_names[word[1]], word[2:]
            if name in switches and rest[:1] not in ("", "="):
                words.insert(0, "-" + rest)
                rest = ""
            word = "--" + name + (rest and "=" + re.sub("^=", "", rest))
        name, equals, value = word[2:].partition("=")
        if name:
            options.append((name, value if equals else None if name in switches else words.pop(0)))
    return options, words[1:]


def arguments(model, config, usage):
    # type: (Dict[str, Any], Dict[str, Any], str) -> Tuple[List[str], Dict[str, str], List[str]]
    """Return the options, Podman's environment, and the container's command. The recorded one may name files that are gone."""
    options, command = split(model["Config"]["CreateCommand"], usage)
    given = {(value or "").partition("=")[0] for name, value in options if name == "env"}
    secrets = " ".join(value or "" for name, value in options if name == "secret")
    added = {"HOME", "HOSTNAME", "container"}.union(re.findall(r"\w+", secrets)) - given
    own = {name: value for name, value in variables(model).items() if name in given or name + "=" + value in config["Env"]}
    own = {name: value for name, value in own.items() if name not in added}
    environ = {name: value for name, value in own.items() if not (OF_PODMAN.match(name) or SETTINGS.match(name))}
    mounts = {one["Destination"]: one for one in model["Mounts"]}
    found = [word for name, value in options if name not in DROPPED + VARIABLES for word in _option(name, value, mounts)]
    found += [word for name in sorted(own) for word in ("--env", name if name in environ else name + "=" + own[name])]
    found += ["--volume={Name}:{Destination}".format(**one) for one in mounts.values() if ANONYMOUS.match(one.get("Name", ""))]
    return found, environ, command


def _option(name, value, mounts):
    # type: (str, Optional[str], Dict[str, Any]) -> List[str]
    if value is None or value in ("true", "false"):
        return ["--" + name + ("=" + value if value else "")]
    if name == "volume":
        parts = value.split(":")
        mount = mounts.get(os.path.normpath(parts[:2][-1]), {})
        if ANONYMOUS.match(mount.get("Name", "")):
            return []
        value = ":".join([mount["Source"]] + parts[1:]) if value.startswith(".") else value
    return ["--" + name, re.sub("^new:", "", value) if name == "pod" else value]


def create(engine, model, config, name, reference):
    # type: (Any, Dict[str, Any], Dict[str, Any], str, str) -> None
    pod = engine.inspect("container", model["Dependencies"][0]) if model.get("Pod") and model.get("Dependencies") else {"Mounts": []}
    own = [one for one in model["Mounts"] if one["Source"] not in [inherited["Source"] for inherited in pod["Mounts"]]]
    options, environ, command = arguments(dict(model, Mounts=own), config, engine.call(["run", "--help"]))
    engine.call(["create", "--name", name] + options + [reference] + command, environ)
    then, now = (one["NetworkSettings"].get("Networks") or {} for one in (model, engine.inspect("container", name)))
    for network in sorted(set(then).difference(now, ["podman"])):  # connected later
        aliases = ["--alias=" + one for one in then[network].get("Aliases") or () if one != model["Id"][:12]]
        engine.call(["network", "connect"] + aliases + [network, name])
