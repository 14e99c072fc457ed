# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Definitions that would create another container than the one that runs, and unusual ones that would not."""

from __future__ import annotations

import json
import re

import engines
import pytest
from container_checks import succeeded
from engines import HOSTS, SECRET
from influxdb2_fleet import NODE, verified
from runs import phrase
from small_container import DATA, NEW, OLD, QUIET, Small

pytestmark = engines.needs_engines

SERVICES = """\
services:
  db:
    image: influxdb:${TAG}
    container_name: db
    env_file: .env
    environment: [MY_PASSWORD]
    ports: ["${PUBLISH_ON:-8086}:8086"]
    volumes: ["data:/var/lib/influxdb:Z", "${PWD}/.env:/project.env:ro"]
    networks: {back: {aliases: [tsdb]}}
  app:
    image: influxdb:1.8.10
    entrypoint: sleep 9999
    stop_signal: SIGKILL
    networks: [back]
volumes:
  data: {}
networks:
  back: {ipam: {config: [{subnet: 10.77.0.0/24}]}}
"""
MAIN = """\
include: [empty.yml, "${PART}/services.yml"]
services:
  tools: {image: "influxdb:1.8.10", profiles: [tools], env_file: missing.env}
"""
VARIABLES = {"PUBLISH_ON": "127.0.0.1:8086", "MY_PASSWORD": SECRET}
START = f"cd /srv/p; PUBLISH_ON=127.0.0.1:8086 MY_PASSWORD={SECRET} docker compose"
WATCH = """\
docker events -f type=container -f event=create --format '{{.Actor.Attributes.name}}' | while read name; do
  [ $name = db ] || docker inspect -f '{{.HostConfig.Binds}}' $name >> /srv/seen
done
"""
ENGINE_OBJECTS = "docker ps -aq; docker volume ls -q; docker network ls -q"


class Named(Small):
    """A host whose container may have another name."""

    container = "db"

    def influx(self, statement, node=NODE):
        client = f"{self.engine} exec {self.container} influx -database d -format csv"
        return self.sh(node, f"{client} -execute '{statement}' || true")

    def inspect(self):
        return json.loads(self.sh(NODE, f"{self.engine} inspect {self.container}"))[0]


@pytest.fixture
def one(fleet):
    return fleet(*HOSTS, kind=Named)


def write(one, path, text):
    one.sh(NODE, f"mkdir -p $(dirname {path}); cat > {path} <<'END'\n{text}END")


def pending(one, **variables):
    """Return the message of a dry run with a difference that no acceptance lifts."""
    run = one.run("--check", fleet_accept=["container-pending"], **variables)
    assert run.is_stopped_by("container-pending") and not run.exposed(SECRET), run.text
    return run.message("container-pending")


@pytest.mark.parametrize("compose", ["2.26", "5"])
def test_a_project_with_a_start_script(one, compose):
    one.use_compose(compose)
    write(one, "/srv/p/compose.yml", MAIN)
    write(one, "/srv/p/empty.yml", "services: {}\n")
    write(one, "/srv/p/.env", "PART=parts\n")
    write(one, "/srv/p/parts/services.yml", SERVICES)
    write(one, "/srv/p/parts/.env", "TAG=1.8.10\nINFLUXDB_REPORTING_DISABLED=true\n")
    one.begin(f"{START} up -d")
    objects = one.sh(NODE, ENGINE_OBJECTS)

    one.sh(NODE, "cd /srv/p/parts; sed -i.applied 's/data: {}/data: {name: other}/; s,0.0/24,0.0/25,' services.yml")
    message = pending(one)
    assert re.search(r"8086/tcp \(127.0.0.1:8086 -> 0.0.0.0:8086;[^)]* PUBLISH_ON\)", message)
    assert re.search(r"MY_PASSWORD \([^)]* MY_PASSWORD\)", message)
    assert re.search(r"/var/lib/influxdb \([^)]* p_data -> [^)]* other", message)
    # Compose 2.26 leaves a network as it is.
    assert ("p_back" in message) == (compose == "5")
    assert one.sh(NODE, ENGINE_OBJECTS) == objects
    one.sh(NODE, "cd /srv/p/parts; mv services.yml.applied services.yml")

    for run, image in ((lambda: one.run(fleet_container_variables=VARIABLES), NEW), (one.roll_back, OLD)):
        since = one.sh(NODE, "rm -rf /run/dbfleet; date +%s.%N")
        verified(succeeded(run()))
        one.serves(image)
        assert one.sh(NODE, "docker port db") == "8086/tcp -> 127.0.0.1:8086"
        # With the option Z, a new container must not exist beside the old one.
        events = f"docker events --since {since} --until 0s -f label=com.docker.compose.service=db -f event=die -f event=create"
        assert one.sh(NODE, events + " --format '{{.Action}}'").split() == ["die", "create"]
        container = one.inspect()["Id"]
        one.sh(NODE, f"{START} up -d")
        assert one.inspect()["Id"] == container


