# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A catch-up that release 0.4.0 began can be finished. It had closed one outage, and was killed after two runs of the next."""

import json
import shutil
from pathlib import Path

from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.schedule.servers import NOON, ledger

RECORD = Path(__file__).parents[2] / "fixtures/released/4f06c91b/catch_up.json"
OUTAGES = ((-7200, -7195), (8, 13))


def test_only_the_open_outage_is_left_and_the_format_stays(tmpdir):
    shutil.copy(RECORD, tmpdir)
    record = ledger(tmpdir, *OUTAGES)
    [gap] = record.gaps(30, 0)
    assert gap.outages == [(NOON + 8, NOON + 13, NOON + 43)]
    record.close(gap)
    assert ledger(tmpdir, *OUTAGES).gaps(30, 0) == []
    assert json.loads(tmpdir.join(RECORD.name).read()).keys() == json.loads(RECORD.read_bytes()).keys()
