# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates HAProxy's configuration with the environment, arguments and working directory of its service."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re

from .. import _annotations as t  # noqa: F401
from .._host import execution, procfs, restart, unit_environment, unit_files
from .._host.command import run_command
from .._host.error_output import failure_text

Start = collections.namedtuple("Start", ["arguments", "environment", "directory"])
"""How a service starts HAProxy. The arguments do not include the program."""

PROPERTIES = unit_environment.PROPERTIES + ",ExecStart,WorkingDirectory"
# Only these options affect parsing. Others would silence the check or address the running process (-q, -sf, -x).
OPTIONS_WITH_VALUE = ("-f", "-C", "-L", "-n", "-N", "-m")
FLAGS = ("-dr", "-dW", "-W", "-Ws")
RUNTIME_VARIABLES = ("HAPROXY_MWORKER", "HAPROXY_PROCESSES", "HAPROXY_STARTUPLOGS", "NOTIFY_SOCKET")
"""How the names of those variables begin that are not taken over from a running process."""
SECRET = re.compile("pass|pw|secret|token|key|auth|cred", re.IGNORECASE)
"""Matches the name of a variable whose value is masked in HAProxy's output."""


def service_start(service, program, pid, run=run_command):
    # type: (str, str, t.Optional[int], t.Callable[..., t.Any]) -> Start
    """Return how the service will next start HAProxy. pid is that of its running process, if there is one."""
    shown = run(["systemctl", "show", service, "--property", PROPERTIES])
    unit = unit_files.after_reload(unit_files.properties(shown.out))
    started_program = os.path.basename(restart.start_command(unit)[0])
    if started_program.startswith(os.path.basename(program)):
        return _start_by_unit(unit, run)
    # The service runs a script, which cannot be predicted, so its running process is used instead.
    if pid:
        command_line = procfs.command_line(pid)
        if command_line:
            environment = _process_environment(pid)
            return Start(command_line[1:], environment, environment.get("PWD", "/"))
    return Start([], script_environment(service), "/")


def _start_by_unit(unit, run):
    # type: (dict[str, list[str]], t.Callable[..., t.Any]) -> Start
    """Return the start of a unit that runs HAProxy directly."""
    environment = unit_environment.of_unit(unit, run, inherited=unit_environment.of_manager(run))
    arguments = restart.start_arguments(unit, environment)
    directory = unit_files.value(unit, "WorkingDirectory").lstrip("!-")
    return Start(arguments, environment, directory or "/")


def _process_environment(pid):
    # type: (int) -> dict[str, str]
    """Return the variables of a process, without RUNTIME_VARIABLES."""
    variables = procfs.try_inspect(pid, "environ", procfs.variables) or {}
    return {name: value for name, value in variables.items() if not name.startswith(RUNTIME_VARIABLES)}


def script_environment(service, root=""):
    # type: (str, str) -> dict[str, str]
    """Return the variables in the files that init scripts source."""
    paths = [root + directory + service for directory in ("/etc/default/", "/etc/sysconfig/")]
    return unit_files.script_variables(paths)


def check_arguments(arguments, config):
    # type: (list[str], str) -> list[str]
    """Return the arguments for haproxy -c, given those of the service. config is used if they name no file."""
    kept = ["-c"]
    words = iter(arguments)
    for word in words:
        if word == "--":  # all further words are configuration files
            for path in words:
                kept += ["-f", path]
        elif word in OPTIONS_WITH_VALUE:
            kept += [word, next(words, "")]
        elif word in FLAGS:
            kept.append("-W" if word == "-Ws" else word)
    if "-f" not in kept:
        kept += ["-f", config]
    return kept


def validate(program, start, config):
    # type: (str, Start, str) -> str
    """Return HAProxy's error, or "" if it accepts the configuration."""
    directory = start.directory if os.path.isdir(start.directory) else "/"
    # Not -C, of which HAProxy honors only the last.
    in_directory = ["/bin/sh", "-c", 'cd "$0" && exec "$@"', directory]
    with execution.runnable(program) as command:
        result = run_command(in_directory + [command] + check_arguments(start.arguments, config), start.environment)
    if result.rc == 0:
        return ""
    output = _without_secrets(result.out + result.err, start.environment)
    return failure_text(result._replace(out="", err=output))


def _without_secrets(output, environment):
    # type: (str, dict[str, str]) -> str
    """Mask the values of the variables whose names suggest a secret."""
    secrets = []
    for name, value in environment.items():
        if value and SECRET.search(name) and name not in ("PWD", "OLDPWD"):
            secrets.append(value)
    # The longest come first, because one secret can contain another.
    for secret in sorted(secrets, key=len, reverse=True):
        output = output.replace(secret, "********")
    return output
