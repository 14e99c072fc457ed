# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A data node without a request log notices a rejected writer by its counters. An OSS server stands in for it."""

import client_usage
from client_usage import call, post, repeating

from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients import failures
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe.cluster_observer import DataNodeObserver
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.baseline import check_clients
from dbfleet_lab.shell import wait_until

start = client_usage.start


def test_a_rejected_writer_is_told_from_one_that_stays_with_other_nodes(start, monkeypatch):
    monkeypatch.setattr(failures, "MAX_PAUSE", 2)
    monkeypatch.setattr(client_usage, "observer_of", lambda _product: DataNodeObserver)
    server = start({"log-enabled": False})

    def check():
        options = {"backup_dir": str(server.directory / "backup"), "period": 3600}
        login = dict(zip(("username", "password"), client_usage.ADMIN, strict=True))
        return check_clients({**options, **login}, client_usage.observer_of)["rejected"]

    with repeating(lambda: post(server)):
        wait_until("the writer is served", lambda: post(server) == 204)
        call(server, "recorded", earlier={"uses": [], "time": 0})
    server.restart()
    assert not call(server, "compared")["clients"]["problems"]
    assert not check()
    with repeating(lambda: post(server, data="malformed")):
        assert "wrote steadily to /write" in check()
