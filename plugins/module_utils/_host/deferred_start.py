# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps a systemd service from starting after a reboot, until a run has verified the node or a delay has passed.

A drop-in makes every start a successful no-op, and lets that attempt start a timer instead. The service stays enabled.
If the run does not end the deferral, the timer does: it removes all three files and starts the service. So a node
returns to service even if the controller never comes back.

The drop-in is written last and removed first, so it never blocks a start without its timer.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from . import files, links
from .command import run_command

UNITS = "/etc/systemd/system"
UNIT_NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.@:-]*\Z")

DROP_IN = """\
# Written by dbfleet.upgrade.restart. {timer} removes it.
[Unit]
ConditionPathExists=!{drop_in}
Wants={timer}
"""
TIMER = """\
[Unit]
Description=End the deferral of {unit} if dbfleet.upgrade.restart does not

[Timer]
OnActiveSec={seconds}
AccuracySec=1
RemainAfterElapse=no
"""
RESUME = """\
[Unit]
Description=Start {unit}, which dbfleet.upgrade.restart has deferred

[Service]
Type=oneshot
ExecStart=/bin/sh -c 'rm -f {paths}; systemctl daemon-reload; systemctl start {needed} && systemctl start {unit}'
"""


def _unit_of(service):
    # type: (str) -> str
    if not UNIT_NAME.match(service):
        raise FleetError("{0!r} is not the name of a service".format(service), "letters, digits and _ . @ : -")
    return service if service.endswith(".service") else service + ".service"


class DeferredStart(object):
    """The deferral of one service."""

    def __init__(self, service, run=run_command, directory=UNITS):
        # type: (str, t.Callable[[list[str]], t.Any], str) -> None
        self._unit = _unit_of(service)
        self._run = run
        name = "dbfleet-deferred-" + self._unit[: -len(".service")].replace("@", "-")
        self._timer = name + ".timer"
        self._drop_in = os.path.join(directory, self._unit + ".d", "dbfleet-deferred.conf")
        self._timer_path = os.path.join(directory, self._timer)
        self._resume_path = os.path.join(directory, name + ".service")
        self._paths = [self._drop_in, self._timer_path, self._resume_path]

    def exists(self):
        # type: () -> bool
        return any(os.path.exists(path) for path in self._paths)

    def begin(self, seconds, needed):
        # type: (int, str) -> None
        """Defer each start by so many seconds. needed: the service that must run before this one may."""
        self.end()  # the timer of an interrupted run may be about to elapse
        resume = RESUME.format(unit=self._unit, needed=_unit_of(needed), paths=" ".join(self._paths))
        _write(self._resume_path, resume)
        _write(self._timer_path, TIMER.format(unit=self._unit, seconds=seconds))
        _write(self._drop_in, DROP_IN.format(timer=self._timer, drop_in=self._drop_in))
        self._reload()

    def end(self):
        # type: () -> None
        """Let the service be started again. This does not start it."""
        if not self.exists():
            return
        files.remove_file(self._drop_in)
        self._run(["systemctl", "stop", self._timer])  # which fails if it was never loaded
        files.remove_file(self._timer_path)
        files.remove_file(self._resume_path)
        directory = os.path.dirname(self._drop_in)
        if os.path.isdir(directory) and not os.listdir(directory):
            os.rmdir(directory)
        self._reload()

    def _reload(self):
        # type: () -> None
        result = self._run(["systemctl", "daemon-reload"])
        if result.rc:
            raise FleetError("systemctl daemon-reload has failed: {0}".format(result.err.strip()))


def _write(path, text):
    # type: (str, str) -> None
    links.make_dirs(os.path.dirname(path), 0o755)
    with files.replacing(path, mode=0o644) as stream:
        stream.write(text.encode("ascii"))
    files.sync_path(os.path.dirname(path))
