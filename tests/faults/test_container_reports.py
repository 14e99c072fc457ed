# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Set-ups adapted from public reports of failed container starts and upgrades, on the versions that the lab has."""

from __future__ import annotations

from dataclasses import dataclass

import engines
import pytest
from container_checks import succeeded
from engines import HOSTS, SECRET, Hosts
from runs import FindingId

pytestmark = engines.needs_engines

V1, V2, COUCH = "influxdb:1.12.4", "influxdb:2.9.1", "couchdb:3.5.2"
PASSWORD, TOKEN = "trial-admin-pw", "trial-operator-token"
VARIABLES = {
    V1: {"influxdb_validate_certs": False},
    V2: {"influxdb_token": TOKEN},
    COUCH: {"cloudant_db_admin_user": "admin", "cloudant_db_admin_password": PASSWORD},
}
SHELL = r"""
set -e; mkdir -p /srv/p; cd /srv/p
URL=http://127.0.0.1:8086
c() { curl -fsSk --retry 90 --retry-delay 1 --retry-all-errors "$@" 2>/dev/null; }
init() {
  echo INFLUXD_REPORTING_DISABLED=true
  printf 'DOCKER_INFLUXDB_INIT_%s\n' MODE=setup USERNAME=admin ORG=o BUCKET=d PASSWORD=$SECRET ADMIN_TOKEN=$TOKEN
}
admin() { printf 'COUCHDB_%s\n' USER=admin PASSWORD=$PW; }
put() { c -H "Authorization: Token $TOKEN" "$URL/write?db=d" -d 'm v=7 1'; }
get() { c -i -H "Authorization: Token $TOKEN" "$URL/query?db=d" -d 'q=SELECT * FROM /./'; }
couch() { p=$1; shift; c -u admin:$PW "http://127.0.0.1:5984/$p" "$@"; }
fill() { couch _users -X PUT; couch d -X PUT; couch d/m -X PUT -d '{"v":7}'; }
paths() { printf 'INFLUXD_%s_PATH=/var/lib/influxdb2/%s\n' BOLT influxd.bolt ENGINE engine >> env; }
move() {
  docker pause db; cp -a /proc/$(docker inspect -f '{{.State.Pid}}' db)/root$1 moved; docker unpause db
  sed -i "s|\"./data|./moved:$1, &|" compose.yml; docker compose up -d
}
[ ! -f vars ] || . ./vars
"""


@dataclass(frozen=True)
class Report:
    url: str
    image: str
    setup: str
    refusal: str = ""
    """The finding with which the run refuses before any stop. It must succeed after the remedy."""
    advice: str = ""
    """What the reason of a refusal in staging must name."""
    remedy: str = ""
    check: str = ""
    before_rollback: str = ""
    engine: str = "docker"


