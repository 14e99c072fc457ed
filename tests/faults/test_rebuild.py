# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One of three CouchDB members is wiped and rebuilt from its peers. Only the servers and their clients judge."""

from __future__ import annotations

import re

import engines
import pytest
import yaml
from backups import DIRECTORY, back_up, causes, column
from conftest import PODMAN, succeed
from couchdb_fleet import MAINTENANCE, NEW, OK, OLD, Cluster, Start, Watch, noticed_nothing, package
from new_machine import carry_backups, empty_machines
from rebuild_clients import (
    PRIVATE,
    VIEWS,
    Clients,
    add_view,
    change_logins,
    fill,
    purge,
    require_equal_shards,
    require_logins,
)
from rebuild_fleet import ACCEPTED, LOST, REBUILD, VERSION, start, wipe
from runs import phrase
from triggers import after, kill_at, step

from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.containers.node import container_name
from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.shell import wait_until

NEW_COOKIE = "sed -i 's/^-setcookie.*/-setcookie another/' /opt/couchdb/etc/vm.args"


def age(one: Cluster) -> str:
    """Take a backup, and make it outdated. Return the session cookie that was valid at its time."""
    fill(one.couch("db1"))
    cookie = change_logins(one.couches(), between=lambda: back_up(one))
    purge(one.couch("db1"))
    return cookie


def balancer_of(one: Cluster) -> Couch:
    """Return the load balancer, once it has noticed the loss."""
    balancer = one.load().balancer
    wait_until("the balancer avoids the lost member", lambda: all(balancer.up() for _try in range(6)))
    return balancer


def require_rebuilt(one: Cluster, cookie: str) -> None:
    assert one.up() == [OK] * 3
    require_equal_shards(one.couch("db1"), one.couch(LOST))
    require_logins(one.couch(LOST), cookie)
    assert one.left_behind() == ""
    one.sh(LOST, "systemctl restart couchdb")
    wait_until("it restarts in service", lambda: one.couch(LOST).up()["status"] == OK)
    require_logins(one.couch(LOST), cookie)


@pytest.mark.sample
def test_a_wiped_member_is_rebuilt_under_load(fleet: Start) -> None:
    one = start(fleet)
    cookie = age(one)
    add_view(one.couch("db1"))
    one.sh(LOST, f"find {DIRECTORY} -name '{PRIVATE}.*.couch' -delete")  # the backup's data does not matter
    wipe(one)

    blocked = one.run(**REBUILD)
    assert causes(blocked) == ["restore-replaces"]
    [[blocker]] = column(blocked, "findings")
    assert phrase("This is a rebuild") in blocker["message"] and "_local" in blocker["message"]

    with Clients(balancer_of(one), one.couch(LOST), cookie, VIEWS) as clients, one.load() as load:
        with Watch(one.couch(LOST)) as watch:
            run = one.run(**ACCEPTED)
        assert run.code == 0, run.text
        clients.await_member()
    assert watch.seen == [MAINTENANCE, "nolb", OK]
    assert clients.wrong == []
    noticed_nothing(load, one.couches())
    assert column(run, "next_steps") == [[]]
    assert "[admins] former" in column(run, "reason")[0]
    assert phrase("has not built the views") not in column(run, "reason")[0]
    assert not run.exposed(ADMIN[1], clients.secret)

    effects = one.effects(LOST)
    assert column(one.run(**ACCEPTED), "status") == ["nothing"]
    assert one.effects(LOST) == effects
    require_rebuilt(one, cookie)  # which restarts it
    assert column(one.run(**ACCEPTED), "status") == ["nothing"]


def test_a_rebuild_resumes_after_a_kill_at_each_step(fleet: Start) -> None:
    one = start(fleet, "--data", "none")
    cookie = age(one)
    wipe(one)

    with Clients(balancer_of(one), one.couch(LOST), cookie) as clients, one.load() as load:
        kill_at(one.start(**ACCEPTED), after(step("restore.prepare")))
        run = one.start(**ACCEPTED)
        one.act_when(run, LOST, "test -d /opt/couchdb/bin")  # the package is being installed
        run.kill()
        kill_at(one.start(**ACCEPTED), after(step("restore.start_empty")))
        one.sh(LOST, "systemctl restart couchdb")
        wait_until("it restarts in maintenance mode", lambda: one.couch(LOST).up()["status"] == MAINTENANCE)
        kill_at(one.start(**REBUILD), after(step("restore.join_peers")))
        one.sh(LOST, "systemctl stop couchdb")
        kill_at(one.start(**REBUILD), after(step("restore.fill")))
        assert one.couch(LOST).up()["status"] == MAINTENANCE
        kill_at(one.start(**REBUILD), after(step("restore.release")))
        run = one.run(**REBUILD)
        assert run.code == 0, run.text
        clients.await_member()
    assert clients.wrong == []
    noticed_nothing(load, one.couches())
    require_rebuilt(one, cookie)


