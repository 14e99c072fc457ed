# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A cleanup keeps the rollback of a server that is unwell, and the last copy of data that a change has lost."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import socket

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import relapse
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.service import State
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime import current
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap import health
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._cleanup.test_converted import FILES, converted
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._cleanup.test_removal import (
    BACKUP,
    CHANGE,
    SAME,
    Node,
)

LOSS = dict(SAME, differences=["db/rp/1 lacks 5 values"])
RECORDED = {"server": {"service": "influxdb"}}
AS_IN_0_7_0 = {"service": [{"dest": "/etc/default/influxdb"}, {"dest": "/lib/systemd/system/influxdb.service"}]}


class Service(object):
    running = True
    crashes = 0
    pid = 0

    def state(self):
        return State(self.running, False, False, self.pid, False)


@pytest.fixture
def service(monkeypatch):
    fake = Service()
    monkeypatch.setattr(relapse, "manager", lambda name, **_options: {"influxdb": fake}[name])
    monkeypatch.setattr(health, "check", lambda *_arguments, **_options: {"crashes": fake.crashes})
    monkeypatch.setattr(health, "PATIENCE", 0.5)
    return fake


def upgraded(tmpdir, before):
    node = Node(tmpdir)
    node.write(BACKUP + "/swap/before.json", before)
    return node


@pytest.mark.parametrize("before", [RECORDED, AS_IN_0_7_0], ids=["recorded", "0.7.0"])
@pytest.mark.parametrize(("field", "value", "problem"), [("running", False, "not running"), ("crashes", 1, "crashed")])
def test_an_unwell_server_keeps_its_rollback_until_that_is_accepted(tmpdir, service, before, field, value, problem):
    node = upgraded(tmpdir, before)
    assert node.clean(check_mode=True)["rollback_removed"] == [CHANGE]
    setattr(service, field, value)
    files = node.files()
    with pytest.raises(FleetError, match=problem + ".*add node-relapsed to fleet_accept"):
        node.clean()
    assert node.files() == files
    assert node.clean(accept=["node-relapsed"])["changed"]
    assert not node.clean()["changed"]


def test_a_server_that_was_rolled_back_is_not_checked(tmpdir, service):
    node = upgraded(tmpdir, RECORDED)
    node.write("state/swap.json", {"id": CHANGE, "finished": True, "outcome": "restored"})
    service.crashes = 1
    assert node.clean()["changed"]


@pytest.mark.parametrize(("port", "is_refused"), [("hangs", True), ("closed", True), ("moved", False)])
def test_a_running_server_must_respond_unless_its_port_has_changed(request, tmpdir, service, port, is_refused):
    recorded, other = socket.socket(), socket.socket()
    for one in (recorded, other):
        request.addfinalizer(one.close)
        one.bind(("127.0.0.1", 0))
    if port == "hangs":
        recorded.listen(1)
    if port == "moved":
        other.listen(1)
        service.pid = os.getpid()
    url = "http://127.0.0.1:{0}/ping".format(recorded.getsockname()[1])
    node = upgraded(tmpdir, {"server": {"service": "influxdb", "url": url}})
    problem = relapse.problem(node.path("state"), "influxdb", node.path(BACKUP), None)
    assert ("does not respond" in problem) == is_refused


@pytest.mark.parametrize("hangs", [True, False])
def test_a_containers_server_is_probed_in_its_network(request, monkeypatch, tmpdir, service, hangs):
    listener = socket.socket()
    request.addfinalizer(listener.close)
    listener.bind(("127.0.0.1", 0))
    if hangs:
        listener.listen(1)
    node = upgraded(tmpdir, {"server": {"url": "http://127.0.0.1:{0}/ping".format(listener.getsockname()[1])}})
    selection = {"program": "influxd", "name": "db"}
    node.write("state/container.json", selection)
    monkeypatch.setitem(current._runtimes, current.encode(selection), current.Host())
    monkeypatch.delitem(current._runtimes, "")
    problem = relapse.problem_of_container(node.path("state"), "influxdb", node.path(BACKUP))
    assert ("does not respond" in problem, os.environ[current.VARIABLE]) == (hangs, "")


def test_the_survey_names_the_upgrade_whose_clients_are_to_be_checked(tmpdir, service):
    node = upgraded(tmpdir, RECORDED)
    assert node.clean(check_mode=True)["upgrades"] == [{"id": CHANGE, "container": {}}]
    node.write("state/swap.json", {"id": CHANGE, "finished": True, "outcome": "restored"})
    assert node.clean(check_mode=True)["upgrades"] == []


def test_the_holes_of_a_series_file_have_no_size(tmpdir, service):
    node = upgraded(tmpdir, RECORDED)
    node.write(BACKUP + "/snapshots/1/data/db/_series/00/0000")
    with open(node.path(BACKUP + "/snapshots/1/data/db/_series/00/0000"), "ab") as stream:
        stream.truncate(4 << 20)
    assert node.clean(check_mode=True)["bytes"] < 1 << 20


@pytest.mark.parametrize("verdict", ["accepted.json", "upgrade-verdict.json"])
def test_the_snapshot_of_an_accepted_loss_stays_through_every_cleanup(tmpdir, verdict):
    node = Node(tmpdir)
    node.write(BACKUP + "/" + verdict, LOSS)
    last_copies = {BACKUP + "/snapshots/1/meta/meta.db", "data.dbfleet-snapshots/x/db/rp/1/1.tsm"}
    for name in last_copies:
        node.write(name)
    assert node.clean()["rollback_removed"] == [CHANGE]
    again = node.clean()
    assert (again["changed"], {entry["kind"] for entry in again["kept"]}) == (False, {"newer-data"})
    assert last_copies <= node.files()
    assert node.clean(remove_newer_data=True)["kept"] == []
    assert last_copies.isdisjoint(node.files()) and not os.path.exists(node.path(BACKUP))


def test_the_directories_of_a_join_with_an_accepted_loss_stay(tmpdir):
    node = Node(tmpdir)
    original = "data.dbfleet-oss/db/rp/1/1.tsm"
    node.write(original)
    node.write(BACKUP + "/accepted.json", LOSS)
    node.clean()
    assert not node.clean()["changed"]
    assert original in node.files()
    node.clean(remove_newer_data=True)
    assert original not in node.files()


@pytest.mark.parametrize("has_loss", [True, False])
def test_couchdbs_default_backup_stays_after_an_accepted_loss(tmpdir, has_loss):
    node = Node(tmpdir)
    copy = "state/full-backup/db1/first/files/db.couch"
    node.write(copy)
    node.write("state/backup/couchdb-2.3.1-3.3.1/accepted.json", LOSS if has_loss else SAME)
    node.clean()
    node.clean()
    assert (copy in node.files()) == has_loss


def test_the_originals_of_a_conversion_with_an_accepted_loss_stay(tmpdir):
    node = converted(tmpdir)
    node.write(BACKUP + "/accepted.json", LOSS)
    node.clean()
    assert not node.clean()["changed"]
    assert FILES <= node.files()
    node.clean(remove_newer_data=True)
    assert FILES.isdisjoint(node.files())
