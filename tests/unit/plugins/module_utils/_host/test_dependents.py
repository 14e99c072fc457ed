# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.service import Systemd

SHOWN = {
    "db.service": "RequiredBy=collector.service idle.service\nBoundBy=\n",
    "collector.service": "ConsistsOf=helper.service\nBoundBy=db.service\n",
}


def test_the_units_that_stopped_with_the_service_start_once_it_runs_again(tmpdir):
    active = {"db.service", "collector.service", "helper.service"}
    started = []

    def run(argv):
        if argv[1] == "start":
            started.extend(argv[4:])
        return Result(0 if argv[-1] in active else 3, SHOWN.get(argv[-1], ""), "")

    first = Systemd("db", None, None, run, str(tmpdir))
    first.hold()
    active.clear()
    first.release()
    assert started == []

    resumed = Systemd("db", None, None, run, str(tmpdir))
    resumed.hold()
    active.add("db.service")
    resumed.release()
    resumed.release()
    assert started == ["collector.service", "helper.service"]
