# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No secret of a server or of the inventory reaches an event, the output, a report or a log.

Each test plants marked secrets wherever its product can hold one, and searches what whole runs with -vvv and --diff leave.
"""

from __future__ import annotations

import base64

import cloudant_local_fleet
import couchdb_fleet
import haproxy_fleet
import influxdb_to_enterprise_fleet
import new_cluster_fleet
import planted_secrets
from conftest import packages
from influxdb2_fleet import NODE, V1, start
from influxdb_enterprise_fleet import DATA, METAS, OPTIONS, ROLLBACK, Cluster
from influxdb_legacy_fleet import Legacy, fill
from influxdb_to_enterprise_fleet import ADMIN
from new_cluster_fleet import FINISH, OFF
from planted_secrets import DESTINATIONS, VERBOSE, plant_in_couchdb, require_no_secrets, secrets_in

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.packaging.influxdb2_packages import OLD as OLD_2

local = cloudant_local_fleet.local
cluster = couchdb_fleet.cluster
server = influxdb_to_enterprise_fleet.server
move = new_cluster_fleet.move

recorded_events = planted_secrets.recorded_events

INFLUXDB_FILES = r"""
printf '# password = "planted-comment"\n' >> /etc/influxdb/influxdb.conf
printf 'INFLUXDB_HTTP_SHARED_SECRET=planted-variable\nRELAY=http://relay:planted-url@127.0.0.1:1\n' >> /etc/default/influxdb
sed -i '/^\[http\]/a\  shared-secret = "planted-setting"' /etc/influxdb/influxdb.conf
"""


def plant_in_influxdb(nodes, name, client, destinations=DESTINATIONS, policy="autogen"):
    nodes.sh(name, INFLUXDB_FILES + "systemctl restart influxdb")
    client.wait()
    client.query("CREATE DATABASE relayed")
    client.query(f'CREATE SUBSCRIPTION relay ON relayed."{policy}" DESTINATIONS ALL {destinations}')


def has_its_password(client):
    client.wait()  # its connection ended with the old process
    return "planted-destination" in str(client.query("SHOW SUBSCRIPTIONS"))


def test_the_search_finds_a_secret_in_base64():
    assert secrets_in("content: " + base64.b64encode(b"a = planted-setting").decode()) == {"planted-setting"}
    assert secrets_in("cut/off/x" + base64.b64encode(b"planted-setting = more").decode()[:-3]) == {"planted-setting"}


def test_influxdb(fleet):
    nodes = fleet("--version", "1.4.3", "--auth")
    client = Influx(nodes.address(NODE), ADMIN)
    plant_in_influxdb(nodes, NODE, client)
    package = {"file": str(packages() / "influxdb_1.8.10_amd64.deb")}
    upgrade = nodes.run(*VERBOSE, fleet_target_version="1.8.10", fleet_package=package, influxdb_backup="legacy")
    status = nodes.run(*VERBOSE, playbook="status")
    rollback = nodes.run(*VERBOSE, playbook="rollback", fleet_hosts="influxdb")
    require_no_secrets(nodes, [NODE], upgrade, status, rollback)
    assert has_its_password(client)


def test_the_metastore_of_influxdb_0_11(fleet):
    nodes = fleet("--version", "0.11.1")
    client = Influx(nodes.address(NODE))
    plant_in_influxdb(nodes, NODE, client, "'udp://kapacitor:planted-destination@127.0.0.1:1'", "default")
    require_no_secrets(nodes, [NODE], nodes.run(*VERBOSE, fleet_accept=["config-environment"]))
    assert has_its_password(client)


def test_the_conversion_to_influxdb_2(fleet):
    nodes = start(fleet, V1)
    plant_in_influxdb(nodes, NODE, nodes.client())
    accepted = [*nodes.variables["fleet_accept"], "subscriptions"]
    require_no_secrets(nodes, [NODE], nodes.run(*VERBOSE, fleet_accept=accepted))


def test_influxdb_2(fleet):
    nodes = start(fleet, OLD_2)
    nodes.restart(
        "echo 'vault-token = \"planted-setting\"' >> /etc/influxdb/config.toml\n"
        "echo INFLUXD_VAULT_TOKEN=planted-variable >> /etc/default/influxdb2"
    )
    require_no_secrets(nodes, [NODE], nodes.run(*VERBOSE))


def test_influxdb_0_7(fleet):
    login = {"influxdb_legacy_admin_user": "fleet", "influxdb_legacy_admin_password": "planted-login"}
    nodes = fleet("--product", "influxdb_legacy", "--data", "none", kind=Legacy, **login)
    fill(nodes.influx())
    nodes.influx().post("/cluster_admins", {"name": "fleet", "password": "planted-login"})
    nodes.sh(NODE, "echo '# password = \"planted-comment\"' >> /opt/influxdb/shared/config.toml")
    require_no_secrets(nodes, [NODE], nodes.run(*VERBOSE))


def test_an_influxdb_cluster(fleet):
    login = {"influxdb_enterprise_admin_user": "fleet", "influxdb_enterprise_admin_password": "planted-login"}
    nodes = fleet(*OPTIONS, kind=Cluster, **ROLLBACK, **login)
    for name in (*METAS, *DATA):
        nodes.sh(name, "for file in /etc/influxdb/*.conf; do echo '# license-key = \"planted-comment\"' >> $file; done")
    require_no_secrets(nodes, [*METAS, *DATA], nodes.run(*VERBOSE, fleet_accept=["restart-differs"]))


def test_a_migration_into_an_influxdb_cluster(server):
    plant_in_influxdb(server, "old1", Influx(server.address("old1"), ADMIN))
    run = server.move(
        *VERBOSE,
        influxdb_to_enterprise_passwords=dict.fromkeys(("admin", "reader", "writer", "we ird"), "planted-user"),
        influxdb_enterprise_admin_user="admin",
        influxdb_enterprise_admin_password="planted-user",
        influxdb_to_enterprise_finish=True,
    )
    require_no_secrets(server, ["old1"], run.wait())


def test_couchdb(cluster):
    nodes = cluster("--nodes", "2", "--balancers", "1")
    plant_in_couchdb(nodes.couch("db1"))
    nodes.set("db2", "chttpd_auth", "secret", "planted-chttpd-auth")
    require_no_secrets(nodes, ["db1", "db2"], nodes.run(*VERBOSE))


def test_cloudant_local(local):
    nodes = local("--nodes", "2", "--balancers", "2")
    planted = r"\n; password = planted-comment\n[replicator]\npassword = planted-setting\n"
    for name in ("db1", "db2"):
        nodes.sh(name, f"printf '{planted}' >> /opt/cloudant/etc/local.ini")
    upgrades = nodes.run(*VERBOSE), nodes.run(*VERBOSE, playbook="cloudant_lb")
    require_no_secrets(nodes, ["db1", "db2", "lb1", "lb2"], *upgrades)


def test_a_migration_into_a_couchdb_cluster(move):
    plant_in_couchdb(move.old)
    require_no_secrets(move, ["db1"], move.run(*VERBOSE, **OFF, **FINISH))


def test_haproxy(fleet):
    pair = haproxy_fleet.start(fleet)
    for name in ("lb1", "lb2"):
        pair.sh(
            name,
            r"printf '\nuserlist operators\n    user ann insecure-password planted-user\n' >> /etc/haproxy/haproxy.cfg;"
            r" sed -i '/interface eth0/a\    authentication {\n auth_type PASS\n auth_pass planted-vrrp\n }'"
            " /etc/keepalived/keepalived.conf; systemctl reload haproxy keepalived",
        )
    require_no_secrets(pair, ["lb1", "lb2"], pair.run(*VERBOSE, playbook="cloudant_lb"))
