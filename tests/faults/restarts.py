# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the playbook restart, with hooks, and checks the status of each node."""

from __future__ import annotations

import json

from conftest import own_hosts
from histories.host import Host

V1_CONFIG, V2_CONFIG = "/etc/influxdb/influxdb.conf", "/etc/influxdb/config.toml"


def restart(one, *options, **extra):
    return one.run(*options, playbook="restart", **{"fleet_hosts": one.playbook, **extra})


def begin_restart(one, **extra):
    return one.start(playbook="restart", fleet_hosts=one.playbook, **extra)


def require(run, *statuses):
    assert [node["status"] for _name, node in sorted(run.nodes.items())] == list(statuses), run.text
    assert (run.code == 0) == (set(statuses) <= {"done", "nothing"}), run.text


def hook_file(directory, *tasks):
    (directory / "hook.yml").write_text(json.dumps(tasks))
    return str(directory / "hook.yml")


def host_of(one, node):
    return Host(node, f"dbfleet-{one.name}-{node}", own_hosts(one.inventory)[node]["ansible_host"])
