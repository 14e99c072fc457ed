# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When a replication job counts as caught up."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.peers import job_progress, jobs


def statistics(pending, checked=0, through="9-x", newest="9-x"):
    return {"changes_pending": pending, "revisions_checked": checked, "through_seq": through, "source_seq": newest}


def moving(pending, checked_by_poll):
    return [statistics(pending, checked) for checked in checked_by_poll]


NO_BATCH = statistics(None, through=0, newest=0)
RESUMED = statistics(None, newest=0)


@pytest.mark.parametrize(
    ("polls", "expected"),
    [
        pytest.param([statistics(0)], [True], id="nothing pending"),
        pytest.param([statistics(0, through="5-x"), statistics(0)], [False, True], id="earlier batch at work"),
        pytest.param(moving(None, [1, 2, 3]), [False] * 3, id="no count yet"),
        pytest.param([NO_BATCH] * 3, [False] * 3, id="slow first batch"),
        pytest.param([RESUMED] * 3, [False, False, True], id="idle without a count"),
        pytest.param([statistics(None, through="5-x")] * 3, [False] * 3, id="stalled without a count"),
        pytest.param([statistics(0), statistics(9, through="5-x")], [True, True], id="later changes"),
        pytest.param([statistics(7)] * 3, [False] * 3, id="stalled"),
        pytest.param(moving(7, [10, 16, 17]), [False, False, True], id="busy source"),
        pytest.param(moving(900, [0, 1000]), [False, False], id="large count"),
    ],
)
def test_statistics_that_are_forty_seconds_apart(polls, expected):
    now = [0]
    progress = job_progress.Progress(clock=lambda: now[0])
    verdicts = []
    for info in polls:
        verdicts.append(progress.has_caught_up(info))
        now[0] += 40
    assert verdicts == expected


def test_an_uncertain_job_still_names_its_rejected_documents(monkeypatch):
    monkeypatch.setattr(job_progress, "QUIET_SECONDS", 0)
    entry = {"state": "running", "info": dict(statistics(900), doc_write_failures=2)}
    outcome = job_progress._outcome(entry, job_progress.Progress(is_filtered=True))
    expected = "has a filter, and may still be catching up, and had 2 of its documents rejected by the target"
    assert (outcome["problem"], outcome["may_lag"]) == (expected, True)


def test_without_a_scheduler_no_job_passes():
    class Server(object):
        def api(self):
            return [2, 0, 0]

    job = jobs.Job("_replicator", {"_id": "in", "source": "http://peer/db", "target": "http://own/db"}, {})
    [found] = job_progress.wait(Server(), [job], False, pause=None)
    assert (found["name"], found["error"], found["is_done"]) == ("_replicator/in", "no_scheduler", False)
