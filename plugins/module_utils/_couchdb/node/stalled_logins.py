# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Waits while a frozen member stalls the logins of healthy ones.

Each request of an administrator reads two replicas of _users (chttpd_auth_cache.erl). If one of three is in maintenance
mode and another is frozen, that read waits on every member until Erlang drops the frozen one. Anonymous requests are
answered meanwhile, and a request that has timed out still takes effect afterwards (observed on 3.2.2).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from functools import partial

from ..._errors import FleetError

try:
    from typing import Any, Callable  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

DROP_LIMIT = 90
"""Seconds to wait. With the default net_ticktime, Erlang drops a frozen member after 45 to 75."""
PAUSE = 1


class PatientClient(object):
    """The part of a client that sets maintenance mode. Each of these requests is safe to repeat."""

    def __init__(self, client, clock, sleep):
        # type: (Any, Callable[[], float], Callable[[float], Any]) -> None
        self._client = client
        self._clock = clock
        self._sleep = sleep
        self.url = client.url
        self.node_name = partial(self._repeat, client.node_name)
        self.membership = partial(self._repeat, client.membership)
        self.config = partial(self._repeat, client.config)
        self.set_config = partial(self._repeat, client.set_config)

    def _repeat(self, request, *arguments, **options):
        # type: (Callable[..., Any], Any, Any) -> Any
        deadline = self._clock() + DROP_LIMIT
        while self._clock() < deadline:
            try:
                return request(*arguments, **options)
            except FleetError as error:
                if error.facts.get("reason") != "unreachable" or not self._client.responds():
                    raise
            self._sleep(PAUSE)
        raise stalled(self.url)


def stalled(url):
    # type: (str) -> FleetError
    """Return the error for a member that responds only to anonymous requests."""
    return FleetError(
        "{0} is up, but a request that depends on other members got no response".format(url),
        remedy="resume or stop any member whose /_up does not respond. If there is none, raise timeout",
        reason="unreachable",
    )
