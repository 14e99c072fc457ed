# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Failed and refused upgrades of load balancers. The virtual address must keep responding."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest
from conftest import Fleet
from haproxy_fleet import address, holds, package, running, start, upgrade, version
from runs import FindingId, phrase
from triggers import after, has_reached, kill_at, step

from dbfleet_lab.clients.influxdb_load import Prober
from dbfleet_lab.shell import wait_until

OUT = "grep -so cloudant_lb /var/lib/dbfleet/change.json"


@pytest.fixture
def pair(fleet: Callable[..., Fleet]) -> Fleet:
    return start(fleet)


def is_untouched(pair: Fleet, node: str) -> bool:
    return running(pair, node) == ["active", "active"] and version(pair, node) == "2.6.12"


@pytest.mark.sample
def test_a_version_that_cannot_start_is_rolled_back_while_the_other_serves(pair: Fleet) -> None:
    with Prober(address(pair), 5984, "/_up", 200, interval=0.1) as prober:
        run = upgrade(pair, fleet_package=package("2.6.13", "bad"))
    assert run.code != 0
    assert run.statuses() == {"lb1": "rolled_back", "lb2": "held"}
    assert "Cannot create the listeners" in run.nodes["lb1"]["outcome"]["reason"]
    assert is_untouched(pair, "lb1") and is_untouched(pair, "lb2")
    assert holds(pair, "lb1")
    assert prober.downtime < 5, prober.outages
    assert pair.sh("lb1", f"{OUT}; ls /var/lib/dbfleet/lock 2>/dev/null || true") == ""
    assert any(phrase("was polled") in note for note in run.nodes["lb1"]["swap"]["notes"])


def test_a_rollback_after_a_failed_hook_fails_over_first(pair: Fleet, tmp_path: Path) -> None:
    """Each start of HAProxy logs whether the balancer is out of service, because the downtime alone is too short to show it."""
    unit = "/etc/systemd/system/haproxy.service.d"
    log = f"ExecStartPre=/bin/sh -c '{OUT} && ! pgrep -x keepalived && echo out >> /starts || echo in >> /starts'"
    pair.sh("lb1", f'mkdir -p {unit}; printf "[Service]\\n{log}\\n" > {unit}/log.conf; systemctl daemon-reload')
    (tmp_path / "hook.yml").write_text("- fail:")
    with Prober(address(pair), 5984, "/_up", 200, interval=0.1) as prober:
        run = upgrade(pair, fleet_hook_after_node=str(tmp_path / "hook.yml"))
    assert run.statuses() == {"lb1": "rolled_back", "lb2": "held"}, run.text
    assert [phase["phase"] for phase in run.nodes["lb1"]["timeline"] if phase["status"] == "failed"] == ["after_node"]
    assert set(pair.sh("lb1", "cat /starts").split()) == {"out"}
    assert not has_reached(run, step("cloudant_lb.continue_if_automatic"))
    assert prober.downtime < 5, prober.outages
    assert is_untouched(pair, "lb1") and is_untouched(pair, "lb2") and holds(pair, "lb1")
    assert pair.sh("lb1", f"{OUT}; ls /var/lib/dbfleet/lock 2>/dev/null || true") == ""


def test_a_rollback_that_is_killed_after_its_swap_is_still_compared(pair: Fleet, tmp_path: Path) -> None:
    (tmp_path / "hook.yml").write_text("- fail:")
    run = pair.start(playbook="cloudant_lb", fleet_hook_after_node=str(tmp_path / "hook.yml"))
    kill_at(run, step("cloudant_lb.verify_restored_version"))
    config = "/etc/haproxy/haproxy.cfg"  # only the process has the open page, so it is no operator's edit
    pair.sh("lb1", f"sed -i.own '/stats auth/d' {config}; systemctl restart haproxy; mv {config}.own {config}")
    refused = pair.run(playbook="recover", fleet_hosts="lb1")
    assert refused.code != 0 and FindingId("access-anonymous") in refused.nodes["lb1"]["reason"], refused.text
    assert running(pair, "lb1") == ["active", "inactive"]
    pair.sh("lb1", "systemctl restart haproxy")
    back = pair.run(playbook="recover", fleet_hosts="lb1")
    assert back.code == 0 and "anonymous" in back.nodes["lb1"]["service"]["compared"], back.text
    assert is_untouched(pair, "lb1") and holds(pair, "lb1")


def test_a_configuration_that_the_new_version_refuses_stops_all_before_anything_is_touched(pair: Fleet) -> None:
    run = upgrade(pair, fleet_package=package("2.6.13", "strict"))
    assert run.code != 0
    assert "unknown keyword 'monitor-uri'" in run.report["nodes"][0]["outcome"]["reason"]
    assert is_untouched(pair, "lb1") and is_untouched(pair, "lb2")


