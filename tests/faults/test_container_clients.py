# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Containers whose server works after the start, but not for its clients: health checks, names and published ports."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from dataclasses import replace

import engines
from conftest import PODMAN, Fleet
from engines import SECRET, Definition, Server
from influxdb2_fleet import NODE
from runs import FindingId, Run
from swaps import SwapStep, kill_run_and_swap

from dbfleet_lab.containers.node import container_name
from dbfleet_lab.shell import wait_until

pytestmark = engines.needs_engines

KINDS = {"container", "published", "reachable", "health"}


def compose_with_check(server: Server, command: str, *more_ports: str) -> Definition:
    """Return a Compose project with an alias and a health check, whose command has a secret."""
    definition = engines.compose(server)
    check = {"test": ["CMD-SHELL", f"{command} # {SECRET}"], "interval": "2s", "retries": 2}
    lines = [
        f"    healthcheck: {json.dumps(check)}",
        "    networks: {default: {aliases: [database]}}",
        "    ports:",
        *(f'      - "{port}"' for port in more_ports),
    ]
    return replace(definition, text=definition.text.replace("    ports:", "\n".join(lines)))


def changes_after(run: Run, status: str) -> list[str]:
    """Require a node's status and a complete comparison without secrets, and return the container's differences."""
    (node,) = run.nodes.values()
    assert node["status"] == status, run.text
    assert set(node["service"]["compared"]) >= KINDS, node["service"]
    assert not run.exposed(SECRET)
    return [f"{change['status']}: {change['text']}" for change in node["service"]["changes"] if change["kind"] in KINDS]


def test_a_check_that_fails_after_the_start_rolls_back(fleet: Callable[..., Fleet]) -> None:
    """The check depends on the version only once a hook has run, so that no test before the stop can find it."""
    flags = "/var/lib/influxdb"
    check = f"test ! -e {flags}/broken && (test ! -e {flags}/strict || influxd version | grep -q v1.8)"
    host = engines.influxdb(fleet, "1.8.10", "1.12.4", lambda server: compose_with_check(server, check, "8088"))
    hook = host.folder / "hook.yml"
    hook.write_text(f"- ansible.builtin.command: docker exec influxdb touch {flags}/strict\n", encoding="utf-8")

    run = host.run(fleet_hook_before_node=str(hook))
    (moved,) = changes_after(run, "rolled_back")
    assert moved.startswith("announced: ") and "8088/tcp" in moved
    assert "8088/tcp" in run.message("container-port-moves")
    assert FindingId("health-failed") in run.nodes[NODE]["reason"] and "exit code 1" in run.nodes[NODE]["reason"]
    host.require("1.8.10")

    host.inside(NODE, "touch", f"{flags}/broken")
    wait_until("Docker notices", lambda: host.sh(NODE, "docker ps --quiet --filter health=unhealthy").strip())
    status = host.run(playbook="status")
    (node,) = status.status_nodes
    assert (node["health"], node["container_health"]) == ("degraded", "unhealthy")
    assert status.drift("container-unhealthy")


AFTER_START = """\
#!/bin/sh
# With the new version, the container gets another network, and its network loses its DNS.
nft add table inet names
nft flush table inet names
if podman inspect --format '{{.ImageName}}' influxdb | grep -q 2.9.1 && test -e /srv/interfere; then
    nft add chain inet names input '{ type filter hook input priority -10; }'
    nft add rule inet names input udp dport 53 reject
    podman network connect other influxdb
fi
"""


def quadlet_with_network(server: Server) -> Definition:
    definition = engines.quadlet(server)
    settings = "Network=front\nHealthCmd=curl -f localhost:8086/ping\n[Service]\nExecStartPost=/bin/sh /srv/after-start"
    first = (
        f"podman network create front && podman network create other && touch /srv/after-start && {definition.again}"
    )
    return replace(definition, first=first, text=definition.text.replace("[Service]", settings))


def test_each_start_is_compared_with_the_old_container(fleet: Callable[..., Fleet]) -> None:
    """The starts are those of a recovery, an upgrade and its automatic rollback."""
    host = engines.influxdb(fleet, "2.7.12", "2.9.1", quadlet_with_network)
    PODMAN.write(container_name(host.name, NODE), "/srv/after-start", AFTER_START)

    kill_run_and_swap(host, host.start, SwapStep("start"))
    assert changes_after(host.run(playbook="recover"), "done") == []

    host.sh(NODE, "touch /srv/interfere")
    run = host.run()
    assert changes_after(run, "rolled_back") == []
    reason = run.nodes[NODE]["reason"]
    assert re.search(r"other: \w+ -> connected", reason)
    assert re.search(r'"influxdb".* front: .*DNS', reason)
    host.require("2.7.12")


def test_couchdb_passes_its_usual_check(fleet: Callable[..., Fleet]) -> None:
    check = "curl -f localhost:5984/_up"
    host = engines.couchdb(fleet, "3.3.1", "3.5.2", lambda server: compose_with_check(server, check), nodes=1)
    assert changes_after(host.run(), "done") == []
    assert changes_after(host.roll_back(), "done") == []
