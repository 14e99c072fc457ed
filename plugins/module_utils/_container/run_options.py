# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads and writes the command line of docker run and podman run. The engine's help says which options take a value."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from .._runtime.engine import ENGINE_VARIABLE
from .definition import unsafe

Option = collections.namedtuple("Option", ["name", "value", "is_joined"])
"""name is the long one. value is None for a switch without one. is_joined: it is written as --name=value."""
Command = collections.namedtuple("Command", ["options", "image", "arguments"])

OF_ONE_CALL = ("attach", "cidfile", "creds", "detach", "detach-keys", "name", "pull", "replace", "rmi", "sig-proxy")
"""Options that are not repeated for another container."""
_AFFECTS_ENGINE = re.compile(
    r"(HOME|PATH|TMPDIR|LC_ALL|CONTAINER_\w+|DOCKER_(API|CERT|CONTEXT|DEFAULT|TLS)\w*|XDG_\w+|LD_\w+|GO[A-Z]+)$"
)
_IN_HELP = re.compile(r"(?m)^ +(?:-(\w), )?--([\w-]+)( \S)?")
"""An option's line in the help. Its groups: the short name, the long name, and the start of the value's type."""


class _OptionReader(object):
    """Takes options from the front of a list of words. usage: the output of run --help."""

    def __init__(self, usage):
        # type: (str) -> None
        self._long_names = {}  # type: dict[str, str]
        self._switches = set()  # type: set[str]
        for short_name, name, value_type in _IN_HELP.findall(usage):
            self._long_names[short_name] = name
            if not value_type:
                self._switches.add(name)

    def read_long(self, word, rest):
        # type: (str, list[str]) -> Option
        """Return the option of --NAME[=VALUE]. One that is no known switch takes a missing value from rest."""
        name, equals, value = word[len("--") :].partition("=")
        if equals:
            return Option(name, value, is_joined=True)
        if name in self._switches:
            return Option(name, None, is_joined=False)
        return Option(name, rest.pop(0), is_joined=False)

    def read_short(self, word, rest):
        # type: (str, list[str]) -> Option
        """Return the first option of a word such as -e, -eA=1 or -dit. Further ones go back to the front of rest."""
        if word[1:2] not in self._long_names:
            raise unsafe("The engine does not know the container's option " + word[:2], "write its long name")
        name = self._long_names[word[1]]
        attached = word[2:]
        is_switch = name in self._switches
        if attached.startswith("="):
            return Option(name, attached[len("=") :], is_joined=is_switch)
        if is_switch:
            if attached:
                rest.insert(0, "-" + attached)
            return Option(name, None, is_joined=False)
        value = attached or rest.pop(0)
        return Option(name, value, is_joined=False)


def parse(words, usage):
    # type: (list[str], str) -> Command
    """Split a whole command line. usage: the output of run --help. Raises FleetError for an unknown short option."""
    reader = _OptionReader(usage)
    verb_index = min(words.index(verb) for verb in ("run", "create") if verb in words)
    rest = words[verb_index + 1 :]
    options = []
    while len(rest) > 1 and rest[0].startswith("-"):
        word = rest.pop(0)
        if word == "--":
            break
        if word.startswith("--"):
            options.append(reader.read_long(word, rest))
        else:
            options.append(reader.read_short(word, rest))
    image = rest[0] if rest else ""
    return Command(options, image, arguments=rest[1:])


def values(options, name):
    # type: (list[Option], str) -> list[str]
    """Return the value of each option with a name; "" for a switch."""
    return [option.value or "" for option in options if option.name == name]


def written(options):
    # type: (list[Option]) -> list[str]
    """Return the words of some options, all with their long names."""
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
    # type: (list[Option]) -> tuple[list[Option], dict[str, str]]
    """Return the options without the values of --env, and the environment in which the engine finds these."""
    public_options = []
    environ = {}
    for option in options:
        if option.name == "env":
            name, equals, value = option.value.partition("=")
            if equals and _can_hide(name):
                environ[str(name)] = value
                option = Option("env", str(name), is_joined=False)
        public_options.append(option)
    return public_options, environ


def _can_hide(variable):
    # type: (str) -> bool
    """Return whether a variable can pass through the client's environment without changing what the client does."""
    # Those that would are no secrets.
    return bool(variable) and not _AFFECTS_ENGINE.match(variable) and not ENGINE_VARIABLE.match(variable)
