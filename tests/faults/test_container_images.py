# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images that differ from the running one in more than their version. Real servers in Docker and Podman."""

from __future__ import annotations

import shlex
from contextlib import closing

import engines
from conftest import PODMAN, succeed
from container_checks import contents, succeeded
from engines import HOSTS, SECRET, InfluxHost, Server, compose, quadlet
from influxdb2_fleet import NODE, SETUP, verified
from runs import FindingId, phrase
from small_container import DATA, QUIET, Small

from dbfleet_lab.containers.node import container_name
from dbfleet_lab.datasets import production
from dbfleet_lab.shell import wait_until

pytestmark = engines.needs_engines

REGISTRY = "127.0.0.1:5000"
OTHER_PATHS_2 = """\
#!/bin/sh
export INFLUXD_BOLT_PATH=/vendor/influxd.bolt INFLUXD_ENGINE_PATH=/vendor/engine
export INFLUXD_CONFIG_PATH=/tmp/vendor.yml INFLUXD_QUERY_QUEUE_SIZE=77
echo 'reporting-disabled: true' > /tmp/vendor.yml
exec influxd
"""
OTHER_PATHS_1 = """\
#!/bin/sh
export INFLUXDB_META_DIR="${INFLUXDB_META_DIR:-/tmp/meta}" INFLUXDB_DATA_DIR="${INFLUXDB_DATA_DIR:-/tmp/data}"
export INFLUXDB_DATA_WAL_DIR="${INFLUXDB_DATA_WAL_DIR:-/tmp/wal}"
echo 'reporting-disabled = true' > /tmp/vendor.conf
exec influxd -config /tmp/vendor.conf
"""
GENERATED_FILE = [FindingId("container-edited")]
"""These entry points write their configuration at each start."""
PRIVATE = "127.0.0.1:5001"
PRIVATE_REGISTRY = f"""\
version: 0.1
storage: {{filesystem: {{rootdirectory: /srv/private}}}}
http: {{addr: "{PRIVATE}"}}
auth: {{htpasswd: {{realm: lab, path: /srv/htpasswd}}}}
"""
PASSWORD, PASSWORD_HASH = "lab-registry-pw", "$2b$04$abcdefghijklmnopqrstuunwM0U1vkliqh.FAk.r6rFrUDm7oDY8S"


def write(host, path, text, node=NODE):
    PODMAN.write(container_name(host.name, node), path, text)


def derive(host, engine, base, name, entry_point="", node=NODE):
    """Make an image with one more layer. With an entry point of its own, it runs as uid 1001."""
    write(host, "/srv/start", entry_point or name, node)
    changes = ["-c", "USER 1001", "-c", 'ENTRYPOINT ["/start"]'] if entry_point else []
    host.sh(
        node,
        f"chmod 755 /srv/start && {engine} create --name base {base} && {engine} cp /srv/start base:/start"
        f" && {engine} commit {shlex.join(changes)} base {name} && {engine} rm -v base",
    )


def load(host, server, define=compose):
    """Start InfluxDB 2 with production data."""
    host.deploy(NODE, server, define)
    with closing(host.client()) as client:
        client.wait(engines.START)
        host.models = {NODE: production.load(client, "tiny")}


def footprint(host, directory):
    """Return the server's process, the engine's objects, and each file's owner, mode and, unless the server writes it, time."""
    return host.sh(
        NODE,
        "docker inspect -f '{{.State.Pid}}' influxdb; docker ps -aq; docker volume ls -q;"
        f" find {directory} -printf '%p %U %G %m\\n' | sort;"
        f" find {directory} \\( -name '*.idx' -o -name marker -o -name engine \\) -printf '%p %T@\\n' | sort",
    )


def test_an_image_with_other_paths_and_another_user(fleet):
    """The running image is like a vendor's: uid 1001, and an entry point that exports the paths."""
    old, new = engines.available("influxdb", "2.7.12"), engines.available("influxdb", "2.9.1")
    host = fleet(*HOSTS, kind=InfluxHost, influxdb_token=SETUP["influxdb_token"])
    host.new = new
    derive(host, "docker", f"influxdb:{old}", f"localhost/vendor:{old}", OTHER_PATHS_2)
    host.sh(NODE, "install -d -o 1001 /srv/data")

    def of_vendor(server):
        definition = compose(server)
        text = definition.text.replace("image: influxdb", "image: localhost/vendor")
        return engines.Definition("docker", definition.again, file=definition.file, text=text)

    environment = {"INFLUXD_REPORTING_DISABLED": "true", "BACKUP_PASSWORD": SECRET}
    load(host, Server("influxdb", old, (8086,), {"/srv/data": "/vendor"}, environment), of_vendor)
    before = footprint(host, "/srv/data")
    paths = {"INFLUXD_BOLT_PATH": "/vendor/influxd.bolt", "INFLUXD_ENGINE_PATH": "/vendor/engine"}
    rehearsal = host.run(playbook="rehearse")
    assert rehearsal.code != 0 and not rehearsal.exposed(SECRET), rehearsal.text
    [result] = rehearsal.fact("influxdb_rehearse_report")["nodes"]
    assert FindingId("image-layout") in result["reason"]
    assert all(f"{name}={path}" in result["reason"] for name, path in paths.items())
    assert footprint(host, "/srv/data") == before

    host.deploy(NODE, Server("influxdb", old, (8086,), host.server.volumes, {**environment, **paths}), of_vendor)
    host.client().wait(engines.START)
    host.variables["fleet_accept"] = [*GENERATED_FILE, "service-changed"]
    run = verified(succeeded(host.run()))
    assert "localhost/vendor" in run.message("image-variant")
    # The old entry point's variable ends with it, which the test server has shown before the stop.
    assert "query-queue-size: 77 -> " in run.message("service-changed")
    host.require(new)
    assert host.sh(NODE, "stat -c %u /srv/data/influxd.bolt") == "1000"
    verified(succeeded(host.roll_back()))
    host.require(old)
    assert not host.sh(NODE, "find /srv/data -uid 1000")


