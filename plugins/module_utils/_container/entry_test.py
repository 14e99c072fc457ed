# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests a new image before the stop: its entry point must start the server on the same data, and its health check pass.

The image starts as the successor will, on copies of the metadata (isolated.py). Its server is then queried like the
running one (locations.py). If anything is wrong, the running image takes the same test, as the control. What the
control passes is the new image's fault. What it fails too, as with an entry point that waits for another service, is
unchecked, and never counts as a pass.

The test has no data and no network. A health check that needs either is left to the comparison after the start.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import functools
import os
import re
import time

from ansible.module_utils.common.text.converters import to_native

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, problem_of
from .._host.command import TIMED_OUT
from .._host.job import monotonic, wait_until
from .._runtime import health, successor
from .._runtime.container import Container  # noqa: F401
from .._runtime.engine import Engine  # noqa: F401
from .._runtime.launcher import MARK
from . import isolated, locations

START_SECONDS = 90
POLL_SECONDS = 0.2
HEALTH_SECONDS = 10
"""What a health check gets beyond its own start period, and beyond its own timeout."""
LONGEST_HEALTH_SECONDS = 60
MISSING_PROGRAM = re.compile(
    r"(?m)^(?:\S*(?:sh|env): (?:line )?(?:\d+: )?.+: (?:command )?not found|env: .+: No such file or directory)$"
)
"""How a shell or env says that a program does not exist."""

Outcome = collections.namedtuple("Outcome", ["verdict", "account"])
"""verdict: results for node_package, which are empty for a pass. account: the [uid, gid] of the new image's server."""


class Attempt(object):
    """The result of one image's start. Texts are empty where all is well."""

    def __init__(self):
        # type: () -> None
        self.start_error = ""
        self.locations = None  # type: t.Optional[locations.Locations]
        self.config_content = b""
        self.differences = []  # type: list[locations.Difference]
        self.has_health_check = False
        self.health_error = ""
        self.lacks_program = False


def run(container, image, account, staged_path):
    # type: (Container, dict[str, t.Any], list[int], str) -> Outcome
    """Test an image, and record how it starts the server.

    account: the one that the image declares, which is returned if no server starts. staged_path: the image's record.
    """
    try:
        return _run(container, image, account, staged_path)
    except isolated.ExecFailed:
        pass  # on cgroups v1, a reload of systemd can make a container impossible to enter, but not the next one
    try:
        return _run(container, image, account, staged_path)
    except isolated.ExecFailed as error:
        return Outcome({"start_unchecked": str(error)}, account)


def _run(container, image, account, staged_path):
    # type: (Container, dict[str, t.Any], list[int], str) -> Outcome
    described, running_image = container.described()
    server = container.server()
    if not server:
        return Outcome({"start_unchecked": "the server does not run"}, account)
    try:
        running = locations.query(container.selection["package"], server.pid, container.run)
    except FleetError as error:
        cause = "the running server cannot be compared, because " + problem_of(error)
        return Outcome({"start_unchecked": cause}, account)

    copies = staged_path + ".test"
    new_check = health.successor_check(described, running_image, image)
    new = _attempt(container, running, copies, image, account, new_check)
    if new.locations:
        account = new.locations.account
        directory = os.path.dirname(staged_path)
        running_config = locations.read_config(server.pid, running.start)
        successor.save(directory, running_image["Id"], running.start, running_config)
        new.locations.start.environ.pop(MARK, None)
        successor.save(directory, image["Id"], new.locations.start, new.config_content)
    if not (new.start_error or new.differences or new.health_error):
        return Outcome({}, account)

    control_check = health.check_of(described) if new.health_error else None
    control = _attempt(container, running, copies, running_image, running.account, control_check)
    return Outcome(verdict(new, control), account)


def verdict(new, control):
    # type: (Attempt, Attempt) -> dict[str, t.Any]
    """Return the results of node_package for a new image that has failed. control: the running image's attempt."""
    if new.start_error and control.start_error:
        cause = "without a network and data, it fails ({0}), and so does the running image ({1})"
        return {"start_unchecked": cause.format(new.start_error, control.start_error)}
    if new.start_error:
        return {"start_problem": new.start_error}

    if new.differences and new.differences == control.differences:
        cause = (
            "a test server of the running image differs from the running server too"
            " ({0.what}: {0.new} in place of {0.running})"
        )
        return {"start_unchecked": cause.format(control.differences[0])}
    if new.differences:
        return {"differences": [dict(difference._asdict()) for difference in new.differences]}

    control_passes = control.has_health_check and not (control.start_error or control.health_error)
    if control_passes or (new.lacks_program and not control.lacks_program):
        return {"health_problem": new.health_error}
    return {"health_unchecked": new.health_error}


