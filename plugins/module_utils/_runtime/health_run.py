# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a container's health check now, as its engine would at the next interval.

The engine's own record stays as it is. podman healthcheck run would count each failure, and can then kill the
container. The command goes through the standard input of a shell, and its output is discarded in the container, because
both can hold secrets.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import subprocess
import tempfile

from ansible.module_utils.common.text.converters import to_bytes, to_native

from .. import _annotations as t  # noqa: F401
from .._host.command import TIMED_OUT
from .._host.job import finish
from .engine import quoted

LONGEST_TIMEOUT = 60.0
ENGINE_SECONDS = 3.0
"""The time that the engine's client may need besides the check."""
SCRIPT = (
    "{{ exec 3<&0 2>/dev/null; (exec {0}) </dev/null >/dev/null & check=$!; (read line <&3; kill -9 $check) & watcher=$!;"
    ' wait $check; code=$?; kill -9 $watcher; wait; echo "exit code $code"; exit; }}\n'
)
"""Kills the check when the input closes. It waits for both children: a server as process 1 reaps no orphans."""


def run_check(engine, name, check):
    # type: (t.Any, str, t.Any) -> t.Optional[int]
    """Return the exit code of a health.Check in a container, TIMED_OUT, or None if the engine cannot run it there."""
    command = engine.command(["exec", "--interactive", name, "/bin/sh"])
    with tempfile.TemporaryFile() as output, open(os.devnull, "wb") as nothing:
        client = subprocess.Popen(  # pylint: disable=ansible-bad-function
            command, bufsize=0, stdin=subprocess.PIPE, stdout=output, stderr=nothing, env={}, close_fds=True
        )  # type: t.Any
        try:
            client.stdin.write(to_bytes(SCRIPT.format(quoted(*check.argv))))
        except EnvironmentError:  # the client has already failed
            pass
        seconds = min(check.timeout, LONGEST_TIMEOUT) + ENGINE_SECONDS
        has_ended_in_time = finish(client, seconds) is not None
        client.stdin.close()
        if finish(client, ENGINE_SECONDS) is None:
            client.kill()
            client.wait()
        output.seek(0)
        reported = re.search(r"exit code (\d+)", to_native(output.read()))
    if not reported:
        return None
    code = int(reported.group(1))
    if code and not has_ended_in_time:
        return TIMED_OUT
    return code
