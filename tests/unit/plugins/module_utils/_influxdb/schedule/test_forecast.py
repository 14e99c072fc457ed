# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import pwd

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import Probe, ProbeResult
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.forecast import EmptyServer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.server import Server2
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.host import Limits

ME = pwd.getpwuid(os.getuid()).pw_name
SCRIPT = "echo 'msg=Listening service=tcp-listener transport=http addr=:0 port=1'; exec /bin/sleep 60"
PARAMS = {"user": ME, "service": None, "url": "http://live", "certificate": None}


@pytest.mark.parametrize(
    "create", [lambda home: EmptyServer("/bin/sh", ME), lambda home: Server2("/bin/sh", PARAMS, home, 0)]
)
def test_a_test_server_that_listens_early_is_up_only_when_its_ping_says_so(tmpdir, monkeypatch, create):
    statuses = [503, 503, 204]
    monkeypatch.setattr(Probe, "request", lambda *_arguments: ProbeResult(statuses.pop(0), "", ""))
    with create(str(tmpdir / "home")) as server:
        server.launch(["-c", SCRIPT], {}, Limits(0, 0))
        assert server.wait(60)
    assert statuses == []
