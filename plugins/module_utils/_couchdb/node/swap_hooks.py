# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the baseline of a node without peers current and safe, from within its swap.

Such a node never enters maintenance mode, where it could not read its users, and would answer right passwords with 401.
It serves until its stop and from its start. So the baseline lacks what clients write between the last reading and the
stop, and must not be recorded again before the role has compared it.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..._swap.hooks import Hooks
from ..api.client import connect_locally
from .baseline import Baseline


class SingleNodeHooks(Hooks):
    """The swap's hooks for a node without peers. options: the option couchdb of node_swap."""

    def __init__(self, options):
        # type: (dict[str, t.Any]) -> None
        params = dict(options["baseline"], password=options["password"])
        self._baseline = Baseline(connect_locally(params), params)

    def before_stop(self, journal):
        # type: (t.Any) -> bool
        """Add the last writes to the baseline, if there is one."""
        try:
            recording = self._baseline.recorded()
            if not recording:
                return False
            self._baseline.keep()
            # The second reading is quick: it queries only the shards that were written during the first.
            for _reading in range(2):
                recording = self._baseline.advanced(recording)
            self._baseline.save(recording, pending=True)
        except (FleetError, EnvironmentError) as error:
            # A rollback must not depend on the failed version's API, so the earlier baseline stays.
            journal.note("the baseline lacks the last writes before the stop: {0}".format(problem_of(error)))
        return True