def _attempt(container, running, directory, image, account, check):
    # type: (Container, locations.Locations, str, dict[str, t.Any], list[int], t.Optional[health.Check]) -> Attempt
    """Start an image in isolation, compare its server with the running one and, if they agree, run a health check.

    Raises ExecFailed if the engine cannot enter the container while that runs.
    """
    package = container.selection["package"]
    attempt = Attempt()
    with isolated.started(container, image, account, directory) as test:
        try:
            pid = _await_server(test, running.ports)
            test_server = locations.query(package, pid, functools.partial(test.run_beside, pid))
            attempt.config_content = locations.read_config(pid, test_server.start)
        except (FleetError, EnvironmentError, isolated.ExecFailed) as error:
            if isinstance(error, isolated.ExecFailed) and not test.has_exited():
                raise
            attempt.start_error = problem_of(error)
            if test.has_exited():
                attempt.start_error = test.error() or attempt.start_error
            return attempt

        attempt.locations = test_server
        attempt.differences = locations.differences(package, container.layout, running, test_server)
        attempt.differences += _address_differences(running.ports, running.pid, pid)
        if check and not attempt.differences:
            _check_health(test, check, container.engine, attempt)
    return attempt


def _await_server(test, ports):
    # type: (isolated.Isolated, list[int]) -> int
    """Return the process that listens on the running server's ports. Raises FleetError if none does in time."""
    wait_until(lambda: test.has_exited() or _listening_server(test, ports), START_SECONDS, pause=POLL_SECONDS)
    pid = _listening_server(test, ports)
    if pid:
        return pid
    if test.has_exited():
        raise FleetError("it exits without a message")
    other_ports = []  # type: list[int]
    for pid in test.servers():
        other_ports += sorted(locations.listeners(pid))
    if other_ports:
        raise FleetError("it listens on the ports {0}, and the running server on {1}".format(other_ports, ports))
    raise FleetError("it does not listen after {0} seconds: {1}".format(START_SECONDS, test.error() or "no output"))


def _listening_server(test, ports):
    # type: (isolated.Isolated, list[int]) -> int
    """Return the server that listens on all of some ports, or 0. That of a first-run setup has another port."""
    for pid in test.servers():
        own_ports = locations.listeners(pid)
        if own_ports and set(ports).issubset(own_ports):
            return pid
    return 0


def _address_differences(ports, running_pid, new_pid):
    # type: (list[int], int, int) -> list[locations.Difference]
    """Return the ports that only one of the servers keeps on the loopback interface."""
    running = locations.listeners(running_pid)
    new = locations.listeners(new_pid)
    differences = []
    for port in ports:
        if port in running and port in new and running[port] != new[port]:
            what = "port {0}".format(port)
            differences.append(locations.Difference(what, _reach(running[port]), _reach(new[port]), variable=""))
    return differences


def _reach(is_open):
    # type: (bool) -> str
    return "open to the network" if is_open else "loopback only"


def _check_health(test, check, engine, attempt):
    # type: (isolated.Isolated, health.Check, Engine, Attempt) -> None
    """Run a health check until it passes, lacks a program, or has had its time, and add the result to the attempt."""
    attempt.has_health_check = True
    deadline = monotonic() + min(HEALTH_SECONDS + check.start_period, LONGEST_HEALTH_SECONDS)
    # Our exec must start within the limit too, on a host that is busy.
    seconds = min(check.timeout + HEALTH_SECONDS, LONGEST_HEALTH_SECONDS)
    while True:
        result = test.run_check(check.argv, seconds)
        if not result.rc:
            return
        missing = MISSING_PROGRAM.search(to_native(result.err))
        if missing or monotonic() > deadline:
            break
        time.sleep(1)

    attempt.lacks_program = bool(missing)
    if missing:
        error = missing.group()
    elif result.rc == TIMED_OUT:
        error = "it does not end within {0:g} seconds".format(seconds)
    else:
        error = "exit code {0}".format(result.rc)  # its output can repeat a login
    attempt.health_error = engine.mask(error)
