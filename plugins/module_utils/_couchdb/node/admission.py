# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps a node without peers in maintenance mode only around its restart, from within the swap.

Such a node has nothing to catch up on. Maintenance mode still gives it an exact baseline, and keeps clients from a version that misreads
the data or admits strangers. The checks for that do not wait for the controller, nor query every database. If one fails, the node stays
in maintenance mode. The role compares everything afterwards, in either case.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._errors import FleetError, name_list, problem_of
from ..._service import baseline as service
from ..._swap.hooks import Hooks
from ..api.client import connect_locally
from ..observe.observer import CouchdbObserver
from .baseline import Baseline
from .node import KEY

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


class StartObserver(CouchdbObserver):
    patience = 2.0


class Admission(Hooks):
    """options: the option couchdb of node_swap."""

    def __init__(self, options):
        # type: (Dict[str, Any]) -> None
        self._data = dict(options["baseline"], password=options["password"])
        self._service = dict(options["service"], password=options["password"], certificate=None)  # type: Dict[str, Any]

    def turn_clients_away(self, journal):
        # type: (Any) -> bool
        """A rollback must not depend on the failed version's API, so an error leaves the earlier baseline."""
        client = connect_locally(self._data)
        baseline = Baseline(client, self._data)
        try:
            copies = baseline.recorded()
            if not copies or client.up()["status"] == "maintenance_mode":
                return False
            copies = baseline.advanced(copies)
            baseline.save(copies, pending=True)
            journal.went_down()
            self._set_flag(client, "true")
            last = baseline.advanced(copies)
            if last != copies:
                baseline.save(last, pending=True)
        except (FleetError, EnvironmentError) as error:
            journal.note("the baseline lacks the last writes before the stop: {0}".format(problem_of(str(error))))
        return True

    def admit_clients(self, journal, is_upgrade):
        # type: (Any, bool) -> bool
        client = connect_locally(self._data)
        try:
            if client.up()["status"] != "maintenance_mode":
                return False
            baseline = Baseline(client, self._data)
            problems = self._problems(baseline, is_upgrade)
            if not problems:
                baseline.keep()
                self._set_flag(client, "false")
                journal.came_up()
                return True
        except (FleetError, EnvironmentError) as error:
            problems = [problem_of(str(error))]
        journal.went_down()
        journal.note(u"clients had to wait for the full comparison: {0}".format(name_list(problems)))
        return False

    def _problems(self, baseline, is_upgrade):
        # type: (Baseline, bool) -> List[str]
        """After a rollback, only lost data and wider access keep clients away."""
        if not baseline.recorded():
            return ["there is no baseline"]
        found = baseline.probe(with_views=is_upgrade and "views-changed" not in self._service["accept"])
        findings = service.compare(StartObserver, self._service, check_mode=True)["findings"]
        return found + [one["id"] for one in findings if is_upgrade or one["id"].startswith("access-")]

    def _set_flag(self, client, value):
        # type: (Any, str) -> None
        """The ini file keeps the flag, for the start of a rollback."""
        client.set_config(self._data["name"] or "_local", "couchdb", KEY, value, persist=False)
