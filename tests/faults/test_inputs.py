# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Input as users type it, the status playbook, and the multi-hop examples."""

from __future__ import annotations

import hashlib
import os
import shutil
import subprocess
import zlib
from dataclasses import replace

import yaml
from conftest import TESTS, installation, lab, own_hosts, packages, wait_for_workers
from influxdb_enterprise_fleet import Cluster
from influxdb_legacy_fleet import Legacy
from metastore_fleet import RECORDED, holdings
from runs import launch, phrase
from swaps import swap
from triggers import after, has_reached, step

from dbfleet_lab.shell import wait_until

EXAMPLES = TESTS.parent / "docs" / "examples"


def start(fleet, playbook, *options, **variables):
    """Start ansible-playbook with every variable as a key=value string."""
    there = installation(fleet.core)
    fleet.count += 1
    output = fleet.folder / f"output-{fleet.count}.txt"
    pairs = [f"-e{name}={value}" for name, value in {"fleet_cache_dir": fleet.folder / "cache", **variables}.items()]
    command = [there.tools / "ansible-playbook", playbook, "-i", fleet.inventory, *pairs, *options]
    return launch(
        there, ["env", "-C", fleet.folder, f"PWD={fleet.folder}", *command], output, fleet.folder / "fleet-report"
    )


def succeed(*arguments, **variables):
    run = start(*arguments, **variables).wait()
    assert run.code == 0, run.text
    return run


def saved_status(run):
    return {node["name"]: node for node in run.status_nodes}


def status(fleet, *options):
    hosts = ",".join(own_hosts(fleet.inventory))
    return saved_status(succeed(fleet, "dbfleet.upgrade.status", *options, fleet_hosts=hosts))


def route(node):
    return [node["version"], *(hop["version"] for hop in node["route"])]


def replace_literal(beam, old, new):
    """Replace text in the compressed literal table of an Erlang module."""
    start = beam.index(b"LitT") + 8
    size = int.from_bytes(beam[start - 4 : start], "big")
    literals = zlib.decompress(beam[start + 4 : start + size])
    assert old in literals
    table = beam[start : start + 4] + zlib.compress(literals.replace(old, new))
    chunk = len(table).to_bytes(4, "big") + table + bytes(-len(table) % 4)
    body = beam[8 : start - 4] + chunk + beam[start + size + -size % 4 :]
    return beam[:4] + len(body).to_bytes(4, "big") + body


def restamp(source, target, old, new):
    """Repack a package with zstd under another version number of the same length."""
    tree = target.with_suffix(".tree")
    subprocess.run(["dpkg-deb", "-R", source, tree], check=True)
    (tree / "DEBIAN" / "md5sums").unlink(missing_ok=True)
    for path in [tree / "DEBIAN" / "control", *tree.glob("usr/bin/*")]:
        path.write_bytes(path.read_bytes().replace(old.encode(), new.encode()))
    for path in tree.glob("opt/couchdb/lib/*/ebin/couch_server.beam"):
        path.write_bytes(replace_literal(path.read_bytes(), old.encode(), new.encode()))
    subprocess.run(["dpkg-deb", "--root-owner-group", "-Zzstd", "-z1", "-b", tree, target], check=True)
    shutil.rmtree(tree)


def test_strings_zstd_and_a_newer_minor_version(fleet, tmp_path):
    one = fleet("--nodes", "1", "--version", "1.8.10")
    (tmp_path / "site").mkdir()
    (tmp_path / "site/site.yml").write_text("- import_playbook: dbfleet.upgrade.influxdb\n")
    old, new = packages("influxdb") / "influxdb_1.8.10_amd64.deb", tmp_path / "site/new.deb"
    restamp(old, new, "1.8.10", "1.99.0")
    given = {
        "fleet_package": "new.deb",
        "fleet_package_checksum": "sha256:" + hashlib.sha256(new.read_bytes()).hexdigest(),
        "fleet_rollback_package": f"{lab('serve')}/{old.name}?key=hush-hush",
        "fleet_rollback_package_checksum": "sha512:" + hashlib.sha512(old.read_bytes()).hexdigest(),
        "fleet_canary": 1,
        "fleet_plan_only": "no",
        "influxdb_convert_shards": "false",
        "influxdb_ready_timeout": 300,
    }
    # Imitate a dpkg that predates zstd.
    wrapper = '#!/bin/sh\ngrep -qsa tar.zst "$2" && exit 2\nexec /usr/bin/dpkg-deb.real "$@"\n'
    one.sh("influx1", f"cd /usr/bin; cp dpkg-deb dpkg-deb.real; echo '{wrapper}' > dpkg-deb")
    refused = start(one, "site/site.yml", "-v", fleet_canery=1, **given).wait()
    assert refused.code != 0
    assert refused.is_stopped_by("version-untested") and refused.is_stopped_by("package-compression"), refused.text
    suggestion = phrase("Did you mean")
    assert f"{suggestion} fleet_canary" in refused.console
    assert not refused.exposed("hush-hush")
    one.sh("influx1", "mv /usr/bin/dpkg-deb.real /usr/bin/dpkg-deb")

    run = succeed(one, "site/site.yml", fleet_accept="[version-untested,one-way]", **given)
    assert (one.version("influx1"), run.nodes["influx1"]["data"]) == ("1.99.0", "same")
    assert suggestion not in run.console
    node = status(one)["influx1"]
    assert (route(node), node["rollback_to"], node["unfinished"]) == (["1.99.0"], "1.8.10", [])
    assert node["space"]["bytes"] > new.stat().st_size