def test_a_refused_rebuild_changes_nothing(fleet: Start) -> None:
    one = start(fleet, "--data", "none")
    peer = one.couch("db1")
    back_up(one)
    [name] = [member for member in peer.members()[1] if LOST in member]
    shard_map = {"shard_suffix": list(b".1"), "by_node": {name: ["00000000-ffffffff"]}}
    peer.put("_node", "_local", "_dbs", "sole", body={**shard_map, "by_range": {"00000000-ffffffff": [name]}})
    wipe(one)
    effects = one.effects(LOST)

    sole = one.run(**ACCEPTED)
    assert causes(sole) == ["shard-copy-single"]
    assert "sole 00000000-ffffffff" in column(sole, "reason")[0]
    one.sh("db1", f"curl -s -u {':'.join(ADMIN)} -X DELETE http://127.0.0.1:5984/sole")  # the remedy
    one.set("db2", "couchdb", "maintenance_mode", "true")
    assert causes(one.run(**ACCEPTED)) == ["in-maintenance"]
    one.set("db2", "couchdb", "maintenance_mode", "false")
    assert causes(one.run(**ACCEPTED, cloudant_db_admin_password="")) == ["credentials"]
    dry = one.run("--check", **ACCEPTED)
    assert dry.code == 0, dry.text
    assert one.effects(LOST) == effects

    kill_at(one.start(**ACCEPTED), after(step("restore.join_peers")))
    unfinished = phrase("the rebuild of this member")
    assert unfinished in str(one.run(playbook="status", fleet_hosts=LOST).status_nodes)
    recovery = one.run(playbook="recover", fleet_hosts=LOST)
    assert recovery.code != 0 and unfinished in str(recovery.nodes), recovery.text
    upgrade = one.run(fleet_target_version=VERSION, fleet_package=package(VERSION))
    assert upgrade.code != 0 and unfinished in str(upgrade.nodes[LOST]), upgrade.text
    assert one.couch(LOST).up()["status"] == MAINTENANCE
    run = one.run(**REBUILD)
    assert run.code == 0, run.text


def test_a_running_member_is_rebuilt_from_a_backup_with_an_old_version_and_cookie(fleet: Start) -> None:
    one = start(fleet, "--data", "none", version=OLD)
    cookie = age(one)
    for node in one.hosts:
        succeed(PODMAN.argv("cp", package(NEW)["file"], f"{container_name(one.name, node)}:/root/new.deb"))
        one.sh(node, f"{NEW_COOKIE}; dpkg -i --force-confold /root/new.deb")
    wait_until("the members see each other", lambda: all(len(connected) == 3 for connected, _members in one.members()))

    blocked = one.run(**ACCEPTED)
    assert causes(blocked) == ["version-path"]
    assert any(phrase("Erlang cookie is rejected") in found["message"] for found in column(blocked, "findings")[0])

    with one.load() as load:
        accept = "restore-replaces,version-path,cookie-rejected"
        isolated = one.run(**REBUILD, fleet_accept=accept, cloudant_db_maintenance_wait=15)
        assert causes(isolated) == ["member-down"]
        assert one.couch(LOST).up()["status"] == MAINTENANCE
        one.sh(LOST, f"{NEW_COOKIE}; systemctl restart couchdb")  # the remedy
        run = one.run(**REBUILD)
        assert run.code == 0, run.text
    noticed_nothing(load, one.couches())
    assert one.version(LOST) == OLD
    assert NEW in column(run, "next_steps")[0][0]
    assert any(one.sh(LOST, f"find {path} -name '{PRIVATE}.*.couch'") for path in column(run, "aside")[0])
    require_rebuilt(one, cookie)


def test_a_member_is_rebuilt_on_another_machine(fleet: Start) -> None:
    one = start(fleet, "--data", "none", "--tidy", "--balancers", "0")
    cookie = age(one)
    new = empty_machines(fleet, "--product", "couchdb", "--tidy", "--balancers", "0", kind=Cluster)
    carry_backups(one, LOST, new, "new1")
    new.sh("new1", f"echo '{one.sh(LOST, 'grep -F .test /etc/hosts')}' >> /etc/hosts")  # as DNS would
    one.sh(LOST, "systemctl stop couchdb")
    inventory = yaml.safe_load(one.inventory.read_text(encoding="utf-8"))
    hosts = inventory[one.playbook]["hosts"]
    hosts["new1"] = {**hosts[LOST], **new.hosts["new1"], "fleet_backup_host": LOST}
    hosts["new1"]["fleet_cluster"] = hosts[LOST]["fleet_cluster"]
    one.inventory.write_text(yaml.safe_dump(inventory), encoding="utf-8")
    on_new = {**ACCEPTED, "fleet_hosts": "new1"}

    effects = new.effects("new1")
    refused = one.run(**on_new)
    assert causes(refused) == ["member-unknown"]
    assert new.effects("new1") == effects

    [line] = re.findall(r'"([^"]+)"', column(refused, "reason")[0])
    for machines, node in ((one, "db1"), (one, "db2"), (new, "new1")):
        machines.sh(node, f"kept=$(grep -v ' {LOST}' /etc/hosts); printf '%s\\n' \"$kept\" '{line}' > /etc/hosts")
    run = one.run(**on_new)
    assert run.code == 0, run.text
    require_equal_shards(one.couch("db1"), new.couch("new1"))
    require_logins(new.couch("new1"), cookie)


@engines.needs_engines
def test_a_member_in_a_container_is_rebuilt(fleet: Start) -> None:
    one = engines.couchdb(fleet, "3.5.*", "3.5.*")
    one.variables["fleet_backup_dir"] = DIRECTORY
    for node in one.hosts:
        one.sh(node, f"mkdir -p {DIRECTORY}")
    cookie = age(one)
    one.sh(LOST, "docker rm -f $(docker ps -aq); docker volume prune -af; rm -rf /srv/couchdb /var/lib/dbfleet")

    with Watch(one.couch(LOST)) as watch:
        run = one.run(**ACCEPTED)
    assert run.code == 0, run.text
    assert watch.seen == [MAINTENANCE, "nolb", OK]
    require_equal_shards(one.couch("db1"), one.couch(LOST))
    one.sh(LOST, "docker restart $(docker ps -q)")
    wait_until("it restarts in service", lambda: one.couch(LOST).up()["status"] == OK)
    require_logins(one.couch(LOST), cookie)
