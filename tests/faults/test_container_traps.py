# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Containers that a changed tag would break, and those that must be refused. Real servers in Docker and Podman."""

from __future__ import annotations

import json

import engines
import pytest
import yaml
from container_checks import VERSIONS, contents, succeeded
from engines import HOSTS, SECRET, compose, docker_run, podman_run, quadlet
from influxdb2_fleet import NODE, verified
from runs import FindingId, phrase
from small_container import DATA, NEW, OLD, PROJECT, QUIET, Small

pytestmark = engines.needs_engines


@pytest.fixture
def one(fleet):
    return fleet(*HOSTS, kind=Small)


def test_refusals_of_plain_containers(one):
    for options, id_, named in (
        ("--rm", FindingId("container-storage"), "anonymous"),
        ("--tmpfs /var/lib/influxdb", FindingId("container-storage"), "/var/lib/influxdb"),
        (f"{DATA} -e INFLUXDB_DATA_WAL_DIR=/wal", FindingId("container-storage"), " /wal"),
        (f"{DATA} -l com.docker.swarm.service.name=db", FindingId("container-unsupported"), "Swarm"),
    ):
        one.begin(f"docker rm -f db; sleep 1; docker run -d --name db {QUIET} {options} {OLD}")
        assert named in one.refuses(id_).message(id_)
    one.begin(f"docker rm -f db; docker run -d --name db {QUIET} {DATA} {OLD}")
    one.refuses("container-path", fleet_package={"image": "influxdb:2.7.12"})
    assert phrase("cannot be pulled") in one.refuses(fleet_package={"image": "influxdb:1.11.99"}).nodes[NODE]["reason"]
    one.sh(NODE, f"docker tag {OLD} localhost/mine:1.12.4")
    reason = one.refuses(fleet_package={"image": "localhost/mine:1.12.4"}).nodes[NODE]["reason"]
    assert "localhost/mine:1.12.4" in reason and "1.8.10" in reason
    one.refuses("image-required", fleet_package={"repository": "influxdb"}, fleet_target_version="1.12.4")
    one.sh(NODE, "docker exec db sh -c 'echo [http] >> /etc/influxdb/influxdb.conf'")
    one.sh(NODE, f"docker run -d --name other --link db {QUIET} {OLD}; sleep 2")
    assert "db, other" in one.refuses("container-ambiguous").message("container-ambiguous")
    one.refuses("container-edited", "container-dependents", fleet_container="db")


def test_the_manual_moves_data_out_of_an_anonymous_volume(one):
    one.begin(f"docker run -d --rm --name db {QUIET} {OLD}")
    one.sh(
        NODE,
        "docker pause db; cp -aT /proc/$(docker inspect -f '{{.State.Pid}}' db)/root/var/lib/influxdb /srv/i; docker unpause db",
    )
    one.sh(
        NODE,
        f"docker rm -f db; sleep 1; docker run -d --rm --name db {QUIET} -v /srv/i:/var/lib/influxdb {OLD}; sleep 3",
    )
    verified(succeeded(one.run()))
    one.serves(NEW)


def test_refusals_of_compose(one):
    one.project()
    one.sh(NODE, "cd /srv/p; echo MY_PASSWORD=other >> db.env; sed -i s,./data,./empty, compose.yml")
    message = one.refuses("container-pending").message("container-pending")
    assert "/var/lib/influxdb" in message and "MY_PASSWORD" in message
    one.project(PROJECT + "  backup:\n    image: influxdb:${TAG}\n    command: sleep 999\n")
    assert "backup" in one.refuses("container-definition").message("container-definition")
    one.sh(NODE, "mv /srv/p/compose.yml /srv/p/gone")
    assert "/srv/p/compose.yml" in one.refuses("container-definition").message("container-definition")


def test_a_moving_tag_that_was_pulled(one):
    """The next up would upgrade it unchecked. No port is published."""
    one.sh(NODE, f"docker pull {OLD} && docker tag {OLD} influxdb:1 && docker rmi {OLD}")
    one.project(tag="1")
    assert one.run(playbook="status").drift("image-moving")
    one.sh(NODE, f"docker pull {NEW} && docker tag {NEW} influxdb:1")
    run = verified(succeeded(one.run()))
    assert run.findings("image-moving") and run.findings("package-mismatch")
    assert one.sh(NODE, "cat /srv/p/.env") == "TAG=1.12.4 # ours"
    one.sh(NODE, "systemctl stop docker-registry; docker system prune -af")
    verified(succeeded(one.roll_back()))
    one.sh(NODE, "cd /srv/p; docker compose up -d")
    one.serves(OLD)