def test_a_private_image_with_other_paths_over_a_tag_of_ones_own(fleet):
    """Root has logged in to the registry in its own SSH session."""
    old, new = engines.available("influxdb", "1.8.10"), engines.available("influxdb", "1.12.4")
    host = fleet(*HOSTS, kind=Small)
    host.engine, repository = "podman", f"{PRIVATE}/influxdb"
    write(host, "/srv/htpasswd", f"ops:{PASSWORD_HASH}\n")
    write(host, "/srv/private.yml", PRIVATE_REGISTRY)
    write(
        host,
        "/etc/containers/registries.conf.d/private.conf",
        f'[[registry]]\nlocation = "{PRIVATE}"\ninsecure = true\n',
    )
    host.sh(NODE, "systemd-run docker-registry serve /srv/private.yml")
    # Lingering keeps the directory, as an open session would.
    host.sh(NODE, "loginctl enable-linger root; mkdir -p /run/user/0")
    session = "XDG_RUNTIME_DIR=/run/user/0 podman"
    wait_until(
        "the login works",
        lambda: "Succeeded" in host.sh(NODE, f"{session} login -u ops -p {PASSWORD} {PRIVATE} || true"),
    )
    derive(host, "podman", f"docker.io/library/influxdb:{new}", f"{repository}:{new}", OTHER_PATHS_1)
    host.sh(
        NODE,
        f"podman pull docker.io/library/influxdb:{old} && {session} push influxdb:{old} {repository}:prod"
        f" && {session} push {repository}:{new} && podman rmi {repository}:{new} influxdb:{old}"
        f" && {session} pull {repository}:prod && ! podman pull {repository}:{new}",
    )
    host.begin(f"podman run -d --name db {QUIET} {DATA} {repository}:prod")
    host.variables["fleet_package"] = {"image": f"{repository}:{new}"}
    paths = [
        "INFLUXDB_DATA_WAL_DIR=/var/lib/influxdb/wal",
        "INFLUXDB_META_DIR=/var/lib/influxdb/meta",
        "INFLUXDB_DATA_DIR=/var/lib/influxdb/data",
    ]
    owners = "find /var/lib/containers/storage/volumes/data -printf '%U:%G %m\\n' | sort -u"
    before = host.sh(NODE, owners)
    remedy = host.refuses("image-layout").remedy("image-layout")
    assert all(path in remedy for path in paths), remedy
    assert host.sh(NODE, owners) == before
    assert host.sh(NODE, "podman ps -a --format '{{.Names}}'; podman volume ls -q").split() == ["db", "data"]

    needs_data = shlex.quote("influx -database d -execute 'SELECT v FROM m' | grep 7")
    options = f"{QUIET} {DATA} -e {' -e '.join(paths)} --health-cmd {needs_data}"
    host.begin(f"podman rm -f db; podman run -d --name db {options} {repository}:prod")
    run = verified(succeeded(host.run()))
    assert phrase("health check before the stop") in run.message("not-checked")
    host.serves(f"influxdb:{new}")
    host.sh(NODE, f"{session} push {repository}:{new} {repository}:prod")
    verified(succeeded(host.roll_back(fleet_accept=GENERATED_FILE)))
    written = host.inspect()["ImageName"]
    assert host.sh(NODE, f"{session} pull -q {written}") == host.inspect()["Image"]
    host.serves(f"influxdb:{old}")


