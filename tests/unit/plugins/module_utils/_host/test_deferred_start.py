# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.deferred_start import DeferredStart


def test_the_timer_and_the_run_remove_the_same_files(tmpdir):
    commands = []
    deferral = DeferredStart("keepalived", lambda argv: commands.append(argv[1]) or Result(0, "", ""), str(tmpdir))
    deferral.begin(60, "haproxy")
    written = [str(path) for path in tmpdir.visit() if path.isfile()]
    resume = tmpdir.join("dbfleet-deferred-keepalived.service").read()
    assert [path in resume for path in written] == [True] * 3
    assert "systemctl start haproxy.service && systemctl start keepalived.service" in resume

    deferral.end()
    deferral.end()
    assert (tmpdir.listdir(), commands) == ([], ["daemon-reload", "stop", "daemon-reload"])


def test_a_name_cannot_become_a_command():
    with pytest.raises(FleetError, match="not the name of a service"):
        DeferredStart("keepalived; true")