def test_an_edit_during_the_run_is_not_applied(one, tmp_path):
    write(one, "/srv/p/compose.yml", SERVICES.replace(":Z", "").replace("${PUBLISH_ON:-8086}", "127.0.0.1:8086"))
    write(one, "/srv/p/.env", "TAG=1.8.10\nINFLUXDB_REPORTING_DISABLED=true\n")
    one.begin("cd /srv/p; docker compose up -d")
    (tmp_path / "edit.yml").write_text("- raw: sed -i s/127.0.0.1:// /srv/p/compose.yml")
    run = one.refuses(fleet_hook_before_node=str(tmp_path / "edit.yml"))
    assert "127.0.0.1:8086 -> 0.0.0.0:8086" in run.nodes[NODE]["reason"]
    assert one.sh(NODE, "head -1 /srv/p/.env") == "TAG=1.8.10"

    one.sh(NODE, "sed -i 's/8086:8086/127.0.0.1:&/; /container_name/a \\    cap_drop: [MKNOD]' /srv/p/compose.yml")
    assert "CapDrop" in one.refuses("container-pending").message("container-pending")
    verified(succeeded(one.run(fleet_accept=["container-pending"])))
    assert one.inspect()["HostConfig"]["CapDrop"] == ["MKNOD"]


@pytest.mark.parametrize("compose", ["1.29", "5"])
def test_a_project_of_docker_compose_1(one, compose):
    """With Compose 5, docker-compose 1.29 was removed after it had started the project."""
    text = SERVICES.replace("    container_name: db\n", "").replace(":Z", "").replace("${TAG}", "1.8.10")
    write(one, "/srv/p/docker-compose.yml", text)
    write(one, "/srv/p/.env", "INFLUXDB_REPORTING_DISABLED=true\n")
    one.use_compose("1.29")
    one.container = "p_db_1"
    one.begin("cd /srv/p; docker-compose up -d")
    owner = "docker-compose"
    if compose != "1.29":
        one.sh(NODE, "rm /usr/local/bin/docker-compose")
        one.use_compose(compose)
        owner = "docker compose"
    for run, image in ((one.run, NEW), (one.roll_back, OLD)):
        verified(succeeded(run()))
        container = one.inspect()["Id"]
        one.sh(NODE, f"cd /srv/p; {owner} up -d db")
        one.serves(image)
        assert one.inspect()["Id"] == container
        assert one.sh(NODE, "docker ps -a --format '{{.Names}}' | sort").split() == ["p_app_1", "p_db_1"]
        assert "m,1,7" in one.sh(
            NODE, "docker exec p_app_1 influx -host tsdb -database d -format csv -execute 'SELECT v FROM m'"
        )


