# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the command with which a unit would create its container after a reload."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re
import shutil
import tempfile

from .._host import restart, unit_environment, unit_files
from .._host.command import run_command
from .._runtime import view
from .._runtime.engine import Engine  # noqa: F401
from .definition import unsafe

Invocation = collections.namedtuple("Invocation", ["words", "environ", "directory"])
GENERATOR = "/lib/systemd/system-generators/podman-system-generator"
"""Quadlet's program, below one of several prefixes."""


def creating(engine, unit):
    # type: (Engine, str) -> list[Invocation]
    """Return the commands of a unit that run or create a container. Those of a script or a shell are not seen."""
    service = _directives(engine, unit)
    environ = unit_environment.of_unit(service, run_command, inherited=unit_environment.of_manager(run_command))
    directory = unit_files.value(service, "WorkingDirectory").lstrip("-") or "/"
    invocations = []
    for line in service.get("ExecStartPre", []) + service.get("ExecStart", []):
        words = _words(line, environ)
        if os.path.basename(words[0]) == "env" and len(words) > 1:
            words = words[1:]
        if os.path.basename(words[0]) == engine.name and _creates_container(words[1:]):
            invocations.append(Invocation(words, environ, directory))
    return invocations


def _creates_container(arguments):
    # type: (list[str]) -> bool
    """Return whether an engine's arguments begin with run, create, container run or container create."""
    if arguments and arguments[0] == "container":
        arguments = arguments[1:]
    return bool(arguments) and arguments[0] in ("run", "create")


def _directives(engine, unit):
    # type: (Engine, str) -> dict[str, list[str]]
    """Return the unit's [Service] section from its files. Raises FleetError if Quadlet no longer generates the unit."""
    # systemctl would show neither an edit nor the quotes of a command.
    shown = unit_environment.show(unit, run_command)
    source = unit_files.value(shown, "SourcePath")
    if not source.endswith(".container"):
        return unit_files.directives(unit_files.fragment(shown) + unit_files.drop_ins(shown), unit)
    directory = tempfile.mkdtemp(dir=view.DIRECTORY)
    try:
        result = run_command([_quadlet_generator(), "--no-kmsg-log", directory])
        generated = os.path.join(directory, unit)
        if not os.path.exists(generated):
            problem = "Quadlet no longer makes {0} from {1}: {2}".format(unit, source, engine.error_of(result))
            raise unsafe(problem, "correct the file, or undo its last edit")
        return unit_files.directives([generated] + unit_files.drop_ins(shown), unit)
    finally:
        shutil.rmtree(directory)


def _quadlet_generator():
    # type: () -> str
    """Return the path of Quadlet's program, or the usual one if it is not installed."""
    for prefix in ("/usr/local", "/usr", ""):
        if os.path.exists(prefix + GENERATOR):
            return prefix + GENERATOR
    return "/usr" + GENERATOR


def _words(line, environ):
    # type: (str, dict[str, str]) -> list[str]
    """Return the words of a command line with its variables expanded, as in systemd.service(5)."""
    words = unit_files.words(line)
    program = words[0].lstrip("@-:+!")
    prefix = words[0][: len(words[0]) - len(program)]
    arguments = words[1:]
    if "@" in prefix:  # the second word is the process's name
        arguments = words[2:]
    if ":" in prefix:  # it turns the expansion off
        return [program] + arguments
    return [program] + restart.expanded(arguments, environ)


def inputs_of_script(text):
    # type: (str) -> list[str]
    """Return the files that a shell script takes variables from, if it names them by absolute paths."""
    return re.findall(r"""(?m)(?:--env-file[= ]|(?:^|[\s;&'"])(?:\.|source) +)["']?(/[\w./@+-]+)""", text)
