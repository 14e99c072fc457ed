# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The journal of release 0.5.0 still tells which run has failed with a package, and which has installed another."""

import subprocess
from pathlib import Path

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import history

STATE_DIR = Path(__file__).parents[2] / "fixtures/released/77db4ec4"


def test_both_attempts_are_read():
    output = subprocess.check_output(["sh", "-c", history.query(str(STATE_DIR))], text=True)
    attempts = history.read_attempts(output)
    assert history.earlier_failure(attempts, "1.12.4", "a" * 64).failed_phase == "upgrade"
    assert history.earlier_failure(attempts, "1.12.4", "b" * 64) is None
    change = {"id": "1.8.10-to-1.12.4", "target": "1.12.4"}
    assert history.installation(attempts, "1.12.4", change).run_id == "20270102T020000Z-2"