def test_edits_of_units_are_named(one):
    """Neither unit is reloaded after its edit."""
    one.engine = "podman"
    file = "/etc/containers/systemd/db.container"
    settings = "ContainerName=db\nVolume=data:/var/lib/influxdb\nPublishPort=127.0.0.1:8086:8086\nAutoUpdate=registry\n"
    write(
        one,
        file,
        f"[Container]\nImage=docker.io/library/{OLD}\n{settings}Environment=INFLUXDB_REPORTING_DISABLED=true\n",
    )
    one.begin("systemctl daemon-reload; systemctl start db")
    one.sh(NODE, f"sed -i 's/127.0.0.1://; s/=data/=other/' {file}")
    message = pending(one)
    assert re.search(r" data -> [^)]* other", message) and "127.0.0.1:8086 -> 0.0.0.0:8086" in message
    assert one.sh(NODE, "podman volume ls -q; podman ps -aq | wc -l").split() == ["data", "1"]
    one.sh(NODE, f"systemctl stop db; rm {file}")

    one.engine = "docker"
    write(
        one,
        "/srv/start",
        f"#!/bin/sh\n. /etc/default/db\nexec docker run --rm --name db {QUIET} {DATA} -p $ON:8086 {OLD}\n",
    )
    write(one, "/etc/systemd/system/db.service", "[Service]\nExecStart=/srv/start\nExecStop=docker stop db\n")
    one.begin(
        "echo ON=127.0.0.1:8086 > /etc/default/db; chmod +x /srv/start; systemctl daemon-reload; systemctl start db"
    )
    one.sh(NODE, "sleep 3; echo ON=8086 > /etc/default/db")
    assert "/etc/default/db" in pending(one)
    one.sh(NODE, "echo ON=127.0.0.1:8086 > /etc/default/db")
    one.begin("systemctl restart db")
    run = verified(succeeded(one.run()))
    assert phrase("a script or a shell creates it") in run.message("not-checked")
    one.serves(NEW)


def test_options_as_the_podman_collection_writes_them(one):
    one.engine = "podman"
    # As on most hosts, Podman then sets its limits only at the start.
    write(one, "/etc/containers/containers.conf.d/limits.conf", "[containers]\ndefault_ulimits = []\n")
    options = "--read-only=True --tls-verify=False --detach=True --network host"
    one.begin(f"podman container run --name db {options} {QUIET} {DATA} {OLD}")
    verified(succeeded(one.run()))
    one.serves(NEW)
    assert (
        one.inspect()["HostConfig"]["ReadonlyRootfs"] and "--read-only=True" in one.inspect()["Config"]["CreateCommand"]
    )


def test_a_successor_relabels_after_the_stop_and_keeps_only_a_given_mac_address(one):
    given = "02:42:00:00:00:07"
    one.begin(
        "docker network create n; docker network create m;"
        f" docker run -d --name db {QUIET} {DATA}:Z --network n --mac-address {given} {OLD}; docker network connect m db"
    )
    write(one, "/srv/watch", WATCH)
    one.sh(NODE, "systemd-run sh /srv/watch")
    verified(succeeded(one.run()))
    one.serves(NEW)
    seen = one.sh(NODE, "cat /srv/seen")
    assert "data:/var/lib/influxdb:rw" in seen and ":Z" not in seen
    described = one.inspect()
    assert described["HostConfig"]["Binds"] == ["data:/var/lib/influxdb:Z"]
    (image,) = json.loads(one.sh(NODE, f"docker image inspect {NEW}"))
    assert described["Config"]["Labels"] == (image["Config"].get("Labels") or {})
    stored = json.loads(one.sh(NODE, f"cat /var/lib/docker/containers/{described['Id']}/config.v2.json"))
    desired = {name: network["DesiredMacAddress"] for name, network in stored["NetworkSettings"]["Networks"].items()}
    assert desired == {"n": given, "m": ""}


def test_a_proxy_that_would_keep_the_old_address_needs_a_decision(one):
    """The first address is free again, as after a service that runs once."""
    write(one, "/srv/nginx/db.conf", "proxy_pass http://db:8086;\n")
    neighbor = f"--network n --entrypoint sleep {OLD} 9999"
    one.begin(
        f"docker network create --subnet 10.78.0.0/24 n; docker run -d --name once {neighbor};"
        f" docker run -d --name db --network n {QUIET} {DATA} {OLD};"
        f" docker run -d --name proxy -v /srv/nginx:/etc/nginx {neighbor}; docker rm -f once"
    )
    assert "proxy" in one.refuses("container-dependents").message("container-dependents")
    run = verified(succeeded(one.run(fleet_accept=["container-dependents"])))
    assert "10.78.0.3 -> 10.78.0.2" in json.dumps(run.nodes[NODE]["service"]["changes"])
