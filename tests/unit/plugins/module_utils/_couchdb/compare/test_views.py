# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.client import Client
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.transport import Response
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare.views import build
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.answers import Transport, answer

VIEW = {"map": "function (doc) { emit(doc._id); }"}
DESIGNS = {
    "_design/app": {"views": {"lib": {"x": "exports.a = 1"}, "by name": VIEW}},
    "_design/a/b": {"views": {"v": VIEW}},
    "_design/auth": {"validate_doc_update": "function () {}"},
    "_design/code": {"views": {"lib": {"x": "exports.a = 1"}}},
}
ALL = "GET /t%2Fone/_all_docs?include_docs=true&startkey=%22_design/%22&endkey=%22_design0%22"
INFO, OTHER = "GET /t%2Fone/_design/app/_info", "GET /t%2Fone/_design/a%2Fb/_info"
VIEWED = "GET /t%2Fone/_design/app/_view/by%20name?limit=0&reduce=false"
BUILT = answer({"total_rows": 3, "offset": 0, "rows": []})
LATE = Response(
    500, '{"error":"timeout","reason":"The request could not be processed in a reasonable amount of time."}'
)


def pending(number):
    return answer(
        {"name": "x", "view_index": {"updates_pending": {"minimum": number, "preferred": number, "total": number}}}
    )


class Server(Transport):
    """Returns successive responses to the same request and repeats the last. A failure is raised."""

    def request(self, method, url, body=None, anonymous=False, headers=None):
        question = "{0} {1}".format(method, url[len("http://db:5984") :])
        self.asked.append(question)
        found = self.answers[question]
        one = (
            found.pop(0)
            if isinstance(found, list) and len(found) > 1
            else found[0] if isinstance(found, list) else found
        )
        if isinstance(one, Exception):
            raise one
        return one


class Building(object):
    def __init__(self, **answers):
        rows = [{"id": name, "doc": dict(doc, _id=name)} for name, doc in DESIGNS.items()]
        usual = {ALL: answer({"rows": rows}), INFO: [pending(7), pending(4)], OTHER: pending(0), VIEWED: [BUILT]}
        usual["GET /t%2Fone"] = answer({})
        self.server = Server(dict(usual, **answers))
        self.time = 0.0
        self.told = []

    def sleep(self, seconds):
        self.time += seconds

    def run(self, check_mode=False):
        params = {"databases": ["t/one"], "parallel": 1, "limit": 60}
        client = Client(self.server, "http://db:5984", "", retries=0)
        found = build(params, lambda _params: client, check_mode, lambda: self.time, self.sleep, self.told.append)
        return found["databases"]["t/one"]


def test_unbuilt_views_are_requested():
    building = Building()
    assert building.run() == {"changed": True, "design_documents": 2, "failures": {}}
    assert building.server.asked.count(VIEWED) == 1 and len(building.server.asked) == 5


def test_built_views_are_skipped_and_check_mode_builds_nothing():
    assert not Building(**{INFO: pending(0)}).run()["changed"]
    building = Building()
    assert building.run(check_mode=True)["changed"] and VIEWED not in building.server.asked


@pytest.mark.parametrize("late", [LATE, FleetError("Read timed out", reason="unreachable")])
def test_waits_while_the_build_progresses(late):
    left = [pending(number) for number in range(200, 0, -1)]
    building = Building(**{INFO: left, VIEWED: [late] * 90 + [BUILT]})
    assert building.run() == {"changed": True, "design_documents": 2, "failures": {}}
    assert building.time == 180


def test_stalled_or_broken_view_is_reported_without_failing():
    building = Building(**{VIEWED: LATE})
    found = building.run()
    assert "timeout" in found["failures"]["_design/app"] and 60 <= building.time < 65 and not found["changed"]
    found = Building(**{VIEWED: Response(500, '{"error":"unknown_query_language","reason":"erlang"}')}).run()
    assert "erlang" in found["failures"]["_design/app"]


def test_version_without_a_pending_count_is_still_queried():
    silent = answer({"name": "x", "view_index": {"updater_running": False}})
    building = Building(**{INFO: silent})
    assert building.run()["changed"] and VIEWED in building.server.asked


def awaited(sequence, lag):
    return answer({"view_index": {"update_seq": sequence, "updates_pending": {"total": lag}, "waiting_clients": 1}})


def test_the_next_query_follows_when_the_first_is_served_although_clients_write_and_wait():
    building = Building(**{INFO: [awaited(sequence, 50) for sequence in range(100)], VIEWED: [LATE, BUILT]})
    assert building.run()["changed"]
    assert building.time == 100


def test_clients_writes_are_no_progress():
    building = Building(**{INFO: [awaited(0, lag) for lag in range(1, 100)], VIEWED: LATE})
    assert building.run()["failures"]
    assert (building.time, building.server.asked.count(VIEWED)) == (60, 1)
