# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validate HAProxy's configuration with the environment, arguments and working directory of its service."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re

from .._host import execution, procfs, restart, unit_environment, unit_files
from .._host.command import run_command
from .._host.error_output import failure_text

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass
Start = collections.namedtuple("Start", ["arguments", "environment", "directory"])

PROPERTIES = unit_environment.PROPERTIES + ",ExecStart,WorkingDirectory"
WITH_VALUE = ("-f", "-C", "-L", "-n", "-N", "-m")
FLAGS = ("-dr", "-dW", "-W", "-Ws")
"""Only these options affect parsing. Others would silence the check or address the running process (-q, -sf, -x)."""
RUNTIME_VARIABLES = ("HAPROXY_MWORKER", "HAPROXY_PROCESSES", "HAPROXY_STARTUPLOGS", "NOTIFY_SOCKET")
SECRET = re.compile("pass|pw|secret|token|key|auth|cred", re.IGNORECASE)


def service_start(service, program, pid, run=run_command):
    # type: (str, str, Optional[int], Callable[..., Any]) -> Start
    """Return how the service will next start HAProxy. A script cannot be predicted, so its running process is used instead."""
    unit = unit_files.after_reload(
        unit_files.properties(run(["systemctl", "show", service, "--property", PROPERTIES]).out)
    )
    direct = os.path.basename(restart.start_command(unit)[0]).startswith(os.path.basename(program))
    running = [] if direct or not pid else procfs.command_line(pid)
    if running:
        found = procfs.try_inspect(pid, "environ", procfs.variables) or {}
        environment = {name: value for name, value in found.items() if not name.startswith(RUNTIME_VARIABLES)}
        return Start(running[1:], environment, environment.get("PWD", "/"))
    if not direct:
        return Start([], script_environment(service), "/")
    environment = unit_environment.of_unit(unit, run, inherited=unit_environment.of_manager(run))
    return Start(
        restart.start_arguments(unit, environment),
        environment,
        unit_files.value(unit, "WorkingDirectory").lstrip("!-") or "/",
    )


def script_environment(service, root=""):
    # type: (str, str) -> Dict[str, str]
    """Return the variables in the files that init scripts source."""
    return unit_files.script_variables(
        [root + directory + service for directory in ("/etc/default/", "/etc/sysconfig/")]
    )


def check_arguments(arguments, config):
    # type: (List[str], str) -> List[str]
    """Return the arguments for haproxy -c. config is used if the service names no file."""
    kept = []  # type: List[str]
    words = iter(arguments)
    for word in words:
        if word == "--":
            kept += [part for path in words for part in ("-f", path)]
        elif word in WITH_VALUE:
            kept += [word, next(words, "")]
        elif word in FLAGS:
            kept.append("-W" if word == "-Ws" else word)
    return ["-c"] + kept + ([] if "-f" in kept else ["-f", config])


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
    output = result.out + result.err
    secrets = [
        value
        for name, value in start.environment.items()
        if value and SECRET.search(name) and name not in ("PWD", "OLDPWD")
    ]
    for secret in sorted(secrets, key=len, reverse=True):
        output = output.replace(secret, "********")
    return failure_text(result._replace(out="", err=output))