def test_couchdb_newer_than_the_table(fleet, tmp_path):
    one = fleet("--product", "couchdb", "--nodes", "1")
    restamp(packages("couchdb") / "couchdb_3.3.1_amd64.deb", tmp_path / "new.deb", "3.3.1", "3.6.0")
    given = {"fleet_accept": "version-untested", "cloudant_db_ssl": "false", "cloudant_db_sync_limit": 600}
    run = succeed(one, "dbfleet.upgrade.cloudant_db", fleet_package="new.deb", **given)
    assert "3.6.0" in run.message("version-untested")
    node = status(one)["db1"]
    assert (node["version"], node["health"], node["rollback_to"]) == ("3.6.0", "ok", "3.2.2")


def test_status_of_healthy_stopped_and_unreachable_nodes(fleet):
    two = fleet("--nodes", "2", "--data", "none")
    inventory = yaml.safe_load(two.inventory.read_text())
    inventory["influxdb"]["hosts"]["gone"] = {**two.portable("influx1"), "ansible_port": 1}
    two.inventory.write_text(yaml.safe_dump(inventory))
    two.sh("influx2", "systemctl stop influxdb")
    before = two.effects("influx1")
    nodes = status(two)
    health = {name: node["health"] for name, node in nodes.items()}
    assert health == {"gone": "unreachable", "influx1": "ok", "influx2": "down"}
    assert (route(nodes["influx2"]), nodes["influx2"]["rollback_to"]) == (["1.3.9", "1.12.4"], "")
    assert two.effects("influx1") == before
    assert list(status(two, "--limit", "gone")) == ["gone"]


def test_status_of_couchdb_and_its_load_balancer(fleet):
    nodes = status(fleet("--product", "couchdb", "--nodes", "1", "--balancers", "1", "--data", "none")).values()
    assert {node["product"]: node["health"] for node in nodes} == {"couchdb": "ok", "haproxy": "ok"}, nodes


def test_hops_from_0_11_resume_with_nodes_at_different_hops(fleet, tmp_path):
    two = fleet("--nodes", "2", *RECORDED)
    middle, last = (f"influxdb_{version}_amd64.deb" for version in ("1.8.10", "1.12.4"))
    os.symlink(packages("influxdb") / middle, tmp_path / middle)
    if (packages("influxdb") / last).exists():  # with DBFLEET_LAB_PACKAGES
        os.symlink(packages("influxdb") / last, tmp_path / last)
    else:
        restamp(tmp_path / middle, tmp_path / last, "1.8.10", "1.12.4")
    before = holdings(two)
    example = EXAMPLES / "influxdb_0.11_to_1.12.yml"

    killed = start(two, example, "--limit", "influx1", package_dir=".")
    killed.wait_until("the second hop's swap", lambda: swap(two).get("id", "").endswith("1.8.10-1.12.4"))
    killed.kill()
    wait_for_workers(two)

    run = succeed(two, example, package_dir=".")
    found = saved_status(run)
    assert found["influx1"]["unfinished"]
    assert route(found["influx2"]) == ["0.11.1", "1.8.10", "1.12.4"]
    assert [two.version(host) for host in two.hosts] == ["1.12.4", "1.12.4"]
    assert holdings(two) == before
    assert not has_reached(succeed(two, example, package_dir="."), after(step("fleet.connect")))


def test_hops_from_0_7_resume_after_a_failed_hop(fleet, tmp_path):
    one = fleet("--product", "influxdb_legacy", kind=Legacy)
    before = one.holdings()
    example = EXAMPLES / "influxdb_0.7_to_0.8.8.yml"
    missing = start(one, example, package_dir=".").wait()
    assert missing.code != 0
    assert "influxdb_0.8.3" in replace(missing, reports=missing.reports / "0.8.3").refusal
    assert not (missing.reports / "0.8.8").exists()
    shutil.copy(packages() / "influxdb_0.8.3_amd64.deb", tmp_path)
    first = start(one, example, package_dir=".").wait()
    assert (bool(first.code), one.versions()) == (True, ["0.8.3"]), first.text
    succeed(one, example, package_dir=packages())
    assert (one.versions(), one.holdings()) == (["0.8.8"], before)


def test_hops_from_enterprise_1_1_resume_a_mixed_cluster(fleet, tmp_path):
    cluster = fleet("--product", "influxdb-data", "--nodes", "2", "--version", "1.1.5", kind=Cluster)
    middle, last = "1.2.4-c1.2.5", "1.3.9-c1.3.9"
    for name in ("influxdb-meta", "influxdb-data"):
        source = shutil.copy(packages() / f"{name}_1.2.5_amd64.deb", tmp_path / f"{name}_{middle}_amd64.deb")
        restamp(source, tmp_path / f"{name}_{last}_amd64.deb", middle, last)
    example = EXAMPLES / "enterprise_1.1_to_1.3.9.yml"
    paused = start(cluster, example, package_dir=".", fleet_pause_after=1).wait()
    assert {node["health"] for node in saved_status(paused).values()} == {"ok"}, paused.text
    assert set(cluster.releases().values()) == {"1.1.5-c1.1.5", middle}, paused.text
    succeed(cluster, example, package_dir=".")
    wait_until("all members run 1.3.9", lambda: cluster.is_whole(last))
