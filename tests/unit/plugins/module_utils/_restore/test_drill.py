# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a drill names and holds, read from files. faults/test_drill.py asks the peers of real servers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.protobuf import encode
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore import drill, outlook
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.products.couchdb import CouchDB
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.products.influxdb import senders
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.products.influxdb1 import InfluxDB1
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.record import Record as Stored
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.server_files import ServerFiles
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.variables import OfUnit
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._restore import test_node_restore

quick = test_node_restore.quick
SUBSCRIPTION = 'subscription "alerts" on "db"."rp"'
REPORTING = "usage reporting"


class Record(object):
    def __init__(self, **fields):
        self.fields = fields
        self.save = fields.update


def metastore(destinations):
    subscription = encode(1, b"alerts") + encode(2, b"ALL") + b"".join(encode(3, url) for url in destinations)
    policy = encode(1, b"rp") + encode(2, 0) + encode(3, 1) + encode(4, 1)
    if destinations:
        policy += encode(6, subscription)
    database = encode(1, b"db") + encode(2, b"rp") + encode(3, policy)
    return encode(2, 1) + encode(3, 1) + encode(5, database) + encode(8, 4) + encode(9, 4)


class Influx:
    """The files of an InfluxDB 1.x that systemd runs."""

    def __init__(self, tmpdir, config="", destinations=(b"http://user:secret@peer:9092/key",), version="1.8.10"):
        self.config = tmpdir.join("influxdb.conf")
        self.config.write(config)
        tmpdir.ensure("meta", "meta.db").write_binary(metastore(destinations))
        self.unit = tmpdir.join("influxdb.service")
        self.unit.write("[Service]\nEnvironmentFile={0}\n".format(tmpdir.join("default")))
        self.default = tmpdir.ensure("default")
        self.drop_ins = tmpdir.join("influxdb.service.d")
        self.manifest = {"product": "influxdb", "version": version, "server": {"members": ["a"]}, "supporting": []}
        self.manifest.update(data={"meta": str(tmpdir.join("meta"))}, configuration=[str(self.config)])

    def files(self):
        drop_ins = self.drop_ins.listdir() if self.drop_ins.check() else []
        return ServerFiles(self.manifest, [str(path) for path in [self.unit, self.default] + drop_ins])

    def hold(self, has_place=False):
        return InfluxDB1(self.manifest, None, "").hold(self.files(), OfUnit(str(self.drop_ins)) if has_place else None)


@pytest.mark.parametrize(
    ("url", "shown"),
    [
        ("https://user:secret@peer:8086/key?token=secret", "https://peer:8086"),
        ("udp://[::1]:9090", "udp://[::1]:9090"),
        ("http://user:sec/ret@peer", ""),
        ("dbfleet-drill+http://peer/metrics", "http://peer"),
        ("secret", ""),
    ],
)
def test_only_the_origin_of_a_url_is_shown(url, shown):
    assert senders.origin(url) == shown


@pytest.mark.parametrize(
    ("flux", "reaches_others"),
    [
        ('from(bucket: "a") |> filter(fn: (r) => r.host == "b") |> to(bucket: "c")', False),
        ('import "strings"\n// import "http"\nfrom(bucket: "a")', False),
        ('import web "http"\nweb.post(url: "http://peer/secret")', True),
        ('from(bucket: "a") |> to(bucket: "c", host: "http://peer", token: "secret")', True),
    ],
)
def test_a_task_is_named_if_it_can_reach_others(flux, reaches_others):
    task = senders._task("1", {"name": "nightly", "flux": flux}, is_unfinished=False)
    assert task.reaches_others is reaches_others
    assert "secret" not in task.describe()


def test_a_subscription_is_named_unless_the_settings_disable_it(tmpdir):
    assert Influx(tmpdir).hold().named() == [SUBSCRIPTION + " to http://peer:9092"]
    assert Influx(tmpdir, "[subscriber]\nenabled = false").hold().named() == []


def test_an_old_version_ignores_the_switch_of_subscriptions(tmpdir):
    one = Influx(tmpdir, "reporting-disabled = true\n[subscriber]\nenabled = false", version="1.1.5")
    assert one.hold().gaps() == [SUBSCRIPTION]


