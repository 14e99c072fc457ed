# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The node's part of a rebuild, with real files and a simulated CouchDB."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import writing
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.meter import Meter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.config import ini, live_file, shared_settings
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import run_state
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore import rebuild
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._restore import test_node_restore
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._restore.test_node_restore import (
    NEW,
    Server,
    copy_data,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.interruption import contents, each_kill

quick = test_node_restore.quick
FLAG = ("couchdb", "maintenance_mode")
SECRET = ("chttpd_auth", "secret")
LOCAL_INI = b"""[admins]
admin = -pbkdf2-aa,salt,10
former = -pbkdf2-bb,salt,10 ; a comment

[chttpd]
port = 5984

[chttpd_auth]
secret = old
"""
LAST_INI = b"[log]\nlevel = info\n"
AS_IN_BACKUP = ini.effective([LOCAL_INI.decode("ascii"), LAST_INI.decode("ascii")], (3, 3, 1))


class Member(Server):
    """Runs with NEW, and has a backup of OLD. It is also the client of its own API."""

    def __init__(self, top):
        super(Member, self).__init__(top, members=["db1", "db2"])
        self.peer = dict(AS_IN_BACKUP)
        self.memory = {}
        self.starts_in_service = 0

    def back_up(self, name, product="couchdb"):
        self.write({"etc/local.ini": LOCAL_INI, "etc/local.d/last.ini": LAST_INI})
        server = {"members": self.members, "package": {"name": "db", "version": "1"}, "ready": {}}
        server.update(node="couchdb@db1", etc_dir=str(self.root / "etc"))
        options = {"state_dir": str(self.state), "directory": str(self.top.ensure_dir("backups")), "host": "db1"}
        options.update(name=name, product=product, version="3.3.1", server=server, proof={}, supporting=[])
        options.update(data={"database": str(self.root / "data")}, configuration=[str(self.root / "etc")])
        backup = writing.Backup(dict(options, package=[str(self.top.ensure("db.deb"))]))
        backup.copy(copy_data, Meter())
        backup.finish(False)

    def configured(self):
        texts = [self.root.join("etc", name).read() for name in ("local.ini", "local.d/last.ini")]
        return ini.effective(texts, (3, 3, 1))

    def boot(self):
        if self.is_running or os.path.exists(self.start_bar.files()[0]):
            return
        self.is_running = True
        self.memory = self.configured()
        if self.memory.get(FLAG) != "true":
            self.starts_in_service += 1

    def rebuild(self, state, **options):
        credentials = {"username": "admin", "password": "right"}
        return self.restore(state, rebuild=True, credentials=credentials, **options)

    def run(self):
        """Do what the playbook does."""
        started = self.rebuild("started")
        if not started["unfinished"]:
            return started
        self.rebuild("joined")
        self.memory[FLAG] = "false"
        return self.rebuild("rebuilt")

    # The client

    def membership(self):
        return {"cluster_nodes": ["couchdb@db1", "couchdb@db2"]}

    def up(self):
        return {"status": "maintenance_mode" if self.memory.get(FLAG) == "true" else "ok"}

    def request(self, _method, path):
        sections = {}
        for (section, key), value in (self.memory if "_local" in path else self.peer).items():
            sections.setdefault(section, {})[key] = value
        return sections

    def set_config(self, _node, section, key, value, persist):
        assert not persist
        self.memory.pop((section, key), None)
        if value is not None:
            self.memory[section, key] = value


@pytest.fixture(autouse=True)
def simulated(monkeypatch):
    monkeypatch.setattr(rebuild, "_client", lambda work: work.host)
    monkeypatch.setattr(live_file, "SETTLE", 0)


def test_it_starts_empty_closed_and_in_maintenance_mode(tmpdir):
    member = Member(tmpdir)
    tmpdir.join("backups/db1/first/files", str(member.root), "data/a/1").remove()
    member.rebuild("started")
    assert contents(member.root / "data") == {}
    assert NEW["data/c"] in contents(tmpdir).values()
    assert member.memory[FLAG] == "true"
    assert member.memory["chttpd", "require_valid_user_except_for_up"] == "true"
    for name in (SECRET, ("admins", "former"), ("admins", "admin")):
        assert member.memory[name] != AS_IN_BACKUP[name]
    with pytest.raises(FleetError, match="the rebuild of this member"):
        run_state.refuse_during_restore(str(member.state))


def test_its_files_end_as_in_the_backup_if_nothing_has_changed(tmpdir):
    member = Member(tmpdir)
    result = member.run()
    assert contents(member.root / "etc") == {"local.ini": LOCAL_INI, "local.d/last.ini": LAST_INI}
    assert (result["restored"], result["notes"], result["undo"]) == (True, [], [])
    assert not member.rebuild("started")["changed"]
    assert member.error(name="undo")["reason"] == "not-undoable"


def test_it_gets_the_logins_of_its_peers(tmpdir):
    member = Member(tmpdir)
    del member.peer["admins", "former"]
    member.peer.update({SECRET: "new", ("admins", "later"): "-pbkdf2:sha-cc,salt,10", ("log", "level"): "debug"})
    taken, differing = member.run()["notes"]
    for settings in (member.memory, member.configured()):
        assert ("admins", "former") not in settings
        assert (settings[SECRET], settings["admins", "later"]) == ("new", "-pbkdf2-cc,salt,10")
        assert settings["log", "level"] == "info"
    assert taken.endswith("[admins] former, [admins] later, [chttpd_auth] secret")
    assert differing.endswith("[log] level")


def test_other_authentication_handlers_take_a_restart(tmpdir):
    member = Member(tmpdir)
    member.peer["chttpd", "authentication_handlers"] = "{chttpd_auth, default_authentication_handler}"
    member.run()
    assert (member.starts, member.starts_in_service) == (2, 0)
    assert ("chttpd", "authentication_handlers") in member.memory


def test_a_hash_that_it_would_take_for_a_password_is_refused(tmpdir):
    member = Member(tmpdir)
    member.peer["admins", "later"] = "-pbkdf2:sha256-cc,salt,600000"
    with pytest.raises(FleetError, match="later"):
        member.run()
    assert ("admins", "later") not in member.configured()


def test_it_does_not_end_in_maintenance_mode(tmpdir):
    member = Member(tmpdir)
    member.rebuild("started")
    member.rebuild("joined")
    with pytest.raises(FleetError, match="maintenance_mode"):
        member.rebuild("rebuilt")
    assert member.configured()[FLAG] == "true"


@pytest.mark.parametrize("is_finished", [False, True])
def test_a_restore_after_a_rebuild_places_the_data(tmpdir, is_finished):
    member = Member(tmpdir)
    member.rebuild("started")
    if is_finished:
        member.run()
    assert member.restore()["changed"]
    assert contents(member.root / "data") == {"a/1": b"old 1", "b/2": b"old 2"}
    assert member.configured() == AS_IN_BACKUP


@pytest.mark.slow
def test_killed_at_each_change_it_never_starts_in_service_too_early(tmpdir):
    for member in each_kill(tmpdir, Member, Member.run):
        is_released = member.memory.get(FLAG) == "false"
        if member.version == "1" and not is_released:
            member.is_running = False  # a reboot
            member.boot()
            assert member.starts_in_service == 0
        assert member.run()["restored"]
        assert member.configured() == AS_IN_BACKUP
        assert contents(member.root / "data") == {}
        assert NEW["data/c"] in contents(member.top).values()


def test_each_shared_setting_is_that_of_most_peers():
    peers = [{SECRET: "a", ("admins", "only"): "x"}, {SECRET: "b"}, {SECRET: "b", ("log", "level"): "info"}]
    assert shared_settings.of_peers(peers, (3, 5)) == {SECRET: "b"}


def test_views_that_stay_unbuilt_fail_the_rebuild_until_that_is_accepted(tmpdir, monkeypatch):
    member = Member(tmpdir)
    for method in ("wait", "build"):
        monkeypatch.setattr(rebuild.view_builds.ViewBuilds, method, lambda *_arguments: ["orders/_design/app"])
    for state in ("started", "joined", "indexed"):
        member.rebuild(state)
    member.memory[FLAG] = "false"
    with pytest.raises(FleetError, match="orders/_design/app"):
        member.rebuild("rebuilt")
    assert not member.rebuild("rebuilt", accept=["views-unbuilt"])["unfinished"]
