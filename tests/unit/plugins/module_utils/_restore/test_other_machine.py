# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The restore of a backup that another machine has written."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json
import socket
import subprocess

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import machine
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import ready
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore import (
    file_survey,
    listing,
    old_settings,
    relocation,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._restore import test_node_restore
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._restore.test_node_restore import OLD, Server

quick = test_node_restore.quick

LOST = "192.0.2.5"
ROUTES = """Main:
  +-- 0.0.0.0/0 3 0 5
     |-- 10.0.0.0
        /24 link UNICAST
     |-- 10.0.0.7
        /32 host LOCAL
     |-- 10.0.0.255
        /32 link BROADCAST
     |-- 10.9.0.1
        /32 link UNICAST
        /32 host LOCAL
     |-- 127.0.0.1
        /32 host LOCAL
"""
IPV6 = "20010db8000000000000000000000007 02 40 00 80 eth0\nfe800000000000000000000000000001 02 40 20 80 eth0\n"


def become(monkeypatch, hostname, identity, addresses):
    monkeypatch.setattr(socket, "gethostname", lambda: hostname)
    monkeypatch.setattr(socket, "getfqdn", lambda: hostname)
    monkeypatch.setattr(machine, "describe", lambda: {"id": identity, "addresses": addresses})


class Moving(Server):
    """Has written its backup as db1 on "old", and is now new1 on "new", with a stopped server."""

    def __init__(self, top, monkeypatch):
        become(monkeypatch, "old.example.com", "one", [LOST])
        super(Moving, self).__init__(top)
        become(monkeypatch, "new", "two", ["192.0.2.6"])
        self.state_dir = str(self.state)
        self.is_running = False

    def call(self, state, **options):
        return super(Moving, self).call(state, **dict({"host": "new1", "source": "db1"}, **options))

    def inspect(self, **options):
        return self.call("inspected", **options).inspect()


@pytest.fixture
def moving(tmpdir, monkeypatch):
    return Moving(tmpdir, monkeypatch)


def test_the_addresses_are_those_that_others_can_reach(tmpdir):
    tmpdir.ensure("net/fib_trie").write(ROUTES)
    tmpdir.ensure("net/if_inet6").write(IPV6)
    assert machine.own_addresses(str(tmpdir)) == ["10.0.0.7", "10.9.0.1", "2001:db8::7"]


@pytest.mark.parametrize(
    ("host", "hostname", "recorded", "is_original"),
    [
        ("db1", "old", {"id": "one", "addresses": ["10.0.0.7"]}, True),
        ("db1", "old", {"id": "one", "addresses": ["10.0.0.7", LOST]}, True),
        ("db1", "old", {"id": "one", "addresses": [LOST]}, None),
        ("db1", "old", {"id": "two", "addresses": ["10.0.0.7"]}, False),
        ("db1", "old", {}, None),
        ("db1", "other", {}, False),
        ("db2", "old", {"id": "one", "addresses": ["10.0.0.7"]}, False),
    ],
)
def test_which_machine_is_the_original(monkeypatch, host, hostname, recorded, is_original):
    become(monkeypatch, "old.example.com", "one", ["10.0.0.7"])
    manifest = {"host": host, "hostname": hostname, "machine": recorded}
    assert machine.compare(manifest, "db1")["is_original"] is is_original


@pytest.mark.parametrize("names", [{}, {"host": "db1", "source": None}], ids=["inventory_name", "host_name"])
def test_it_is_restored_under_other_names(moving, names):
    result = moving.restore(**names)
    assert moving.files() == OLD
    assert (result["machine"]["has_names"], result["machine"]["lost_addresses"]) == (False, [LOST])


def test_an_unknown_source_names_the_known_ones(moving):
    moving.top.ensure("backups/notes.txt")
    with pytest.raises(FleetError, match=r"has no backup of db2\. It has backups of db1\b") as caught:
        moving.inspect(source="db2")
    assert "fleet_backup_host" in caught.value.remedy


def test_a_backup_in_the_directory_of_another_host_is_refused(moving):
    moving.top.join("backups/db1").rename(moving.top / "backups/new1")
    assert moving.error(source=None)["reason"] == "foreign"


def test_a_running_server_is_replaced_only_if_it_is_a_copy_of_the_same_one(moving):
    moving.is_running = True
    assert moving.error()["reason"] == "other-server"
    moving.assert_as_before()

    moving.is_running = False
    moving.restore()
    assert moving.restore(again=True)["changed"]


def test_another_server_on_the_port_is_refused(moving):
    Probe = collections.namedtuple("Probe", ["port", "request", "passes"])
    moving.node = collections.namedtuple("Node", ["old_probe"])(Probe(8086, list, lambda _response: True))
    with pytest.raises(FleetError, match="already responds on port 8086"):
        moving.call("prepared").inspect()


def test_a_resumed_restore_remembers_its_source(moving):
    moving.restore("replaced")
    assert moving.restore(source=None)["manifest"]["host"] == "db1"
    assert moving.is_running


def test_a_prepared_backup_of_the_same_name_is_not_taken_for_another_hosts(moving):
    moving.restore("prepared")
    assert moving.error(source="db2", name="first")["reason"] == "directory"


def test_the_backups_of_this_machine_are_preferred_to_newer_ones_of_its_namesake(moving, monkeypatch):
    moving.back_up("second")
    become(monkeypatch, "old.example.com", "one", [LOST])
    assert moving.inspect(host="db1")["name"] == "first"
    assert moving.inspect(host="db1", name="second")["name"] == "second"


def test_the_undo_names_the_new_members(moving):
    assert [offer["members"] for offer in moving.restore(members=["new1"])["undo"]] == [["new1"]]


def test_a_given_package_is_copied_instead_of_the_backups(moving):
    moving.top.join("other.deb").write("for this system")
    result = moving.restore("prepared", package={"path": str(moving.top / "other.deb"), "version": "1~new"})
    assert result["manifest"]["server"]["package"] == {"name": "db", "version": "1~new"}
    assert [path.read() for path in moving.state.visit("*.deb")] == ["for this system"]


@pytest.mark.parametrize(
    ("name", "number", "expected"), [("daemon", 7777, 1), ("gone", 7777, 7777), ("gone", 1, 0), ("", 1, 1)]
)
def test_a_file_never_goes_to_the_account_that_now_has_its_number(name, number, expected):
    assert listing.owner_of({"user": name, "uid": number, "group": name, "gid": number}) == (expected, expected)


@pytest.mark.parametrize(
    ("user", "server", "is_missing"),
    [
        ("metrics", {}, True),
        ("daemon", {}, False),
        ("couchdb", {}, False),
        ("couchdb", {"binary": "/opt/db"}, True),
        ("metrics", {"container": {"name": "db"}}, False),
    ],
)
def test_the_owner_of_the_data_must_exist_unless_the_package_creates_it(tmpdir, user, server, is_missing):
    tmpdir.join("entries.jsonl").write(json.dumps({"path": "files/data", "user": user}) + "\n")
    missing = file_survey.missing_users(
        str(tmpdir), {"product": "couchdb", "server": server, "data": {"data": "/data"}}
    )
    assert missing == ([user] if is_missing else [])


def settings_in(tmpdir, monkeypatch, name, text, **server):
    become(monkeypatch, "new", "two", [])
    path = "/etc/" + name
    tmpdir.ensure("files" + path).write(text)
    tmpdir.join("entries.jsonl").write(json.dumps({"path": "files" + path, "type": "file"}) + "\n")
    manifest = {
        "product": "couchdb",
        "host": "db1",
        "hostname": "old.example.com",
        "machine": {"id": "one", "addresses": [LOST]},
        "data": {},
        "configuration": ["/etc"],
        "supporting": [],
        "server": dict(server, node="couchdb@old.example.com", package={"name": "couchdb"}, ready={}),
    }
    found = old_settings.survey(str(tmpdir), relocation.adapted(manifest, {"host": "new1"}))
    return [(setting["place"].replace(path + " ", ""), bool(setting["change"])) for setting in found]


@pytest.mark.parametrize(
    ("name", "text", "expected"),
    [
        ("a.conf", '[http]\n  bind-address = "192.0.2.5:8086"', [("line 2 (bind-address)", True)]),
        ("a.conf", 'bind-address = "192.0.2.99:8088"', [("line 1 (bind-address)", True)]),
        ("a.conf", 'bind-address = ":8086"\nbind-address = "127.0.0.1:8088"\nbind-address = "0.0.0.0:1"', []),
        ("a.conf", '# bind-address = "192.0.2.5:8086"\nport = 1 # on old', []),
        ("a.conf", '[[graphite]]\nenabled = false\nbind-address = "192.0.2.5:2003"', []),
        ("a.conf", '[[udp]]\nbind-address = "192.0.2.5:8089"\nenabled = true', [("line 2 (bind-address)", True)]),
        ("a.conf.bak", 'bind-address = "192.0.2.5:8086"', []),
        ("a.conf", 'url = "https://user:secret@OLD.example.com/"', [("line 1 (url)", False)]),
        ("a.conf", 'peer = "192.0.2.50"\nname = "older"\nother = "db10"\nfile = "x.old"', []),
        ("a.yaml", "http-bind-address: '192.0.2.5:8086'", [("line 1 (http-bind-address)", True)]),
        ("a.ini", "bind_address = any\n;bind_address = 192.0.2.5", []),
        ("a.ini", "bind_address = 192.0.2.5 ; the LAN", [("line 1 (bind_address)", True)]),
        ("default/couchdb", "ERL_EPMD_ADDRESS=127.0.0.1,192.0.2.5", [("line 1 (ERL_EPMD_ADDRESS)", True)]),
        ("a.service", "ExecStart=influxd --http-bind-address=192.0.2.5:1", [("line 1 (ExecStart)", True)]),
        ("vm.args", "-kernel inet_dist_use_interface {192,0,2,5}", [("line 1 (inet_dist_use_interface)", True)]),
        ("vm.args", "-kernel inet_dist_use_interface {0,0,0,0}\n-name couchdb@old.example.com", []),
        ("vm.args", "-name couchdb", [("line 1 (-name)", True)]),
    ],
)
def test_the_settings_that_name_the_old_machine(tmpdir, monkeypatch, name, text, expected):
    assert settings_in(tmpdir, monkeypatch, name, text) == expected


@pytest.mark.parametrize(
    ("names", "is_listed"),
    [
        ("-subj /CN=old.example.com", True),
        ("-subj /CN=db -addext subjectAltName=DNS:OLD.internal", True),
        ("-subj /CN=db -addext subjectAltName=IP:" + LOST, True),
        ("-subj /CN=old.example.com -addext subjectAltName=DNS:new.example.com", False),
        ("-subj /CN=older.example.com", False),
        ("-subj /CN=old2.example.com", False),
        ("-subj /O=old/CN=db", False),
    ],
)
def test_a_certificate_for_the_old_name_is_listed(tmpdir, monkeypatch, names, is_listed):
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout /dev/null " + names
    pem = subprocess.check_output(command.split()).decode("ascii")
    assert bool(settings_in(tmpdir, monkeypatch, "tls.pem", pem)) == is_listed


def test_a_container_that_publishes_on_the_old_address_is_refused(tmpdir, monkeypatch):
    bindings = {"5984/tcp": [{"HostIp": LOST, "HostPort": "5984"}]}
    container = {"HostConfig": {"PortBindings": bindings}, "Config": {"Env": ["SITE=old", "NODENAME=old"]}}
    compose = tmpdir / "compose.yml"
    tmpdir.ensure("package/container.json").write(json.dumps({"container": container, "files": [str(compose)]}))
    with pytest.raises(FleetError, match="publishes port 5984 on " + LOST):
        settings_in(tmpdir, monkeypatch, "a.ini", "", container={"name": "db"})

    compose.write("")
    listed = settings_in(tmpdir, monkeypatch, "a.ini", "", container={"name": "db"})
    assert listed == [("the container's variable SITE", False)]


def test_the_probe_never_leaves_the_machine():
    listener = socket.socket()
    listener.bind(("127.0.0.1", 0))
    listener.listen(1)
    options = {"url": "http://{0}:{1}/ping".format(LOST, listener.getsockname()[1])}
    Node = collections.namedtuple("Node", ["probe", "old_probe"])
    node = Node(ready.Probe(**options), ready.Probe(**options))
    for probe in relocation.with_own_probes(node, {"server": {"ready": options}}):
        assert probe not in node  # which would connect to the old address
        connection = probe.connection(5)
        assert connection.sock.getpeername() == listener.getsockname()
        connection.close()
    listener.close()
