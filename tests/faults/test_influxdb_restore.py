# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A migration with influxd-ctl restore. The simulator reports an Enterprise version, and a script restores into its servers."""

from __future__ import annotations

import shlex

import influxdb_to_enterprise_fleet as migration
from influxdb_join_fleet import add_names
from influxdb_to_enterprise_fleet import Server, finished
from runs import Run, phrase

server = migration.server

CTL = "/usr/local/bin/influxd-ctl"
SCRIPT = """#!/bin/sh
[ "$2" = -h ] && exec printf '  -db string\\n  -newrf int\\n  -portable\\n'
echo "$*" >> /var/log/restores
[ -e /run/hold ] && [ "$(wc -l < /var/log/restores)" = 2 ] && touch /run/held && while [ -e /run/hold ]; do sleep 0.1; done
[ -e /run/held ] && exit 1
for node in {nodes}; do influxd restore -portable -host $node:8089 -db "$6" "$9" || exit; done
"""
ENTERPRISE = """sed -i s/1.8.11-c1.2.0/1.8.10-c1.8.10/ /usr/bin/influxd*
sed -i s/127.0.0.1:8089/:8089/ /usr/lib/influxdb/lab/enterprise_sim/data.py
systemctl restart {service}"""


def plan(server: Server) -> Run:
    return server.move("--check", influxdb_to_enterprise_influxd_ctl=CTL).wait()


def test_databases_are_restored_once_and_compared(server: Server) -> None:
    """The second restore is interrupted, and then fails, before it has created its database."""
    cluster = server.cluster
    assert cluster
    assert phrase("which cannot restore") in plan(server).message("restore-unavailable")
    for node in cluster.hosts:
        cluster.sh(node, ENTERPRISE.format(service="influxdb-meta" if "meta" in node else "influxdb"))
    for node in server.data_nodes():
        node.wait()
    assert CTL in plan(server).message("restore-unavailable")
    script = SCRIPT.format(nodes=" ".join(map(cluster.address, ("data1", "data2"))))
    server.sh("old1", f"printf %s {shlex.quote(script)} > {CTL}; chmod +x {CTL}; touch /run/hold")
    assert "data1:8088" in plan(server).message("restore-unavailable")
    add_names(server)
    assert plan(server).findings("restore-untested")
    assert not server.sh("old1", "ls -d /var/lib/dbfleet /var/log/restores 2>/dev/null; true")

    killed = server.move(influxdb_to_enterprise_influxd_ctl=CTL)
    killed.wait_until("the second restore", lambda: "held" in server.sh("old1", "ls /run"))
    killed.kill()
    server.sh("old1", "rm /run/hold; ls /var/lib/dbfleet/stage/restore/*/verified.json")

    failed = server.move(influxdb_to_enterprise_influxd_ctl=CTL).wait()
    assert "exit code 1" in failed.nodes["old1"]["reason"], failed.text
    assert not server.sh("old1", "rm /run/held; ls /var/lib/dbfleet/stage")

    waiting = server.move(influxdb_to_enterprise_influxd_ctl=CTL).wait()
    assert (waiting.code, waiting.statuses()) == (0, {"old1": "waiting"}), waiting.text
    assert waiting.plan["nodes"][0]["disk_needed"] > 0
    assert not server.sh("old1", "ls /var/lib/dbfleet/stage")
    restores = server.sh("old1", "cat /var/log/restores").splitlines()
    names = [line.partition(" restore -portable -db ")[2].partition(" -newrf 2 /")[0] for line in restores]
    assert names[1] == names[2] == names[3] and len(set(names)) == len(names) - 2 and all(names), restores

    finished(server, server.move(influxdb_to_enterprise_influxd_ctl=CTL, influxdb_to_enterprise_finish=True).wait())
    assert server.sh("old1", "cat /var/log/restores").splitlines() == restores