@pytest.mark.parametrize("engine", ["docker", "podman"])
def test_a_container_keeps_its_own_settings(one, engine):
    """Its shell passes no signal on, and its files have several owners."""
    one.engine = engine
    one.begin(
        f"cd /srv; mkdir -m 700 d; echo 'A=b c' > vars; {engine} network create --subnet 10.200.0.0/24 n; {engine} network create m;"
        f" {engine} run -dit --name=db {QUIET} --env-file vars -v ./d:/var/lib/influxdb -v /extra --network n --ip 10.200.0.9"
        " --network-alias tsdb -p 127.0.0.1:9086:8086 -p 8089:8089/udp -h mine --cap-drop MKNOD -l team=a --health-cmd true"
        f" --restart on-failure:3 {OLD} sh -c 'influxd; true'; rm vars; {engine} network connect m db"
    )
    one.sh(NODE, f"chown -R 77:78 /srv/d/data/d; {engine} exec db touch /extra/file")
    for run, image, owners in ((one.run, NEW, "1500 1500 1500"), (one.roll_back, OLD, "0 0 77")):
        assert phrase("did not stop in time") not in json.dumps(verified(succeeded(run())).report)
        one.serves(image)
        found = one.inspect()
        assert {"A=b c", f"MY_PASSWORD={SECRET}", f"INFLUXDB_VERSION={image[9:]}"} <= set(found["Config"]["Env"])
        assert (found["Config"]["Hostname"], found["Config"]["Labels"]["team"]) == ("mine", "a")
        networks = found["NetworkSettings"]["Networks"]
        assert (set(networks), networks["n"]["IPAddress"]) == ({"m", "n"}, "10.200.0.9") and "tsdb" in networks["n"][
            "Aliases"
        ]
        assert one.sh(NODE, f"{engine} exec db ls /extra; {engine} ps -aq | wc -l").split() == ["file", "1"]
        assert one.sh(NODE, "echo $(stat -c %u /srv/d /srv/d/meta /srv/d/data/d)") == owners


def test_files_that_the_new_user_cannot_read(one):
    one.begin(
        f"docker run --rm {OLD} influxd config > /srv/i.conf; chmod 600 /srv/i.conf;"
        f" docker run -d --name db {QUIET} {DATA} -v /srv/i.conf:/etc/influxdb/influxdb.conf:ro {OLD}"
    )
    reason = one.refuses().nodes[NODE]["reason"]
    assert "permission denied" in reason and "chown 1500 /srv/i.conf" in reason
    one.sh(NODE, "chmod 644 /srv/i.conf")
    rehearsal = one.run(playbook="rehearse")
    assert rehearsal.code == 0, rehearsal.text
    assert one.sh(NODE, "find /var/lib/docker/volumes/data -uid 1500; docker ps -aq | wc -l") == "1"
    verified(succeeded(one.run(influxdb_backup="portable")))
    one.serves(NEW)


def test_a_file_that_was_deleted_under_the_server(fleet):
    one = engines.influxdb(fleet, *VERSIONS["v1"], docker_run)
    one.inside(NODE, "sh", "-c", "rm $(find /var/lib/influxdb/data/telemetry -name '*.tsm' | head -1)")
    run = one.run()
    assert run.is_stopped_by("data-damaged") and phrase("was deleted while") in run.message("data-damaged"), run.text


@pytest.mark.parametrize("define", [compose, podman_run, quadlet])
def test_an_entry_point_that_fails_is_rolled_back(fleet, define):
    one = engines.influxdb(fleet, *VERSIONS["v1"], define)
    engine, definitions = one.definition.engine, one.definitions()
    fails = "printf '#!/bin/sh\\necho error: cannot use $BACKUP_PASSWORD; exit 1\\n' > /entrypoint.sh"
    one.sh(
        NODE,
        f"{engine} create --name base {NEW} && {fails} && chmod 755 /entrypoint.sh && {engine} cp /entrypoint.sh base:/",
    )
    one.sh(NODE, f"{engine} commit base localhost/bad:1.12.4 && {engine} rm base")
    run = one.run(fleet_package={"image": "localhost/bad:1.12.4"})
    assert run.statuses() == {NODE: "refused"} and "cannot use ***" in run.message("image-start"), run.text
    run = one.run(fleet_package={"image": "localhost/bad:1.12.4"}, fleet_accept=["image-start"])
    assert run.statuses() == {NODE: "rolled_back"} and "cannot use ***" in run.nodes[NODE]["reason"], run.text
    assert not run.exposed(SECRET) and one.definitions() == definitions
    one.require("1.8.10")
    assert not one.inside(NODE, "find", "/var/lib/influxdb", "-uid", "1500")


def test_a_tag_that_was_set_back_by_hand(fleet):
    """2.7 does not start on the metadata of 2.9."""
    one = engines.influxdb(fleet, *VERSIONS["v2"], compose)
    verified(succeeded(one.run()))
    assert not one.inside(NODE, "find", "/var/lib/influxdb2", "-name", "*dbfleet*")
    one.sh(NODE, f"sed -i s/2.9.1/2.7.12/ {one.definition.file} && {one.definition.again}; rm -r /run/dbfleet")
    assert one.run(playbook="cleanup", fleet_hosts="all").code
    succeeded(one.roll_back())
    one.require("2.7.12")