def test_the_last_balancer_is_left_alone_unless_that_is_accepted(pair: Fleet) -> None:
    pair.sh("lb2", "systemctl stop haproxy")
    refused = upgrade(pair, fleet_hosts="lb1")
    assert refused.code != 0
    assert refused.findings("last-balancer")
    assert is_untouched(pair, "lb1")
    accepted = upgrade(pair, fleet_hosts="lb1", fleet_accept=["last-balancer"])
    assert accepted.code == 0, accepted.text
    assert version(pair, "lb1") == "2.6.13"
    assert holds(pair, "lb1")


def test_a_controller_that_is_killed_in_one_phase_after_the_other(pair: Fleet) -> None:
    keepalived_stopped = after(step("cloudant_lb.stop_keepalived"))
    for moment in (keepalived_stopped, step("cloudant_lb.install"), after(step("cloudant_lb.compare_service"))):
        kill_at(pair.start(playbook="cloudant_lb"), moment)
    again = upgrade(pair)
    assert again.code == 0, again.text
    for node in ("lb1", "lb2"):
        assert version(pair, node) == "2.6.13"
        assert running(pair, node) == ["active", "active"]
        assert pair.sh(node, f"{OUT}; ls /var/lib/dbfleet/lock 2>/dev/null || true") == ""
    assert holds(pair, "lb1")


def test_recover_puts_a_balancer_back_into_service(pair: Fleet) -> None:
    kill_at(pair.start(playbook="cloudant_lb"), after(step("cloudant_lb.wait_for_failover")))
    assert "active" not in running(pair, "lb1")[1:]
    back = pair.run(playbook="recover", fleet_hosts="cloudant_lb")
    assert back.code == 0, back.text
    assert is_untouched(pair, "lb1")
    assert holds(pair, "lb1")


def test_service_environment_and_templated_urls_with_limit(pair: Fleet) -> None:
    config, defaults = "/etc/haproxy/haproxy.cfg", "/etc/default/haproxy"
    pair.sh("lb1", f"""sed -i 's/bind .*:5984/bind "*:${{PORT}}"/' {config}; grep -q PORT {config}""")
    pair.sh("lb1", f"echo PORT=5984 >> {defaults}; systemctl restart haproxy; sed -i s/^PORT/#PORT/ {defaults}")
    urls = {
        "cloudant_lb_stats_url": "http://{{ ansible_host }}:5984/_haproxy_stats",
        "cloudant_lb_url": "http://{{ ansible_host }}:5984/_up",
    }
    refused = pair.run("--limit", "lb1", playbook="cloudant_lb", **urls)
    assert refused.is_stopped_by("config") and config in refused.message("config"), refused.text
    pair.sh("lb1", f"sed -i s/^#PORT/PORT/ {defaults}")
    run = pair.run("--limit", "lb1", "-vvv", "--diff", playbook="cloudant_lb", **urls)
    assert run.statuses() == {"lb1": "done"}, run.report["verdict"]
    assert version(pair, "lb1") == "2.6.13" and is_untouched(pair, "lb2")
    assert not run.exposed("lab-stats-pw")


def test_a_failed_failover_is_undone_and_a_missing_failback_is_noted(pair: Fleet) -> None:
    config, options = "/etc/keepalived/keepalived.conf", {"fleet_hosts": "lb1", "cloudant_lb_failover_timeout": 4}
    pair.sh("lb2", f"sed -i 's/-x haproxy/-x absent/' {config}; systemctl restart keepalived")
    failed = upgrade(pair, **options)
    assert phrase("balancer that takes over") in failed.nodes["lb1"]["outcome"]["reason"], failed.text
    assert failed.code != 0 and is_untouched(pair, "lb1")

    pair.sh("lb2", f"sed -i 's/-x absent/-x haproxy/' {config}; systemctl restart keepalived")
    pair.sh("lb1", f"sed -i 's/state MASTER/state BACKUP\\n    nopreempt/' {config}")
    run = upgrade(pair, **options)
    assert run.statuses() == {"lb1": "done"}, run.text
    assert holds(pair, "lb2") and running(pair, "lb1") == ["active", "active"]
    assert any("lb2" in note and "nopreempt" in note for note in run.nodes["lb1"]["swap"]["notes"])

    pair.sh("lb2", f"sed -i 's/-x haproxy/-x absent/' {config}; systemctl restart keepalived")
    wait_until("lb1 holds the address", lambda: holds(pair, "lb1"))
    back = pair.run(playbook="rollback", **options)
    assert phrase("balancer that takes over") in back.nodes["lb1"]["outcome"]["reason"], back.text
    assert holds(pair, "lb1") and running(pair, "lb1") == ["active", "active"] and version(pair, "lb1") == "2.6.13"
