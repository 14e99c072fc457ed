# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Waits while a member is up but leaves requests unanswered, as when a frozen one stalls the logins of healthy ones.

Each request of an administrator reads two replicas of _users (chttpd_auth_cache.erl). If one of three is in maintenance
mode and another is frozen, that read waits on every member until Erlang drops the frozen one. Anonymous requests are
answered meanwhile, and a request that has timed out still takes effect afterwards (observed on 3.2.2).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from functools import partial

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._http.connection import Unreachable

DROP_LIMIT = 90
"""Seconds to wait. With the default net_ticktime, Erlang drops a frozen member after 45 to 75."""
PAUSE = 1
REPEATABLE = (
    "all_dbs",
    "config",
    "membership",
    "node_name",
    "security",
    "set_config",
    "shard_checkpoints",
    "shard_info",
    "shard_last_seq",
    "shard_maps",
    "shards",
    "sync_shards",
    "system",
)
"""The client's methods that are cheap for the server, and safe to repeat."""


class PatientClient(object):
    """A client for work on a node that is out of service, where one lost response must not end the run."""

    def __init__(self, client, clock, sleep):
        # type: (t.Any, t.Callable[[], float], t.Callable[[float], t.Any]) -> None
        self._client = client
        self._clock = clock
        self._sleep = sleep

    def __getattr__(self, name):
        # type: (str) -> t.Any
        attribute = getattr(self._client, name)
        if name in REPEATABLE:
            return partial(self._repeat, attribute)
        return attribute

    def node_local(self, method, *arguments, **options):
        # type: (str, t.Any, t.Any) -> t.Any
        """Repeat only reads. A write that has timed out could still replace a later one."""
        if method == "GET":
            return self._repeat(self._client.node_local, method, *arguments, **options)
        return self._client.node_local(method, *arguments, **options)

    def _repeat(self, request, *arguments, **options):
        # type: (t.Callable[..., t.Any], t.Any, t.Any) -> t.Any
        deadline = self._clock() + DROP_LIMIT
        while True:
            try:
                return request(*arguments, **options)
            except Unreachable as error:
                if not self._is_stall(error):
                    raise
                self._sleep(PAUSE)
                if self._clock() >= deadline:
                    raise self._final_error(error)

    def _is_stall(self, error):
        # type: (Unreachable) -> bool
        """Return whether a request got no response although its server is up."""
        if self._is_of_node_local_port(error) and not error.has_timed_out:  # the port is closed
            return False
        return bool(self._client.responds())

    def _final_error(self, error):
        # type: (Unreachable) -> FleetError
        """Return the error for a stall that has lasted. The node-local port does not depend on other members."""
        if self._is_of_node_local_port(error):
            return error
        return stalled(self._client.url)

    def _is_of_node_local_port(self, error):
        # type: (Unreachable) -> bool
        """Before 3.0, shards are read on a port of their own."""
        return _port_of(error.url) != _port_of(self._client.url)


def _port_of(url):
    # type: (str) -> str
    return url.rpartition(":")[2]


def stalled(url):
    # type: (str) -> FleetError
    """Return the error for a member that responds only to anonymous requests."""
    return FleetError(
        "{0} is up, but a request that depends on other members got no response".format(url),
        remedy="resume or stop any member whose /_up does not respond. If there is none, raise timeout",
        reason="unreachable",
    )