def test_a_rollback_after_a_prune_of_the_stopped_server(fleet):
    one = engines.influxdb(fleet, *VERSIONS["v2"], quadlet)
    verified(succeeded(one.run()))
    one.sh(NODE, "systemctl stop influxdb docker-registry; podman system prune -af; rm -r /run/dbfleet")
    assert one.run(playbook="cleanup", fleet_hosts="all").code
    succeeded(one.roll_back())
    one.require("2.7.12")
    assert one.run(playbook="cleanup", fleet_hosts="all").code == 0
    assert not one.sh(NODE, f"ls /run/dbfleet; grep -rl {SECRET} /var/lib/dbfleet || true")


def test_nodes_with_different_images_are_refused(fleet):
    one = fleet(*HOSTS, "--nodes", "2", kind=Small)
    for node in one.hosts:
        one.begin(f"docker run -d --name db {QUIET} {DATA} {OLD}", node)
    one.sh(
        NODE,
        f"docker create --name base {NEW} && docker commit -c 'ENV OTHER=1' base {NEW} && docker rm base"
        " && systemctl stop docker-registry",
    )
    reason = one.refuses().nodes["influx2"]["reason"]
    assert reason.count("sha256:") == 2 and NODE in reason


def test_a_single_couchdb(fleet):
    one = engines.couchdb(fleet, "3.3.1", "3.5.*", quadlet, nodes=1)
    node, file = next(iter(one.hosts)), one.definition.file
    one.sh(node, f"cp {file} /srv/saved; sed -i /local.d/d {file}; {one.definition.again}")
    one.wait()
    assert "local.d" in one.run().message("container-storage", node)
    single = "Volume=/srv/zz.ini:/opt/couchdb/etc/local.d/zz.ini"
    one.sh(node, f"touch /srv/zz.ini; sed '/^Image/a {single}' /srv/saved > {file}; {one.definition.again}")
    one.wait()
    for number, (run, version) in enumerate(((one.run, one.new), (one.roll_back, "3.3.1"))):
        one.set(node, "couchdb", "max_dbs_open", f"77{number}")
        before = contents(one)
        succeeded(run())
        assert (one.versions(), one.up(), contents(one)) == ([version], ["ok"], before)


def test_a_digest_for_a_container_that_removes_itself(one):
    one.engine = "podman"
    one.begin(f"podman run -d --rm --name db {QUIET} {DATA} -v /extra {OLD}; podman exec db touch /extra/file")
    digest = one.sh(NODE, f"podman inspect -f '{{{{.Digest}}}}' $(podman pull -q {NEW}); podman rmi {NEW} >/dev/null")
    (planned,) = verified(succeeded(one.run(fleet_package={"image": f"{NEW}@{digest}"}))).report["plan"]["nodes"]
    assert planned["package"]["name"] == f"{NEW}@{digest}" and planned["disk_needed"] > 10**7
    one.serves(NEW)
    assert one.inspect()["ImageName"].endswith(digest)
    verified(succeeded(one.roll_back()))
    one.serves(OLD)
    assert one.sh(NODE, "podman exec db ls /extra; podman ps -aq | wc -l").split() == ["file", "1"]


def test_two_services_of_one_file_in_one_run(one):
    first = PROJECT.replace("${TAG}", "1.8.10")
    text = first + first.partition("\n")[2].replace(" db:", " db2:").replace(" db\n", " db2\n").replace(
        "./data", "./data2"
    )
    one.project(text)
    one.sh(NODE, "docker exec db2 influx -execute 'CREATE DATABASE second'")
    inventory = yaml.safe_load(one.inventory.read_text())
    inventory["influxdb"]["hosts"] = {
        name: {**one.hosts[NODE], "fleet_container": name, "fleet_state_dir": f"/var/lib/dbfleet-{name}"}
        for name in ("db", "db2")
    }
    one.inventory.write_text(yaml.safe_dump(inventory))
    digest = one.sh(NODE, f"docker pull {NEW} | sed -n 's/^Digest: //p'; docker rmi {NEW} >/dev/null")
    pinned = f"{NEW}@{digest}"
    for run, image, written in (
        (lambda: one.run(fleet_canary=0, fleet_package={"image": pinned}), NEW, pinned),
        (one.roll_back, OLD, OLD),
    ):
        assert set(succeeded(run()).nodes) == {"db", "db2"}
        assert one.sh(NODE, "cat /srv/p/compose.yml") == text.replace(OLD, written).strip()
        one.serves(image)
        shown = one.sh(NODE, "docker exec db2 influx -execute 'SHOW DATABASES; SHOW DIAGNOSTICS'").split()
        assert "second" in shown and any(image[9:] in word for word in shown)
