# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Logins that print before and after each command."""

from __future__ import annotations

NOISE = "printf Welcome; printf Warning >&2; trap 'printf Bye; printf Bye >&2' EXIT"


def test_a_node_with_a_noisy_login_and_logout_is_upgraded_and_rolled_back(fleet):
    """Modules are copied to the node, and run in a terminal. sudo starts a login shell."""
    one = fleet("--hardened", "077", "--data", "none", ansible_become_flags="-H -S -n -i")
    one.sh("influx1", f'echo "{NOISE}" | tee /home/deploy/.bashrc; echo "echo Welcome, root" > /root/.bash_profile')
    run = one.run()
    assert run.statuses() == {"influx1": "done"}, run.text
    back = one.run(playbook="rollback", fleet_hosts="influxdb")
    assert back.statuses() == {"influx1": "done"}, back.text
    assert one.version("influx1") == "1.3.9"
