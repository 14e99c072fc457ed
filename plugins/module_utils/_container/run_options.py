# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads and writes the command line of docker run and podman run. The engine's own help says which options take a value."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from .._runtime.engine import SETTINGS
from .definition import unsafe

try:
    from typing import Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Option = collections.namedtuple("Option", ["name", "value", "is_joined"])
"""name is the long one. value is None for a switch without one. is_joined: whether it is written as --name=value."""
Command = collections.namedtuple("Command", ["options", "image", "arguments"])

OF_ONE_CALL = ("attach", "cidfile", "creds", "detach", "detach-keys", "name", "pull", "replace", "rmi", "sig-proxy")
"""Options that are not repeated for another container."""
_AFFECTS_ENGINE = re.compile(
    r"(HOME|PATH|TMPDIR|LC_ALL|CONTAINER_\w+|DOCKER_(API|CERT|CONTEXT|DEFAULT|TLS)\w*|XDG_\w+|LD_\w+|GO[A-Z]+)$"
)
_IN_HELP = re.compile(r"(?m)^ +(?:-(\w), )?--([\w-]+)( \S)?")


def parse(words, usage):
    # type: (List[str], str) -> Command
    """Split a whole command line. usage: the output of run --help."""
    long_names, switches = {}, set()
    for short_name, name, value_type in _IN_HELP.findall(usage):
        long_names[short_name] = name
        if not value_type:
            switches.add(name)
    verb = min(words.index(word) for word in ("run", "create") if word in words)
    rest = words[verb + 1 :]
    options = []
    while len(rest) > 1 and rest[0].startswith("-"):
        word = rest.pop(0)
        if word == "--":
            break
        if word.startswith("--"):
            name, equals, value = word[2:].partition("=")
        elif word[1:2] in long_names:
            name, equals, value = long_names[word[1]], word[2:3], re.sub("^=", "", word[2:])
            if name in switches and equals not in ("", "="):  # several in one word, as in -dit
                rest.insert(0, "-" + value)
                equals = ""
        else:
            raise unsafe("The engine does not know the container's option " + word[:2], "write its long name")
        if equals:
            options.append(Option(name, value, word.startswith("--") or name in switches))
        elif name in switches:
            options.append(Option(name, None, False))
        else:
            options.append(Option(name, rest.pop(0), False))
    return Command(options, "".join(rest[:1]), rest[1:])


def values(options, name):
    # type: (List[Option], str) -> List[str]
    return [option.value or "" for option in options if option.name == name]


def written(options):
    # type: (List[Option]) -> List[str]
    words = []
    for option in options:
        if option.value is None:
            words.append("--" + option.name)
        elif option.is_joined:
            words.append("--{0}={1}".format(option.name, option.value))
        else:
            words += ["--" + option.name, option.value]
    return words


def with_existing_pod(option):
    # type: (Option) -> Option
    """Return an option --pod that joins the pod, and does not create it."""
    return option._replace(value=re.sub("^new:", "", option.value))


def with_hidden_variables(options):
    # type: (List[Option]) -> Tuple[List[Option], Dict[str, str]]
    """Return the options without the values of --env, and the environment in which the engine finds these."""
    hidden, environ = [], {}
    for option in options:
        name = _variable_to_hide(option)
        if name:
            environ[name] = option.value.partition("=")[2]
            option = Option("env", name, False)
        hidden.append(option)
    return hidden, environ


def _variable_to_hide(option):
    # type: (Option) -> Optional[str]
    if option.name != "env" or "=" not in option.value:
        return None
    name = option.value.partition("=")[0]
    if _AFFECTS_ENGINE.match(name) or SETTINGS.match(name):  # these are no secrets
        return None
    return str(name)
