# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import subprocess

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import lock
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import lock_commands

RUN = "r1-o'neü.*"


@pytest.mark.parametrize("holder", [RUN, f"{RUN}2"])
def test_only_the_holder_renews_a_lock(tmp_path, holder):
    directory = str(tmp_path / "state $dir")
    held = lock.acquire(directory, {"run_id": holder}, 100.0)["lock"]
    subprocess.getoutput(lock_commands.renewal(directory, RUN))
    assert (lock.last_heartbeat(directory, held) > 100.0) == (holder == RUN)
    assert subprocess.getoutput(lock_commands.check(directory, RUN)) == ("lock=held" if holder == RUN else "lock=lost")
    assert {file.stat().st_mode & 0o777 for file in tmp_path.glob("*/*")} == {0o600}


def test_a_lock_that_is_gone_stays_lost(tmp_path):
    subprocess.getoutput(lock_commands.renewal(str(tmp_path), RUN))
    assert subprocess.getoutput(lock_commands.check(str(tmp_path), RUN)) == "lock=lost"
    assert list(tmp_path.iterdir()) == []