def test_the_hold_overrides_the_services_own_variables(tmpdir):
    one = Influx(tmpdir)
    one.default.write("INFLUXDB_SUBSCRIBER_ENABLED=true\nINFLUXDB_REPORTING_DISABLED=false\n")
    assert one.hold().gaps() == [SUBSCRIPTION, REPORTING]
    assert not one.hold().is_marked()
    assert not one.hold(has_place=True).is_applied()

    record = Record(saved=[])
    one.hold(has_place=True).apply(record)
    assert one.hold().gaps() == []
    assert one.hold().is_marked()
    assert one.hold(has_place=True).is_applied()
    assert sorted(record.fields["saved"]) == sorted(map(str, one.drop_ins.listdir()))
    assert one.config.read() == ""


def test_without_a_place_for_variables_reporting_is_turned_off_in_the_file(tmpdir):
    one = Influx(tmpdir, "reporting-disabled = false\n[http]\nenabled = true\n", destinations=())
    one.hold().apply(Record())
    assert one.hold().gaps() == []
    assert one.hold().is_marked()
    assert one.config.read().endswith("\n# reporting-disabled = false\n[http]\nenabled = true\n")


def test_reporting_that_cannot_be_turned_off_is_refused(tmpdir):
    one = Influx(tmpdir)
    one.default.write("INFLUXDB_REPORTING_DISABLED=false\n")
    one.hold(has_place=True).require_possible()
    with pytest.raises(FleetError, match="Usage reporting is on"):
        one.hold().require_possible()


def test_a_server_whose_process_is_not_found_is_stopped(tmpdir):
    server = test_node_restore.Server(tmpdir)
    server.process = list
    work = server.call("started", drill=True)._work_on({"manifest": Influx(tmpdir).manifest}, Stored(str(tmpdir)), None)
    with pytest.raises(FleetError, match="may have started without the drill's hold"):
        drill.verify_hold(work)
    assert not server.is_running


def couchdb(tmpdir, version="3.5.2", is_replaced=True, **server):
    etc = tmpdir.join("etc")
    etc.ensure("local.ini")
    manifest = {"product": "couchdb", "version": version, "data": {}, "server": dict(server, etc_dir=str(etc))}
    manifest["configuration"] = [str(etc)] if is_replaced else []
    return CouchDB(manifest, None, "").hold(ServerFiles(manifest, []), None)


def test_couchdb_is_held_in_the_ini_file_that_it_reads_last(tmpdir):
    last = tmpdir.ensure("etc", "local.d", "z.ini")
    last.write("[replicator]\nmax_jobs = 50\n")
    assert "[replicator] max_jobs" in couchdb(tmpdir).gaps()

    couchdb(tmpdir).apply(Record())
    assert couchdb(tmpdir).gaps() == []
    assert couchdb(tmpdir).is_marked()
    assert "max_jobs = 0" in last.read()


@pytest.mark.parametrize(
    ("url", "is_held"), [("", False), ("http://localhost:5987", False), ("http://search:5987", True)]
)
def test_a_drill_does_not_use_another_machines_nouveau(tmpdir, url, is_held):
    last = tmpdir.ensure("etc", "local.d", "z.ini")
    last.write("[nouveau]\nenable = true\nurl = {0}\n".format(url))
    assert bool(couchdb(tmpdir).named()) == is_held
    couchdb(tmpdir).apply(Record())
    assert ("enable = false" in last.read(), couchdb(tmpdir).gaps()) == (is_held, [])


def test_couchdb_without_a_file_to_edit_needs_a_record_of_no_jobs(tmpdir):
    couchdb(tmpdir, is_replaced=False, replications={"job_count": 0, "own_ids": []}).require_possible()
    for server in ({}, {"replications": {"job_count": 0, "own_ids": ["within"]}}):
        with pytest.raises(FleetError, match="no mounted ini file"):
            couchdb(tmpdir, is_replaced=False, **server).require_possible()


def test_couchdb_without_a_scheduler_is_refused(tmpdir):
    with pytest.raises(FleetError, match="no setting that holds"):
        couchdb(tmpdir, version="2.0.0").require_possible()


@pytest.mark.parametrize("was_drill", [False, True])
def test_a_drill_copy_with_damaged_files_is_known_by_its_record(tmpdir, monkeypatch, was_drill):
    def damaged(_backup):
        raise FleetError("meta.db is damaged")

    server = test_node_restore.Server(tmpdir)
    server.server_files = damaged
    monkeypatch.setattr(outlook.run_state, "is_drill", lambda _state_dir, product: was_drill and product == "couchdb")
    hold = server.call("predicted").outlook(check_mode=False)["outlook"]["hold"]
    assert hold == {"problem": "meta.db is damaged", "is_marked": was_drill}
