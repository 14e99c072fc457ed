# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Full backups and restores of servers in containers. Only the servers' APIs, the engines and the shell judge."""

import json
import re
from dataclasses import replace

import engines
import pytest
from backups import column
from container_checks import owners
from engines import SECRET, compose, docker_run, podman_run, quadlet, unit
from influxdb2_fleet import NODE
from manual import blocks
from mounted_backups import back_up_and_upgrade, manifests
from reader import DIRECTORY
from server_state import influx_metadata
from vendor_versions import NEW, OLD

from dbfleet_lab.clients.churn import CouchChurn, InfluxChurn
from dbfleet_lab.shell import wait_until

pytestmark = engines.needs_engines

NEIGHBOR = f"""services:
  neighbor:
    image: influxdb:{NEW}
    container_name: neighbor
    entrypoint: [sleep, "1000"]
    stop_signal: SIGKILL
"""


def with_neighbor(server):
    definition = compose(server)
    return replace(definition, text=definition.text.replace("services:\n", NEIGHBOR))


def back_up(one):
    for node in one.hosts:
        one.sh(node, f"mkdir -p {DIRECTORY}")
    one.variables["fleet_backup_dir"] = DIRECTORY
    run = one.run(playbook="backup")
    assert run.code == 0, run.text
    assert not run.exposed(SECRET)
    assert {manifest["proof"]["method"] for manifest in manifests(one)} == {"started"}
    assert not any(manifest["left_out"] for manifest in manifests(one))


def restore(one, refusal="", decisions=()):
    run = one.run(playbook="restore", fleet_hosts=one.playbook, fleet_accept=["restore-replaces", *decisions])
    assert bool(run.code) == bool(refusal), run.text
    assert refusal in " ".join(column(run, "reason")), run.text
    assert not run.exposed(SECRET)
    assert SECRET not in json.dumps(manifests(one))
    return run


def started(one, name):
    return one.sh(NODE, "docker inspect -f '{{.Id}} {{.State.Running}} {{.State.StartedAt}}' " + name)


def destroy(one, node):
    """Leave nothing of the server: no container, volume, image, registry, definition or state."""
    engine, name = one.definition.engine, one.server.name
    one.sh(
        node,
        f"systemctl stop docker-registry; systemctl disable {name}; systemctl stop {name}; {engine} rm -f {name}; true",
    )
    one.sh(node, f"{engine} volume ls -q | xargs -r {engine} volume rm; {engine} system prune -af")
    one.sh(node, f"rm -rf /srv/{name} /var/lib/dbfleet /run/dbfleet {one.definition.file}; systemctl daemon-reload")


def test_a_service_of_a_shared_compose_file(fleet):
    one = engines.influxdb(fleet, OLD, NEW, with_neighbor)
    file = one.definition.file
    churn = InfluxChurn(one.client())
    before = influx_metadata(one), owners(one)
    period = back_up_and_upgrade(one, churn, fleet_container="influxdb")
    assert owners(one) != before[1]
    one.sh(NODE, f"sed -i s/1000/2000/ {file}; systemctl stop docker-registry; docker rmi influxdb:{OLD}")
    neighbor, server = started(one, "neighbor"), started(one, "influxdb")

    one.sh(NODE, f"sed -i s/AUTH_ENABLED=true/AUTH_ENABLED=false/ {file}")
    restore(one, refusal="the variable INFLUXDB_HTTP_AUTH_ENABLED")
    assert started(one, "influxdb") == server
    one.sh(NODE, f"sed -i s/AUTH_ENABLED=false/AUTH_ENABLED=true/ {file}")

    removal = (
        f"docker rm -f influxdb; docker volume rm influxdb_data; docker rmi influxdb:{OLD}; rm -r /var/lib/dbfleet"
    )
    for damage in ("true", removal):
        one.sh(NODE, damage)
        restore(one)
        one.require(OLD)
        assert churn.violations(*period) == []
        assert (influx_metadata(one), owners(one)) == before
        assert one.definitions()[0].strip() == one.definition.text.replace("1000", "2000").strip()
        assert started(one, "neighbor") == neighbor
        assert one.sh(NODE, "find /var/lib/docker/*.dbfleet-newer-1 -name '*.tsm'")
    server = started(one, "influxdb")
    assert restore(one).recap("changed") == {}
    one.owner_acts()
    assert started(one, "influxdb") == server


@pytest.mark.parametrize(
    ("version", "define", "mount"),
    [("2.7.12", quadlet, "volume"), (OLD, unit, "bind"), ("2.7.12", compose, "volume")],
)
def test_nothing_is_left(fleet, version, define, mount):
    one = engines.influxdb(fleet, version, version, define, bind=mount == "bind")
    before = influx_metadata(one), one.definitions()
    back_up(one)
    restore(one)
    one.require(version)
    destroy(one, NODE)
    restore(one)
    one.require(version)
    one.owner_acts()
    one.require(version)
    assert (influx_metadata(one), one.definitions()) == before