def test_a_health_check_that_the_new_variant_cannot_run(fleet):
    """The definition has a moving tag, which moves only in the registry."""
    old, new = engines.available("influxdb", "2.7.12-alpine"), engines.available("influxdb", "2.9.1")
    host = fleet(*HOSTS, kind=InfluxHost, influxdb_token=SETUP["influxdb_token"])
    host.new = new

    def publish(tag):
        mirrored = f"{REGISTRY}/library/influxdb:alpine"
        host.sh(NODE, f"docker pull influxdb:{tag} && docker tag influxdb:{tag} {mirrored} && docker push {mirrored}")
        host.sh(NODE, f"docker rmi {mirrored} influxdb:{tag}")

    def with_check(command):
        def define(server):
            definition = compose(server)
            text = definition.text.replace(
                "    restart:", f"    healthcheck: {{test: '{command}', interval: 2s}}\n    restart:"
            )
            return engines.Definition("docker", definition.again, file=definition.file, text=text)

        return define

    publish(old)
    volumes = {"data": "/var/lib/influxdb2", "config": "/etc/influxdb2"}
    server = Server("influxdb", "alpine", (8086,), volumes, {"INFLUXD_REPORTING_DISABLED": "true", "PASSWORD": SECRET})
    load(host, server, with_check("wget -q -O /dev/null http://influxdb:8086/ping || exit 1"))
    publish(new)
    assert "alpine" in host.run("--check").message("image-variant")

    # The entry point would give this file away, and an engine could relabel it.
    directory = "/var/lib/docker/volumes/influxdb_*/_data"
    host.sh(NODE, f"for top in {directory}; do install -o 7 -g 8 -m 604 /dev/null $top/marker; done")
    before = footprint(host, directory)
    run = host.run()
    assert run.is_stopped_by("health-failed") and not run.exposed(SECRET), run.text
    assert "wget: not found" in run.message("health-failed")
    assert footprint(host, directory) == before

    host.deploy(NODE, server, with_check("influx ping --host http://influxdb:8086"))
    host.client().wait(engines.START)
    verified(succeeded(host.run()))
    verified(succeeded(host.roll_back()))
    assert f"image: influxdb:{old} " in host.definitions()[0]
    host.sh(NODE, f"docker compose -f {host.definition.file} pull && {host.definition.again}")
    host.require("2.7.12")


def test_a_rebuild_of_the_running_couchdb(fleet):
    cluster = engines.couchdb(fleet, "3.5.2", "3.5.2", quadlet, nodes=1)
    node, rebuild = next(iter(cluster.hosts)), "docker.io/library/couchdb:3.5.2.1"
    derive(cluster, "podman", "docker.io/library/couchdb:3.5.2", rebuild, node=node)
    # As on Docker Hub, the rebuild also gets the version's tag.
    for tag in ("3.5.2.1", "3.5.2"):
        cluster.sh(node, f"podman push --tls-verify=false {rebuild} {REGISTRY}/library/couchdb:{tag}")
    cluster.sh(node, f"podman rmi {rebuild}")
    cluster.new = "3.5.2.1"

    def running():
        return cluster.sh(node, "podman inspect -f '{{.Image}}' couchdb")

    cluster.set(node, "couchdb", "max_dbs_open", "777")
    first, before = running(), contents(cluster)
    succeeded(cluster.run())
    assert running() == cluster.sh(node, f"podman image inspect -f '{{{{.Id}}}}' {rebuild}") != first
    assert cluster.run().statuses() == {node: "nothing"}
    succeeded(cluster.roll_back())
    cluster.sh(node, f"podman pull $(sed -n s/^Image=//p {cluster.definition.file}) && {cluster.definition.again}")
    cluster.wait()
    assert (running(), contents(cluster)) == (first, before)


def test_one_archive_in_both_stores_of_docker(fleet):
    """The archive has a rebuild of the running version."""
    version = engines.available("influxdb", "1.8.10")
    hosts = fleet(*HOSTS, "--nodes", "2", kind=Small)
    classic, containerd = hosts.hosts
    rebuild = f"localhost/influxdb:{version}-1"
    settings = f'{{"registry-mirrors": ["http://{REGISTRY}"], "features": {{"containerd-snapshotter": true}}}}'
    write(hosts, "/etc/docker/daemon.json", settings, containerd)
    # Its snapshots cannot be on the host's own overlay.
    hosts.sh(
        containerd,
        "systemctl stop docker.socket docker containerd && mkdir -p /var/lib/containers/containerd /var/lib/containerd"
        " && mount --bind /var/lib/containers/containerd /var/lib/containerd && systemctl start docker",
    )
    for node in hosts.hosts:
        hosts.begin(f"docker run -d --name db {QUIET} {DATA} influxdb:{version}", node)
    derive(hosts, "docker", f"influxdb:{version}", rebuild, node=classic)
    hosts.sh(classic, f"docker save -o /srv/rebuild.tar {rebuild}")
    source, target = (container_name(hosts.name, node) + ":/srv/rebuild.tar" for node in hosts.hosts)
    succeed(PODMAN.argv("cp", source, target))
    hosts.sh(containerd, "docker load -i /srv/rebuild.tar")
    assert len({hosts.sh(node, f"docker image inspect -f '{{{{.Id}}}}' {rebuild}") for node in hosts.hosts}) == 2

    def has_rebuild():
        return [hosts.sh(node, "docker exec db cat /start || true") == rebuild for node in hosts.hosts]

    verified(succeeded(hosts.run(fleet_package={"image": rebuild}, fleet_canary=0)))
    assert has_rebuild() == [True, True]
    for node in hosts.hosts:
        hosts.sh(node, "systemctl stop docker-registry; docker image prune -af")
    verified(succeeded(hosts.roll_back(fleet_canary=0)))
    assert has_rebuild() == [False, False]
    assert all("m,1,7" in hosts.influx("SELECT v FROM m", node) for node in hosts.hosts)
