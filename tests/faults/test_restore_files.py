# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The files that a server needs to start return, by the playbook and by hand. Only the servers and the shell judge.

Each server has HTTPS from certbot's links, and settings that name files outside its configuration.
"""

from __future__ import annotations

import json
import shlex
from dataclasses import dataclass

import pytest
from backups import ACCEPTED, accepting, column, restore_again
from couchdb_fleet import Cluster
from influxdb2_fleet import needs_real_servers
from manual import BACKUP, recipe
from runs import phrase
from vendor_versions import needs

from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.datasets.influxdb2_fixture import ORG, TOKEN
from dbfleet_lab.shell import wait_until

pytestmark = pytest.mark.vendor

SECONDS = 120
LIVE = "/etc/letsencrypt/live/db"
ISSUE = """
mkdir -p /etc/letsencrypt/archive/db /etc/letsencrypt/live/db
cd /etc/letsencrypt/archive/db
openssl req -x509 -newkey rsa:2048 -nodes -days 90 -subj /CN=issue{number} -keyout key{number}.pem \
    -out cert{number}.pem -addext subjectAltName=IP:127.0.0.1,DNS:localhost 2>/dev/null
chown {user} key{number}.pem
chgrp {user} .
chmod 750 .
ln -sf ../../archive/db/cert{number}.pem ../../live/db/cert.pem
ln -sf ../../archive/db/key{number}.pem ../../live/db/key.pem
"""
SITE = "mkdir /srv/site; cp {live}/cert.pem /srv/site/ca.pem; install -d -o {user} -m 750 /srv/site/logs"
STRAYS = "cd /mnt/backups/*/[0-9]*; for d in .. $(find . -type d); do touch $d/.DS_Store; mkdir $d/@eaDir; done"
AS_A_SHARE = "find /mnt/backups -type l -delete; chmod -R 700 /mnt/backups; chown -R nobody:nogroup /mnt/backups"
"""Leaves of modes, owners and links what SMB and root_squash do."""


@dataclass
class Product:
    options: tuple[str, ...]
    package: str
    user: str  # and its service
    recipe: str
    settings: str
    port: int
    create: str
    write: str  # of the record $id
    read: str
    directories: str


INFLUXDB_DIRECTORIES = "/etc/influxdb /etc/default/influxdb* /var/lib/influxdb /var/log/influxdb"
V1 = Product(
    options=("--version", "1.12.4", "--data", "none"),
    package="influxdb",
    user="influxdb",
    recipe="InfluxDB 1.x and 2.x",
    settings=f"""
echo 'load value:GAUGE:0:U' > /srv/site/types.db; echo 'ann: secret' > /srv/site/collectd.auth
cat > /etc/influxdb/influxdb.conf <<END
[meta]
dir = "/var/lib/influxdb/meta"
[data]
dir = "/var/lib/influxdb/data"
wal-dir = "/var/lib/influxdb/wal"
[http]
https-enabled = true
https-certificate = "{LIVE}/cert.pem"
https-private-key = "{LIVE}/key.pem"
access-log-path = "/srv/site/logs/access.log"
[[collectd]]
enabled = true
bind-address = "127.0.0.1:25826"
typesdb = "/srv/site/types.db"
security-level = "sign"
auth-file = "/srv/site/collectd.auth"
END
echo INFLUXDB_SUBSCRIBER_CA_CERTS=/srv/site/ca.pem >> /etc/default/influxdb""",
    port=8086,
    create="curl -skf https://localhost:8086/query -d 'q=CREATE DATABASE d'",
    write='curl -skf https://localhost:8086/write?db=d -d "m,id=$id v=1"',
    read="curl -skG https://localhost:8086/query?db=d --data-urlencode 'q=SELECT * FROM m'",
    directories=INFLUXDB_DIRECTORIES,
)
CURL_2 = f"curl -skf -H 'Authorization: Token {TOKEN}' https://localhost:8086"
V2 = Product(
    options=("--product", "influxdb2", "--version", "2.9.1"),
    package="influxdb2",
    user="influxdb",
    recipe="InfluxDB 1.x and 2.x",
    settings=f"""
