# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight rejects bad input with a clear message and changes no node."""

from __future__ import annotations

import json
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml
from conftest import Fleet, Run, lab, packages

from dbfleet_lab.shell import PATIENCE


@pytest.fixture(scope="module")
def node(lasting_fleet: Callable[..., Fleet]) -> Fleet:
    return lasting_fleet("--nodes", "1")


def refused(fleet: Fleet, *expected: str, **extra: Any) -> Run:
    """Assert that a run is refused for the expected reason and changes no file or process."""
    before = {host: fleet.effects(host) for host in fleet.hosts}
    run = fleet.run(**extra)
    assert run.code != 0, run.text
    for words in expected:
        assert words in run.text or words in " ".join(run.text.split()), f"no {words!r} in:\n{run.text}"
    assert "Nothing was changed" in run.text
    for host in fleet.hosts:
        assert fleet.effects(host) == before[host]
    return run


@pytest.mark.sample
def test_a_truncated_package(node: Fleet, tmp_path: Path) -> None:
    whole = (packages() / "influxdb_1.4.3_amd64.deb").read_bytes()
    cut = tmp_path / "influxdb_1.4.3_amd64.deb"
    cut.write_bytes(whole[: len(whole) // 2])
    refused(node, str(cut), "truncated", fleet_package={"file": str(cut)})


def test_a_package_for_another_architecture(node: Fleet) -> None:
    refused(
        node,
        "package-arch",
        "armhf",
        "amd64",
        fleet_package={"file": str(packages() / "other/influxdb_1.4.3_armhf.deb")},
    )


def test_one_run_names_every_obstacle(node: Fleet) -> None:
    """The state directory is on the container's 64 MiB of shared memory."""
    refused(node, "disk-space", "backup-kind", fleet_state_dir="/dev/shm/dbfleet", influxdb_backup="portable")


def test_a_configuration_that_is_not_toml(fleet: Callable[..., Fleet]) -> None:
    broken = fleet("--nodes", "1")
    [host] = broken.hosts
    broken.sh(host, "printf '[http\\nbind-address = \":8086\"\\n' > /etc/influxdb/influxdb.conf")
    refused(broken, "/etc/influxdb/influxdb.conf", "line 1")


def test_one_machine_under_two_names(node: Fleet, tmp_path: Path) -> None:
    """Both hosts would hold the run's lock and change the machine concurrently."""
    [host] = node.hosts
    inventory = yaml.safe_load(node.inventory.read_text(encoding="utf-8"))
    inventory[node.playbook]["hosts"]["alias"] = node.hosts[host]
    (tmp_path / "inventory.yml").write_text(yaml.safe_dump(inventory), encoding="utf-8")
    before = node.effects(host)
    run = replace(node, inventory=tmp_path / "inventory.yml", folder=tmp_path).run()
    assert run.code != 0 and "machine-twice" in run.text and "It is the same machine as alias" in run.text
    assert node.effects(host) == before


@pytest.mark.sample
def test_a_node_that_cannot_be_reached(fleet: Callable[..., Fleet]) -> None:
    two = fleet("--nodes", "2")
    lab("exec", two.name, "influx2", "--", "systemctl", "stop", "ssh")
    run = refused(two, "node-unreachable", "influx2")
    assert run.report["ok"] is False


@pytest.fixture(scope="module")
def guarded(lasting_fleet: Callable[..., Fleet]) -> Iterator[Fleet]:
    yield lasting_fleet("--nodes", "1", "--auth", "--https")


def test_a_wrong_password(guarded: Fleet) -> None:
    run = refused(guarded, "api-credentials", influxdb_admin_password="not-the-password")
    assert "not-the-password" not in run.text + json.dumps(run.report)


def test_an_untrusted_certificate(guarded: Fleet) -> None:
    refused(guarded, "api-tls", influxdb_ca_path="/etc/ssl/certs/ca-certificates.crt")


def test_an_expired_certificate(fleet: Callable[..., Fleet], tmp_path: Path) -> None:
    expired = fleet("--nodes", "1", "--https")
    [host] = expired.hosts
    authority = yaml.safe_load(expired.inventory.read_text(encoding="utf-8"))["influxdb"]["vars"]["influxdb_ca_path"]
    request, signed = tmp_path / "request", tmp_path / "signed"
    request.write_text(
        expired.sh(host, "openssl req -new -key /etc/influxdb/tls/server.key -subj /CN=influx1"), "ascii"
    )
    key = Path(authority).with_suffix(".key")
    sign = f"openssl x509 -req -in {request} -CA {authority} -CAkey {key} -set_serial 7 -days -1 -out {signed}"
    subprocess.run(sign.split(), check=True, capture_output=True)
    expired.sh(
        host, f"echo '{signed.read_text('ascii')}' > /etc/influxdb/tls/server.pem; systemctl restart influxdb; sleep 2"
    )
    refused(expired, "api-tls", "expired")


@pytest.mark.sample
def test_two_runs_at_once(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1")
    [host] = one.hosts
    one.sh(host, "mkdir -p /etc/systemd/system/influxdb.service.d && printf '[Service]\\nExecStartPre=/bin/sleep 15\\n'"
           " > /etc/systemd/system/influxdb.service.d/slow.conf && systemctl daemon-reload")  # fmt: skip
    first = one.start()
    wait_for(lambda: "swap" in one.sh(host, "cat /var/lib/dbfleet/swap.json 2>/dev/null || true"))
    second = one.run()
    assert second.code != 0
    assert "lock-held" in second.text
    assert "Nothing was changed" in second.text
    assert first.wait().code == 0, first.text


def wait_for(condition: Callable[[], bool]) -> None:
    """Wait until the condition holds."""
    end = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < end, "gave up waiting"
        time.sleep(0.2)


@pytest.mark.sample
def test_a_saved_plan_that_no_longer_matches(node: Fleet) -> None:
    saved = node.run(fleet_plan_only=True)
    assert saved.code == 0, saved.text
    plan = json.loads((saved.reports / "plan.json").read_text(encoding="utf-8"))
    plan["nodes"][0]["from"] = "1.2.4"
    changed = saved.reports / "changed.json"
    changed.write_text(json.dumps(plan), encoding="utf-8")
    refused(node, "1.2.4", "1.3.9", fleet_plan=str(changed))
