# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A trial server for users' queries, which any of them may overload or crash.

It starts with the first query. After a query that has not ended, it is killed, and the next one gets a fresh server.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..._host.job import monotonic
from ..api.query import TimedOut
from ..schedule.tasks import TaskServer
from ..server.rehearsal import Exited
from ..v2.api2 import connect
from .queries import FluxQuery, Reading, read, read_flux

CRASH_SECONDS = 1
"""How long a server that has stopped responding may take to exit."""


class QueryServer(object):
    """The server of one version.

    prepare() returns a Server on a fresh clone. start(server) starts it, and returns the options that reach it.
    version: the one that it must report, or None for any. start_error: why it could not start, or "".
    """

    def __init__(self, prepare, start, version=None):
        # type: (t.Callable[[], t.Any], t.Callable[[t.Any], dict[str, t.Any]], t.Any) -> None
        self._prepare = prepare
        self._start = start
        self._version = version
        self._server = None  # type: t.Any
        self._options = {}  # type: dict[str, t.Any]
        self.start_error = ""

    def read(self, query):
        # type: (t.Any) -> Reading
        """Return the rows of a query, or why there are none."""
        self.open()
        if self.start_error:
            return Reading(error=self.start_error, is_unfinished=True)

        begun = monotonic()
        try:
            if isinstance(query, FluxQuery):
                return read_flux(TaskServer(dict(self._options, timeout=query.seconds)), query)
            return read(self.client(query.seconds), query)
        except FleetError as error:
            return self._failed(error, monotonic() - begun)

    def attempt(self, action, seconds, *arguments):
        # type: (t.Callable[..., t.Any], float, *t.Any) -> t.Any
        """Return action(options, *arguments), whose options reach the server. Raises FleetError with only the cause."""
        self.open()
        if self.start_error:
            raise FleetError(self.start_error)
        try:
            return action(dict(self._options, timeout=seconds), *arguments)
        except FleetError as error:
            raise FleetError(self._failed(error, 0).error)

    def client(self, seconds):
        # type: (float) -> t.Any
        """Return a client with a timeout. Raises FleetError."""
        self.open()
        if self.start_error:
            raise FleetError(self.start_error)
        return connect(dict(self._options, timeout=seconds))

    def close(self):
        # type: () -> None
        if self._server:
            self._server.stop()
        self._server = None

    def open(self):
        # type: () -> None
        """Start the server unless it runs. A failure becomes start_error."""
        if self._server or self.start_error:
            return
        try:
            self._server = self._prepare()
            self._options = self._start(self._server)
            if self._version and connect(self._options).version != self._version:
                raise FleetError("its binary has been replaced by another version")
        except (FleetError, EnvironmentError) as error:
            self.close()
            self.start_error = _cause(error)

    def _failed(self, error, seconds):
        # type: (FleetError, float) -> Reading
        """Return the reading of a query that has raised an error."""
        if isinstance(error, TimedOut):  # a crash after our hanging up would not be the query's fault
            self.close()
            return Reading((), seconds, _cause(error) + "; a higher influxdb_timeout allows more", is_unfinished=True)

        ending = self._ending()
        if ending:
            self.close()
            has_crashed = isinstance(ending, Exited)  # otherwise it has reached a limit of the trial
            return Reading((), seconds, _cause(ending), is_unfinished=not has_crashed)
        if error.facts.get("reason") == "unreachable":
            self.close()
            return Reading((), seconds, _cause(error), is_unfinished=True)
        return Reading((), seconds, _cause(error))

    def _ending(self):
        # type: () -> t.Optional[FleetError]
        """Return why the server has ended, or None if it runs."""
        try:
            self._server.ensure_running(CRASH_SECONDS)
        except FleetError as ending:
            return ending
        return None


def _cause(error):
    # type: (t.Any) -> str
    """Return an error without the statement and without a remedy."""
    if isinstance(error, EnvironmentError):
        return str(error)
    return getattr(error, "error", None) or problem_of(error)