REPORTS = {
    "read-only-json": Report(
        "https://github.com/influxdata/influxdata-docker/issues/876",
        V2,
        r"""
        mkdir data etc; init > env
        echo '{"bolt-path": "/var/lib/influxdb2/influxd.bolt", "engine-path": "/var/lib/influxdb2/engine"}' > etc/config.json
        chown -R 1000 data etc
        echo 'docker run -d --name db --read-only --tmpfs /tmp --user 1000 --cap-drop ALL --env-file env -p 8086:8086 \
          -v $PWD/data:/var/lib/influxdb2 -v $PWD/etc:/etc/influxdb2 influxdb:2.7.12' > start; sh start; put
        """,
        advice="INFLUXD_BOLT_PATH",
        remedy="paths; docker stop db; docker rm db; sh start",
    ),
    "root-tls-key": Report(
        "https://github.com/influxdata/influxdata-docker/issues/602",
        V1,
        r"""
        openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db -keyout key.pem -out cert.pem 2>/dev/null; chmod 600 key.pem
        printf 'INFLUXDB_%s\n' REPORTING_DISABLED=true DB=d HTTP_HTTPS_ENABLED=true HTTP_SHARED_SECRET=$SECRET \
          HTTP_HTTPS_CERTIFICATE=/tls/cert.pem HTTP_HTTPS_PRIVATE_KEY=/tls/key.pem > env
        echo 'services: {db: {image: "influxdb:1.8.10", container_name: db, env_file: env, ports: ["8086:8086"], volumes:
          ["./data:/var/lib/influxdb", "./cert.pem:/tls/cert.pem:ro", "./key.pem:/tls/key.pem:ro"]}}' > compose.yml
        docker compose up -d; echo URL=https://127.0.0.1:8086 > vars; . ./vars; put
        """,
        advice="1500",
        remedy="chown 1500 key.pem",
    ),
    "backup-and-log-mounts": Report(
        "https://github.com/SensorsIot/IOTstack/pull/800",
        V1,
        r"""
        printf 'INFLUXDB_%s\n' REPORTING_DISABLED=true DB=d DATA_INDEX_VERSION=tsi1 UDP_ENABLED=true UDP_DATABASE=d \
          GRAPHITE_ENABLED=true GRAPHITE_DATABASE=d HTTP_ACCESS_LOG_PATH=/log/access.log > env
        echo 'include: [db.yml]' > compose.yml
        echo 'services: {db: {image: "influxdb:1.8.10", container_name: db, env_file: env, network_mode: host, volumes:
          ["./data:/var/lib/influxdb", "./backup:/var/lib/influxdb/backup", "./log:/log"]}}' > db.yml
        docker compose up -d; put; docker exec db influxd backup -portable /var/lib/influxdb/backup
        """,
        refusal=FindingId("container-owner"),
        remedy="chown -R 1500:1500 backup log",
        check="docker exec db influxd backup -portable /var/lib/influxdb/backup; docker exec db test -w /log/access.log",
    ),
    "setup-repeats": Report(
        "https://github.com/influxdata/influxdata-docker/issues/542",
        V2,
        r"""
        mkdir etc; echo $SECRET > pw; echo $TOKEN > token; init | grep -v -e PASSWORD -e TOKEN > env
        printf 'DOCKER_INFLUXDB_INIT_%s\n' PASSWORD_FILE=/run/secrets/pw ADMIN_TOKEN_FILE=/run/secrets/token >> env
        printf '%s-path = "/var/lib/influxdb2/%s"\n' bolt influxd.bolt engine engine > etc/config.toml
        echo 'secrets: {pw: {file: pw}, token: {file: token}}
        services: {db: {image: "influxdb:2.7.12", container_name: db, env_file: env, ports: ["8086:8086"], restart: always,
          secrets: [pw, token], volumes: ["./data:/var/lib/influxdb2", "./etc:/etc/influxdb2"]}}' > compose.yml
        docker compose up -d; put
        """,
        advice="INFLUXD_BOLT_PATH",
        remedy="paths; docker compose up -d",
    ),
    "moving-tag-and-flags": Report(
        "https://github.com/influxdata/influxdata-docker/issues/874",
        V2,
        r"""
        init > env; docker pull -q influxdb:2.7.12; docker tag influxdb:2.7.12 influxdb:2
        echo 'services:
          db: {image: "influxdb:2", container_name: db, env_file: env, ports: ["8086:8086"], volumes: ["./d:/var/lib/influxdb2"],
            command: influxd run --bolt-path /var/lib/influxdb2/influxd.bolt --engine-path /var/lib/influxdb2/engine --store disk,
            labels: [com.centurylinklabs.watchtower.scope=home], healthcheck: {test: influx ping, interval: 5s, retries: 20}}
          app: {image: "influxdb:2.7.12", entrypoint: sleep 9999, links: [db], depends_on: {db: {condition: service_healthy}}}
        ' > compose.yml
        docker compose up -d; put
        """,
        check="docker exec p-app-1 influx ping --host http://db:8086",
    ),
    "unmounted-local-d": Report(
        "https://github.com/vrtmrz/self-hosted-livesync-server/pull/13",
        COUCH,
        r"""
        admin > env; printf '[chttpd]\nrequire_valid_user = true\n' > local.ini
        echo 'services: {db: {image: "couchdb:3.3.1", container_name: db, env_file: env, ports: ["5984:5984"], volumes:
          ["./data:/opt/couchdb/data", "./local.ini:/opt/couchdb/etc/local.ini"]}}' > compose.yml
        docker compose up -d; fill; couch _node/_local/_config/cors/origins -X PUT -d '"app://notes"'
        """,
        refusal=FindingId("container-storage"),
        remedy="move /opt/couchdb/etc/local.d",
        check="couch _node/_local/_config/cors | grep app://notes",
    ),
    "cookie-in-a-pod": Report(
        "https://github.com/apache/couchdb-docker/issues/241",
        COUCH,
        r"""
        admin > env; echo COUCHDB_ERLANG_COOKIE=$SECRET >> env
        podman pod create -p 5984:5984 --hostname db.lab.test --infra-image influxdb:1.8.10 --infra-command "sleep 9999" p
        podman run -d --pod p --name db --env-file env -e ERL_FLAGS='-name couchdb' \
          -v data:/opt/couchdb/data -v etc:/opt/couchdb/etc/local.d couchdb:3.3.1; fill
        """,
        engine="podman",
    ),
    "read-only-admins": Report(
        "https://github.com/apache/couchdb-docker/issues/204",
        COUCH,
        r"""
        mkdir data etc; printf '[admins]\nadmin = %s\n[chttpd_auth]\nsecret = %s\n' $PW $SECRET > admins.ini; chown 1234 data etc
        echo 'configs: {admins: {file: admins.ini}}
        services: {db: {image: "couchdb:3.3.1", container_name: db, user: "1234:0", ports: ["5984:5984"],
          configs: [{source: admins, target: /opt/couchdb/etc/local.d/10-admins.ini}],
          volumes: ["./data:/opt/couchdb/data", "./etc:/opt/couchdb/etc/local.d"]}}' > compose.yml
        touch etc/docker.ini; chown 1234 etc/docker.ini; docker compose up -d; fill
        """,
    ),
    "tokens-after-rollback": Report(
        "https://github.com/Starosdev/scrutiny/pull/655",
        V2,
        r"""
        mkdir data; chown 990 data; init > env
        echo '[Service]
        ExecStartPre=/usr/bin/env docker create --rm --name db -u 990 --read-only --log-driver none --tmpfs /tmp \
          --tmpfs /etc/influxdb2:mode=1777 --env-file /srv/p/env -p 8086:8086 -v /srv/p/data:/var/lib/influxdb2 influxdb:2.7.12
        ExecStart=/usr/bin/env docker start -a db
        ExecStop=/usr/bin/env docker stop db' > /etc/systemd/system/db.service
        systemctl start db; put
        """,
        before_rollback="systemctl stop db docker-registry; docker system prune -af",
    ),
    "wrong-mount-point": Report(
        "https://github.com/jkehres/docker-compose-influxdb-grafana/issues/7",
        V2,
        r"""
        init > env
        echo 'services: {db: {image: "influxdb:2.7.12", container_name: db, env_file: env, ports: ["8086:8086"],
          volumes: ["./data:/var/lib/influxdb"]}}' > compose.yml
        docker compose up -d; put
        """,
        refusal=FindingId("container-storage"),
        remedy="move /var/lib/influxdb2",
    ),
}