echo 'tls-cert = "{LIVE}/cert.pem"' >> /etc/influxdb/config.toml
echo 'vault-cacert = "/srv/site/ca.pem"' >> /etc/influxdb/config.toml
echo INFLUXD_TLS_KEY={LIVE}/key.pem >> /etc/default/influxdb2
echo INFLUXD_OVERWRITE_PID_FILE=true >> /etc/default/influxdb2
echo INFLUXD_PID_FILE=/srv/site/logs/influxd.pid >> /etc/default/influxdb2""",
    port=8086,
    create=f"""org=$({CURL_2}/api/v2/orgs?org={ORG} | grep -om1 '"id": *"[0-9a-f]*"' | cut -d'"' -f4)
{CURL_2}/api/v2/buckets -d '{{"name": "d", "orgID": "'$org'"}}'""",
    write=f"""{CURL_2}'/api/v2/write?org={ORG}&bucket=d' -d "m,id=$id v=1" """,
    read=f"{CURL_2}/query?db=d -G --data-urlencode 'q=SELECT * FROM m'",
    directories=INFLUXDB_DIRECTORIES,
)
CURL_COUCH = f"curl -skf -u {':'.join(ADMIN)} https://localhost:6984"
COUCHDB = Product(
    options=("--product", "couchdb", "--version", "3.5.2", "--balancers", "0"),
    package="couchdb",
    user="couchdb",
    recipe="CouchDB",
    settings=f"""
ln -s {LIVE}/cert.pem /opt/couchdb/etc/cert.pem
echo '+A 16' > /srv/site/more.args; echo '-args_file /srv/site/more.args' >> /opt/couchdb/etc/vm.args
cat > /opt/couchdb/etc/local.d/99-site.ini <<END
[ssl]
enable = true
cert_file = /opt/couchdb/etc/cert.pem
key_file = {LIVE}/key.pem
cacert_file = /srv/site/ca.pem
[log]
level = notice
writer = file
file = /srv/site/logs/couch.log
END
chown couchdb /opt/couchdb/etc/local.d/99-site.ini""",
    port=6984,
    create=f"{CURL_COUCH}/d -X PUT",
    write=f"{CURL_COUCH}/d/$id -X PUT -d {{}}",
    read=f"{CURL_COUCH}/d/_all_docs",
    directories="/opt/couchdb /etc/default/couchdb /var/lib/couchdb /var/log/couchdb",
)
PRODUCTS = [
    pytest.param(V1, marks=needs_real_servers, id="influxdb1"),
    pytest.param(V2, marks=needs_real_servers, id="influxdb2"),
    pytest.param(COUCHDB, marks=needs("3.5.2"), id="couchdb"),
]


class Site:
    """A server that is backed up with its first certificate and the record "earlier"."""

    def __init__(self, fleet, product, more_settings=""):
        self.product = product
        kind = {"kind": Cluster} if product is COUCHDB else {}
        self.one = fleet(*product.options, "--tidy", fleet_backup_dir="/mnt/backups", **kind)
        [self.node] = self.one.hosts
        self.issue(1)
        self.sh(SITE.format(live=LIVE, user=product.user) + product.settings)
        self.sh(more_settings)
        self.sh(f"systemctl restart {product.user}; mkdir /mnt/backups")
        wait_until("the server has its certificate", self.certificate, SECONDS)
        wait_until("the database is created", lambda: self.sh(f"{product.create} || true"), SECONDS)
        self.sh(f"id=earlier; {product.write}")
        self.files = self.listing()
        run = self.one.run(playbook="backup")
        assert run.code == 0, run.text
        assert json.loads(self.sh(f"cat {BACKUP}/manifest.json"))["left_out"] == []

    def sh(self, script):
        return self.one.sh(self.node, f"set -e\n{script}")

    def issue(self, number):
        self.sh(ISSUE.format(user=self.product.user, number=number))

    def go_on(self):
        """Renew the certificate, and write."""
        self.issue(2)
        self.sh(f"id=later; {self.product.write}")

    def certificate(self):
        return self.sh(f"curl -skv https://localhost:{self.product.port} 2>&1 | grep -om1 'issue[0-9]' || true")

    def listing(self):
        return self.sh("find /srv/site /etc/letsencrypt -not -path '*/logs/*' -printf '%p %u %g %m %l\\n' | sort")

    def empty(self):
        """Leave nothing of the server, and give its uid and gid to another account."""
        user = self.product.user
        self.sh(f"""uid=$(id -u {user}); gid=$(id -g {user}); systemctl stop {user}
