# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps a node without peers in maintenance mode only around its restart, from within the swap.

Such a node has nothing to catch up on. Maintenance mode still gives it an exact baseline, and keeps clients from a version that misreads
the data or admits strangers. The checks for that do not wait for the controller, nor query every database. If one fails, the node stays
in maintenance mode.

A node in maintenance mode answers no client's read. So the node goes on to the mode nolb, in which it answers while /_up keeps it out of
load balancers, and returns to them only if the service comparison has no objection there. The role compares everything afterwards, in
every case.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._errors import FleetError, name_list, problem_of
from ..._service import baseline as service
from ..._swap.hooks import Hooks
from ..._verdict import ACCEPT_PARTIAL
from ..api.client import connect_locally
from ..observe.observer import CouchdbObserver
from .baseline import Baseline
from .node import KEY

try:
    from typing import Any, Dict, Iterable, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


HARMLESS_TO_DATA = (
    "service-changed",
    "jobs-stopped",
    "features-lost",
    "logins-lost",
    "container-changed",
    "clients-cut-off",
    "health-failed",
    ACCEPT_PARTIAL,
)
"""The findings with which the server still gives the right answers, and only to those who may have them."""


def may_answer(finding_ids):
    # type: (Iterable[str]) -> bool
    """Return whether a node without peers may answer direct clients in spite of the findings of a service comparison."""
    return all(id_ in HARMLESS_TO_DATA for id_ in finding_ids)


class StartObserver(CouchdbObserver):
    patience = 2.0
    includes_container = False  # the engine is slow, and this is downtime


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
                problems = self._return_to_service(client, journal)
            if not problems:
                return True
        except (FleetError, EnvironmentError) as error:
            problems = [problem_of(str(error))]
        journal.went_down()
        journal.note(u"clients had to wait for the full comparison: {0}".format(name_list(problems)))
        return False

    def _return_to_service(self, client, journal):
        # type: (Any, Any) -> List[str]
        """Compare the service in the mode nolb, and return the findings that put the node back into maintenance mode."""
        self._set_flag(client, "nolb")
        journal.came_up()
        flag = "true"  # also if the comparison cannot run
        try:
            finding_ids = self._compare_service()
            if not finding_ids:
                flag = "false"
                return []
            if may_answer(finding_ids):
                flag = "nolb"
                journal.note(u"load balancers had to wait for the full comparison: {0}".format(name_list(finding_ids)))
                return []
            return finding_ids
        finally:
            self._set_flag(client, flag)

    def _compare_service(self):
        # type: () -> List[str]
        """Return the ids of the findings."""
        return [finding["id"] for finding in service.compare(StartObserver, self._service, check_mode=True)["findings"]]

    def _problems(self, baseline, is_upgrade):
        # type: (Baseline, bool) -> List[str]
        """Return why the node must stay in maintenance mode. After a rollback, that is only lost data and wider access."""
        if not baseline.recorded():
            return ["there is no baseline"]
        problems = baseline.probe(with_views=is_upgrade and "views-changed" not in self._service["accept"])
        finding_ids = self._compare_service()
        if is_upgrade or not may_answer(finding_ids):
            problems += finding_ids
        return problems

    def _set_flag(self, client, value):
        # type: (Any, str) -> None
        """The ini file keeps the flag, for the start of a rollback."""
        client.set_config(self._data["name"] or "_local", "couchdb", KEY, value, persist=False)
