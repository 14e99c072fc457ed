# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep a node without peers in maintenance mode only around its restart, from within the swap.

Such a node has nothing to catch up on. Maintenance mode still gives it an exact baseline, and keeps clients from a
version that misreads the data or admits strangers. The checks for that do not wait for the controller, nor query every
database. If one fails or cannot run, the node stays in maintenance mode. Only a rollback lets the findings of
HARMLESS_TO_DATA pass.

A node in maintenance mode answers no client's read. So the node goes on to the mode nolb, in which it answers while
/_up keeps it out of load balancers, and the service is compared again. Without findings, the node returns to the load
balancers. With only those of HARMLESS_TO_DATA it stays in nolb, and with any other it goes back to maintenance mode.
The role compares everything afterwards, in every case.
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

    from ..api.client import Client  # noqa: F401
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

# The values of the maintenance flag.
IN_MAINTENANCE = "true"
OUT_OF_BALANCERS = "nolb"
IN_SERVICE = "false"


def may_answer(finding_ids):
    # type: (Iterable[str]) -> bool
    """Return whether a node without peers may answer direct clients in spite of a service comparison's findings."""
    return all(finding_id in HARMLESS_TO_DATA for finding_id in finding_ids)


class StartObserver(CouchdbObserver):
    """The observer for a comparison during the downtime."""

    patience = 2.0
    includes_container = False  # the container engine is slow


class Admission(Hooks):
    """The swap's hooks for a node without peers. options: the option couchdb of node_swap."""

    def __init__(self, options):
        # type: (Dict[str, Any]) -> None
        password = options["password"]
        self._baseline_params = dict(options["baseline"], password=password)
        self._service_params = dict(options["service"], password=password, certificate=None)  # type: Dict[str, Any]

    def turn_clients_away(self, journal):
        # type: (Any) -> bool
        """Enter maintenance mode, and add the last writes to the baseline.

        Return False, without a change, if there is no baseline or the node is in maintenance mode already.
        """
        client = connect_locally(self._baseline_params)
        baseline = Baseline(client, self._baseline_params)
        try:
            recorded = baseline.recorded()
            if not recorded or _is_in_maintenance(client):
                return False
            # Only the shards that change after this reading have to be queried during the downtime.
            while_serving = baseline.advanced(recorded)
            baseline.save(while_serving, pending=True)
            journal.went_down()
            self._set_flag(client, IN_MAINTENANCE)
            final = baseline.advanced(while_serving)
            if final != while_serving:
                baseline.save(final, pending=True)
        except (FleetError, EnvironmentError) as error:
            # A rollback must not depend on the failed version's API, so the earlier baseline stays.
            journal.note("the baseline lacks the last writes before the stop: {0}".format(problem_of(str(error))))
        return True

    def admit_clients(self, journal, is_upgrade):
        # type: (Any, bool) -> bool
        """Take the node out of maintenance mode if its checks pass, and return whether it was taken out."""
        client = connect_locally(self._baseline_params)
        try:
            if not _is_in_maintenance(client):
                return False
            blockers = self._check_and_admit(client, journal, is_upgrade)
        except (FleetError, EnvironmentError) as error:
            blockers = [problem_of(str(error))]
        if not blockers:
            return True
        journal.went_down()
        journal.note(u"clients had to wait for the full comparison: {0}".format(name_list(blockers)))
        return False

    def _check_and_admit(self, client, journal, is_upgrade):
        # type: (Client, Any, bool) -> List[str]
        """Leave maintenance mode and return [], or return why the node is still in it."""
        baseline = Baseline(client, self._baseline_params)
        blockers = self._blockers_in_maintenance(baseline, is_upgrade)
        if blockers:
            return blockers
        baseline.keep()
        return self._return_to_service(client, journal)

    def _blockers_in_maintenance(self, baseline, is_upgrade):
        # type: (Baseline, bool) -> List[str]
        """Return why the node must stay in maintenance mode.

        After an upgrade, that is any difference. After a rollback, views are not probed, and findings that are all
        harmless to data do not count: what remains is lost data and wider access.
        """
        if not baseline.recorded():
            return ["there is no baseline"]
        with_views = is_upgrade and "views-changed" not in self._service_params["accept"]
        blockers = baseline.probe(with_views)
        finding_ids = self._compare_service()
        if is_upgrade or not may_answer(finding_ids):
            blockers += finding_ids
        return blockers

    def _return_to_service(self, client, journal):
        # type: (Client, Any) -> List[str]
        """Compare the service in the mode nolb, and return the findings that put the node back into maintenance."""
        self._set_flag(client, OUT_OF_BALANCERS)
        journal.came_up()
        flag = IN_MAINTENANCE  # also if the comparison cannot run
        try:
            finding_ids = self._compare_service()
            if not finding_ids:
                flag = IN_SERVICE
                return []
            if may_answer(finding_ids):
                flag = OUT_OF_BALANCERS
                journal.note(u"load balancers had to wait for the full comparison: {0}".format(name_list(finding_ids)))
                return []
            return finding_ids
        finally:
            self._set_flag(client, flag)

    def _compare_service(self):
        # type: () -> List[str]
        """Compare the service with its baseline, and return the ids of the findings."""
        comparison = service.compare(StartObserver, self._service_params, check_mode=True)
        return [finding["id"] for finding in comparison["findings"]]

    def _set_flag(self, client, value):
        # type: (Client, str) -> None
        """Set the maintenance flag in the server's memory only."""
        node = self._baseline_params["name"] or "_local"
        # The ini file keeps its flag, for the start of a rollback.
        client.set_config(node, "couchdb", KEY, value, persist=False)


def _is_in_maintenance(client):
    # type: (Client) -> bool
    return client.up()["status"] == "maintenance_mode"
