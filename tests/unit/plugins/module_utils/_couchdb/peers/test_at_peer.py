# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The verdict on a restart of another server's jobs. integration/couchdb/test_restored_peers.py has real ones."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.peers import at_peer, jobs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError

RESTORED = "http://restored:5984"


class Peer:
    """Its only job has no document."""

    url = "http://peer:5984"

    def all_dbs(self):
        return []

    def api(self):
        return (3, 3, 1)

    def scheduled_jobs(self):
        return [{"id": "abc", "source": RESTORED + "/shop/", "target": self.url + "/shop/"}]


@pytest.mark.parametrize("check_mode", [False, True])
def test_a_job_that_cannot_be_restarted_needs_force(monkeypatch, check_mode):
    monkeypatch.setattr(at_peer.job_progress, "wait", lambda *_arguments: [])

    def restart(force):
        params = {"databases": ["*"], "restart_id": "one", "job_ids": [], "force": force}
        return at_peer.restart(Peer(), [jobs.origin(RESTORED)], params, check_mode, None)

    with pytest.raises(FleetError, match="abc has no document"):
        restart(force=False)
    assert len(restart(force=True)["warnings"]) == 1