def test_of_a_writable_mount_only_what_the_settings_name_returns(fleet):
    one = fleet(*engines.HOSTS, kind=engines.InfluxHost)
    one.new = engines.available("influxdb", NEW)
    one.sh(NODE, "mkdir -p /srv/influxdb/site; cd /srv/influxdb/site; touch ca.pem other.db; install -d -o 1500 logs")
    volumes = {"data": "/var/lib/influxdb", "/srv/influxdb/site": "/site"}
    named = {"INFLUXDB_SUBSCRIBER_CA_CERTS": "/site/ca.pem", "INFLUXDB_HTTP_ACCESS_LOG_PATH": "/site/logs/access.log"}
    one.deploy(NODE, engines.Server("influxdb", one.new, (8086,), volumes, named), compose)
    query = "curl -sf --retry 30 --retry-delay 1 --retry-all-errors localhost:8086/query -d"
    one.sh(NODE, f"{query} 'q=CREATE DATABASE earlier'")
    back_up(one)

    destroy(one, NODE)
    restore(one)
    assert "earlier" in one.sh(NODE, f"{query} 'q=SHOW DATABASES'")
    assert one.sh(NODE, "cd /srv/influxdb/site; ls; find logs -type f -size +0").split() == [
        "ca.pem",
        "logs",
        "logs/access.log",
    ]

    one.sh(NODE, f"{query} 'q=DROP DATABASE earlier'; docker stop influxdb")
    [script] = blocks("restore_by_hand.md", "3. Put the files in place")
    script = re.sub(r"(?m)^([ug]ids) = .*", r"\1 = {}", script)
    one.sh(NODE, f"set -e; cd {DIRECTORY}/*/*/\n{script}\ndocker start influxdb")
    assert "earlier" in one.sh(NODE, f"{query} 'q=SHOW DATABASES'")


def test_a_crash_loop_and_a_killed_restore(fleet):
    one = engines.influxdb(fleet, OLD, NEW, docker_run)
    back_up(one)
    one.sh(NODE, "echo damaged > /var/lib/docker/volumes/data/_data/meta/meta.db; docker restart influxdb")
    # Freezes the restore when it has created the placeholder.
    wrapper = r"""#!/bin/sh
/usr/bin/docker "$@" || exit
case "$*" in *dbfleet.restore*) rm "$0"; kill -STOP $PPID; echo $PPID > /run/frozen; esac"""
    one.sh(NODE, f"echo '{wrapper}' > /usr/local/bin/docker; chmod +x /usr/local/bin/docker")
    accepted = ["restore-replaces", "access-unchecked"]  # the current users cannot be read
    run = one.start(playbook="restore", fleet_hosts=one.playbook, fleet_accept=accepted)
    wait_until("the restore is frozen", lambda: one.sh(NODE, "cat /run/frozen 2>/dev/null || true"), engines.START)
    one.sh(NODE, "systemctl restart docker")
    for command in ("docker start influxdb", one.definition.first, "docker volume rm data", "pgrep -x influxd"):
        one.sh(NODE, f"! {command}")
    one.sh(NODE, "kill -9 $(cat /run/frozen)")
    assert run.wait().code == 0, run.text
    one.require(OLD)
    assert one.sh(NODE, "docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' $(docker ps -aq)").split() == ["always"]
    run = one.run(fleet_backup_dir="")
    assert run.code == 0, run.text
    [reason] = column(restore(one), "reason")  # a finished restore stays finished after an upgrade
    one.require(NEW)
    repetition = re.findall(r"restore-repeated:\w+", reason)

    wrapper = r"""#!/bin/sh
case "$*" in *"start influxdb") rm "$0"; exit 1; esac
exec /usr/bin/docker "$@" """
    one.sh(NODE, f"echo '{wrapper}' > /usr/local/bin/docker; chmod +x /usr/local/bin/docker")
    before = owners(one)
    restore(one, refusal="serves its former version and data again", decisions=repetition)
    one.require(NEW)
    assert owners(one) == before


def test_an_edit_outside_the_mounts(fleet):
    one = engines.influxdb(fleet, OLD, OLD, docker_run)
    back_up(one)
    one.sh(NODE, "docker exec -u 0 influxdb sh -c 'echo only here > /etc/influxdb/added.conf'")
    restore(one, refusal="would lose the changes to /etc/influxdb/added.conf")
    one.sh(NODE, "docker stop influxdb")
    restore(one)
    one.sh(NODE, "grep -r 'only here' /var/lib/dbfleet/configuration.dbfleet-newer-1")


def test_couchdb(fleet):
    one = engines.couchdb(fleet, "3.5.*", "3.5.*", podman_run, nodes=1)
    one.set("db1", "couchdb", "max_dbs_open", "777")
    churn = CouchChurn(one.couches(["db1"]))
    with churn.running():
        back_up(one)
    (manifest,) = manifests(one)
    one.set("db1", "couchdb", "max_dbs_open", "888")
    for damage in (churn.step, lambda: destroy(one, "db1")):
        damage()
        restore(one)
        assert churn.violations(manifest["began"], manifest["ended"]) == []
        assert one.couch("db1").get("_node", "_local", "_config", "couchdb", "max_dbs_open") == "777"
