# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight rejects bad input with a clear message and changes no node."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path

import pytest
import yaml
from conftest import Fleet, lab, packages, refused
from swaps import swap


@pytest.fixture(scope="module")
def node(lasting_fleet: Callable[..., Fleet]) -> Fleet:
    return lasting_fleet("--nodes", "1")


@pytest.mark.sample
def test_a_truncated_package(node: Fleet, tmp_path: Path) -> None:
    whole = (packages() / "influxdb_1.4.3_amd64.deb").read_bytes()
    cut = tmp_path / "influxdb_1.4.3_amd64.deb"
    cut.write_bytes(whole[: len(whole) // 2])
    refusal = refused(node, fleet_package={"file": str(cut)}).refusal
    assert str(cut) in refusal and "truncated" in refusal


def test_a_package_for_another_architecture(node: Fleet) -> None:
    run = refused(node, "package-arch", fleet_package={"file": str(packages() / "other/influxdb_1.4.3_armhf.deb")})
    assert "armhf" in run.message("package-arch") and "amd64" in run.message("package-arch")


def test_one_run_names_every_obstacle(node: Fleet) -> None:
    """The state directory is on the container's 64 MiB of shared memory."""
    refused(node, "disk-space", "backup-kind", fleet_state_dir="/dev/shm/dbfleet", influxdb_backup="portable")


def test_a_configuration_that_is_not_toml(fleet: Callable[..., Fleet]) -> None:
    broken = fleet("--nodes", "1")
    [host] = broken.hosts
    broken.sh(host, "printf '[http\\nbind-address = \":8086\"\\n' > /etc/influxdb/influxdb.conf")
    message = refused(broken, "config-unreadable").message("config-unreadable")
    assert "/etc/influxdb/influxdb.conf" in message and "line 1" in message


def test_one_machine_under_two_names(node: Fleet, tmp_path: Path) -> None:
    """Both hosts would hold the run's lock and change the machine concurrently."""
    [host] = node.hosts
    inventory = yaml.safe_load(node.inventory.read_text(encoding="utf-8"))
    inventory[node.playbook]["hosts"]["alias"] = node.portable(host)
    (tmp_path / "inventory.yml").write_text(yaml.safe_dump(inventory), encoding="utf-8")
    before = node.effects(host)
    run = replace(node, inventory=tmp_path / "inventory.yml", folder=tmp_path).run()
    assert run.is_stopped_by("machine-twice") and "alias" in run.message("machine-twice", host)
    assert node.effects(host) == before


@pytest.mark.sample
def test_a_node_that_cannot_be_reached(fleet: Callable[..., Fleet]) -> None:
    two = fleet("--nodes", "2")
    lab("exec", two.name, "influx2", "--", "systemctl", "stop", "ssh")
    run = refused(two)
    assert run.is_stopped_by("node-unreachable", "influx2")
    assert run.report["ok"] is False


@pytest.fixture(scope="module")
def guarded(lasting_fleet: Callable[..., Fleet]) -> Iterator[Fleet]:
    yield lasting_fleet("--nodes", "1", "--auth", "--https")


def test_a_wrong_password(guarded: Fleet) -> None:
    run = refused(guarded, "api-credentials", influxdb_admin_password="not-the-password")
    assert not run.exposed("not-the-password")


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
    # OpenSSL reports a wrong address before it looks at the dates.
    extensions = tmp_path / "extensions"
    extensions.write_text(f"subjectAltName=IP:{expired.address(host)}", "ascii")
    subprocess.run([*sign.split(), "-extfile", extensions], check=True, capture_output=True)
    expired.sh(
        host, f"echo '{signed.read_text('ascii')}' > /etc/influxdb/tls/server.pem; systemctl restart influxdb; sleep 2"
    )
    assert "its certificate has expired" in refused(expired, "api-tls").message("api-tls")


@pytest.mark.sample
def test_two_runs_at_once(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1")
    [host] = one.hosts
    one.sh(host, "mkdir -p /etc/systemd/system/influxdb.service.d && printf '[Service]\\nExecStartPre=/bin/sleep 15\\n'"
           " > /etc/systemd/system/influxdb.service.d/slow.conf && systemctl daemon-reload")  # fmt: skip
    first = one.start()
    first.wait_until("the swap has begun", lambda: swap(one))
    second = one.run()
    assert second.is_stopped_by("lock-held") and second.report["outcome"] == "refused", second.text
    assert first.wait().code == 0, first.text


@pytest.mark.sample
def test_a_saved_plan_that_no_longer_matches(node: Fleet) -> None:
    saved = node.run(fleet_plan_only=True)
    assert saved.code == 0, saved.text
    plan = saved.plan
    plan["nodes"][0]["from"] = "1.2.4"
    changed = saved.reports / "changed.json"
    changed.write_text(json.dumps(plan), encoding="utf-8")
    refusal = refused(node, fleet_plan=str(changed)).refusal
    assert "1.2.4" in refusal and "1.3.9" in refusal