DEBIAN_FRONTEND=noninteractive dpkg --purge {self.product.package}
if id {user}; then userdel -f {user}; fi; if getent group {user}; then groupdel {user}; fi
groupadd -g $gid other; useradd -r -u $uid -g $gid other
rm -rf {self.product.directories} /srv/site /etc/letsencrypt /var/lib/dbfleet /etc/systemd/system/{user}.service*
rm -f /lib/systemd/system/{user}.service; systemctl daemon-reload""")

    def require_restored(self, certificate):
        wait_until("the server has its data", lambda: "earlier" in self.sh(f"{self.product.read} || true"), SECONDS)
        assert "later" not in self.sh(self.product.read)
        assert self.certificate() == certificate
        assert certificate in self.sh(f"openssl x509 -noout -subject -in {LIVE}/cert.pem")
        assert not self.sh("find /etc /opt /srv /var/lib -name .DS_Store -o -name @eaDir")
        wait_until("the server writes its log", lambda: self.sh("find /srv/site/logs -type f -size +0"), SECONDS)

    def restore_by_hand(self):
        script = shlex.quote(recipe(self.product.recipe))
        # The start script of InfluxDB 2 waits forever for a server that has failed.
        self.sh(
            f"timeout {SECONDS} bash -ec {script} || {{ journalctl -u {self.product.user} | grep -v attempts | tail; false; }}"
        )


@pytest.mark.parametrize("product", PRODUCTS)
def test_the_playbook_keeps_a_renewed_certificate_and_fills_an_empty_machine(fleet, product):
    site = Site(fleet, product)
    site.go_on()
    site.sh(STRAYS)
    run = site.one.run(**ACCEPTED)
    assert run.code == 0, run.text
    site.require_restored("issue2")
    assert any(".DS_Store" in finding["message"] for finding in column(run, "findings")[0])
    assert phrase("was changed after the backup, and stays") in column(run, "reason")[0]

    site.empty()
    run = site.one.run(**ACCEPTED)
    assert run.code == 0, run.text
    site.require_restored("issue1")
    assert site.listing() == site.files


@needs_real_servers
def test_an_expired_certificate_is_named_and_its_remedy_works(fleet):
    expire = f"cd {LIVE}; openssl x509 -in cert.pem -key key.pem -days 0 -out /tmp/expired; cat /tmp/expired > cert.pem"
    site = Site(fleet, V1, expire)
    site.empty()
    run = site.one.run(**accepting("certificate-expired"))
    assert run.code == 0, run.text
    assert [f"{LIVE}/cert.pem"] in [finding["subjects"] for finding in column(run, "findings")[0]]
    site.require_restored("issue1")

    site.go_on()
    site.sh("systemctl stop influxdb")
    run = restore_again(site.one)
    assert [f"{LIVE}/cert.pem"] not in [finding["subjects"] for finding in column(run, "findings")[0]]
    site.require_restored("issue2")


@needs("3.5.2")
def test_a_key_that_is_read_through_a_group_works_on_an_empty_machine(fleet):
    key = f"$(realpath {LIVE}/key.pem)"
    site = Site(fleet, COUCHDB, f"groupadd keys; usermod -aG keys couchdb; chown root:keys {key}; chmod 640 {key}")
    for by_hand in (False, True):
        site.empty()
        site.sh("gid=$(getent group keys | cut -d: -f3); groupdel keys; groupadd -g $gid stranger$gid")
        if by_hand:
            site.restore_by_hand()
        else:
            run = site.one.run(**ACCEPTED)
            assert ["keys"] in [finding["subjects"] for finding in column(run, "findings")[0]], run.text
        site.require_restored("issue1")
        assert site.listing() == site.files
        site.sh("userdel other; groupdel other || true")


@pytest.mark.parametrize("product", PRODUCTS)
def test_the_recipes_work_as_printed(fleet, product):
    site = Site(fleet, product)
    site.go_on()
    site.sh(STRAYS)
    site.sh(AS_A_SHARE)
    site.restore_by_hand()
    site.require_restored("issue2")

    site.empty()
    site.restore_by_hand()
    site.require_restored("issue1")
    assert site.listing() == site.files
    assert site.sh(f"systemctl is-enabled {product.user}") == "enabled"