class Host(Hosts):
    def target(self):
        return {"fleet_package": {"image": self.new}, **VARIABLES[self.new]}

    def shell(self, script):
        return self.sh(next(iter(self.hosts)), f"PW={PASSWORD} TOKEN={TOKEN} SECRET={SECRET}{SHELL}{script}")

    def serves(self, version=""):
        request, value = ("couch d/m -i", '"v":7') if self.new == COUCH else ("get", 'Z",7]')
        response = self.shell(request)
        assert version in response and value in response


@pytest.mark.parametrize("report", REPORTS.values(), ids=list(REPORTS))
def test_a_reported_setup_is_upgraded(fleet, report):
    product, version = report.image.split(":")
    one = fleet(*HOSTS, kind=Host)
    one.inventory.write_text(one.inventory.read_text().replace("\ninfluxdb:", f"\n{product}:"))
    one.playbook, one.new = product, report.image
    one.shell(report.setup.replace("\n        ", "\n"))
    inspect = report.engine + " inspect -f '{{.State.Pid}}' db"
    process, run = one.shell(inspect), one.run()
    if report.remedy:
        assert run.code and one.shell(inspect) == process, run.text
        assert not run.exposed(SECRET)
        if report.refusal:
            assert run.is_stopped_by(report.refusal), run.text
        else:
            [node] = run.nodes.values()
            assert node["status"] == "refused" and report.advice in node["reason"], run.text
        one.shell(report.remedy)
        one.serves()
        run = one.run()
    succeeded(run)
    one.serves(version)
    one.shell(report.check)
    if report.before_rollback:
        one.shell(report.before_rollback)
        succeeded(one.roll_back(**VARIABLES[one.new]))
        one.serves("2.7.12")
