# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import (
    conversion,
    inspection,
    losses,
    read_back,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import meta_file
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import downgrade, metastore, store
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.conversion.servers import (
    Server,
    simulate,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2 import stores


@pytest.fixture
def server(monkeypatch, tmpdir):
    simulate(monkeypatch, tmpdir)
    return Server(tmpdir).convert().write_under_v2()


def options(dirs, backup_dir):
    paths = {"bolt_path": dirs["bolt"], "sqlite_path": dirs["sqlite"], "data_dir": dirs["data"], "wal_dir": dirs["wal"]}
    return dict(paths, backup_dir=str(backup_dir), restore=False, token=stores.OPERATOR)


@pytest.mark.parametrize("way", evidence.WAYS)
@pytest.mark.parametrize("name", ["backup/conversion.json", "v1/meta/meta.db", "v2-ü/influxd.bolt"])
def test_a_rollback_to_1x_without_its_evidence_is_refused(server, name, way):
    inspection.rollback_losses(options(server.new, server.backup))
    with evidence.spoiled_file(server.root / name, way), pytest.raises(FleetError):
        inspection.rollback_losses(options(server.new, server.backup))


@pytest.mark.parametrize("way", evidence.WAYS)
def test_a_swap_without_the_record_does_not_take_the_conversion_for_undone(server, way):
    with evidence.spoiled_file(server.backup / conversion.RECORD, way), pytest.raises(
        FleetError, match="which version has the data"
    ):
        server.conversion().refuse_undo()


@pytest.fixture
def upgraded(tmpdir):
    """The parts of a server that went from 2.7 to 2.9."""
    dirs = {part: str(tmpdir / part) for part in ("bolt", "sqlite", "data", "wal")}
    stores.real(stores.OLD, tmpdir / "bolt")
    downgrade.Downgrade(dirs, str(tmpdir / "backup"), stores.OPERATOR).before_install()
    stores.real(stores.NEW, tmpdir / "bolt")
    return dirs


@pytest.mark.parametrize("way", evidence.WAYS)
@pytest.mark.parametrize("name", ["bolt", "backup/metadata/influxd.bolt"])
def test_a_rollback_within_2x_without_its_evidence_is_refused(upgraded, tmpdir, name, way):
    inspection.rollback_losses(options(upgraded, tmpdir / "backup"))
    with evidence.spoiled_file(tmpdir / name, way), pytest.raises(FleetError):
        inspection.rollback_losses(options(upgraded, tmpdir / "backup"))


@pytest.mark.parametrize("way", evidence.WAYS)
@pytest.mark.parametrize(
    "name,error", [("bolt", "metadata_error"), ("backup/a/" + losses.FIRST_BOLT, "passwords_error")]
)
def test_a_file_that_cannot_be_read_hides_no_other_result(upgraded, tmpdir, name, error, way):
    stores.real(stores.NEW, tmpdir / "backup" / "a" / losses.FIRST_BOLT)
    tmpdir.join("backup", "a", conversion.RECORD).write('{"phase": "converted"}')
    assert error not in inspection._in_metadata(upgraded["bolt"], str(tmpdir), str(tmpdir))
    with evidence.spoiled_file(tmpdir / name, way):
        result = inspection._in_metadata(upgraded["bolt"], str(tmpdir), str(tmpdir))
    assert result[error] and ("start_obstacles" in result) == (name != "bolt")


@pytest.mark.parametrize("content", ["", evidence.NOISE])
def test_a_change_whose_servers_cannot_be_read_is_an_error(tmpdir, content):
    tmpdir.join("backup", "a", inspection.SERVERS).write(content, ensure=True)
    with pytest.raises(FleetError, match=r"servers\.json cannot be read"):
        inspection.changes(str(tmpdir), ["a"])


def lists_of(metadata):
    """Return the lists that the API shows for a bolt file."""
    policies, defaults = metadata.policies(), metadata.root[store.DEFAULT_MAPPINGS].values()
    rules = {
        key: {
            "everySeconds": policy["duration_ns"] // 10**9,
            "shardGroupDurationSeconds": policy["shard_group_duration_ns"] // 10**9,
        }
        for key, policy in policies.items()
    }
    return {
        store.BUCKETS: [{"id": key, "retentionRules": [rule]} for key, rule in rules.items()],
        store.MAPPINGS: [
            dict(mapping, default=key.encode() in defaults) for key, mapping in metadata.each(store.MAPPINGS)
        ],
        store.V1_USERS: list(metadata.records(store.V1_USERS).values()),
    }


@pytest.fixture
def converted(monkeypatch, tmpdir):
    """A converted server. Its attribute lists holds what its API shows, and differences() reads it back."""
    simulate(monkeypatch, tmpdir)
    server = Server(tmpdir).convert()
    server.lists = lists_of(store.Store(server.new["bolt"]))
    monkeypatch.setattr(read_back.Api2, "__init__", lambda _api, _params: None)
    monkeypatch.setattr(read_back.Api2, "objects", lambda _api, kind: server.lists[kind])
    server.differences = lambda: read_back.of_conversion(dict(options(server.new, server.backup), read_back={}))
    return server


def login(server, name):
    return next(record for record in server.lists[store.V1_USERS] if record["token"] == name)


ALL_BUCKETS = {"action": "write", "resource": {"type": "buckets"}}


@pytest.mark.parametrize(
    "spoil,expected",
    [
        (lambda server: server.lists[store.BUCKETS][0]["retentionRules"][0].update(everySeconds=7200), "-> 7200 s"),
        (
            lambda server: [mapping.update(default=False) for mapping in server.lists[store.MAPPINGS]],
            "The default policy",
        ),
        (lambda server: login(server, "root").update(status="inactive"), 'user "root"'),
        (lambda server: login(server, "jürgen")["permissions"].pop(), 'user "jürgen"'),
        (lambda server: login(server, "jürgen")["permissions"].append(ALL_BUCKETS), "write all buckets"),
        (
            lambda server: server.lists[store.V1_USERS].append(dict(login(server, "root"), token="idle")),
            'user "idle": absent',
        ),
        (lambda server: server.lists.update({store.BUCKETS: []}), "no bucket"),
        (lambda server: server.lists.update({store.MAPPINGS: []}), "-> absent"),
        (lambda server: server.lists.update({store.V1_USERS: []}), "-> absent"),
    ],
)
def test_what_a_conversion_creates_is_read_back_by_meaning(converted, spoil, expected):
    assert converted.differences() == []
    spoil(converted)
    assert expected in " ".join(converted.differences())


def test_only_the_first_bolt_file_shows_that_a_client_has_made_a_difference(converted):
    live = store.Store(converted.new["bolt"], whole=True)
    stores.change(live, store.V1_USERS, login(converted, "root")["id"], status="inactive")
    live.write(live.path, stores.OWNER)
    converted.lists = lists_of(live)
    assert converted.differences() == []
    os.remove(str(converted.backup / losses.FIRST_BOLT))
    assert len(converted.differences()) == 1


def test_a_database_without_a_default_policy_may_get_one():
    source = meta_file.parse_metastore(stores.awkward())
    assert metastore.DEFAULT.format("v1_own") not in read_back.defined(source)
    assert read_back.differing({}, {metastore.DEFAULT.format("v1_own"): "index"}) == []
