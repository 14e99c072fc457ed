# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A data node without a request log notices a rejected writer by its counters. An OSS server stands in for it."""

import test_clients
from test_clients import call, post, repeating, start  # noqa: F401  # pylint: disable=unused-import

from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients import failures
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe.cluster_observer import DataNodeObserver
from dbfleet_lab.shell import wait_until


def test_a_rejected_writer_is_told_from_one_that_stays_with_other_nodes(start, monkeypatch):  # noqa: F811 (the fixture)
    monkeypatch.setattr(failures, "MAX_PAUSE", 2)
    monkeypatch.setattr(test_clients, "observer_of", lambda _product: DataNodeObserver)
    server = start({"log-enabled": False})

    def check():
        options = {"backup_dir": str(server.directory / "backup"), "period": 3600}
        login = dict(zip(("username", "password"), test_clients.ADMIN, strict=True))
        return test_clients.check_clients({**options, **login}, test_clients.observer_of)["rejected"]

    with repeating(lambda: post(server)):
        wait_until("the writer is served", lambda: post(server) == 204)
        call(server, "recorded", earlier={"uses": [], "time": 0})
    server.restart()
    assert not call(server, "compared")["clients"]["problems"]
    assert not check()
    with repeating(lambda: post(server, data="malformed")):
        assert "wrote steadily to /write" in check()
