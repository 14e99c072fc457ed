# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Full cluster backups and their verification."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os
import shutil
import stat

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster import backup as backups
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.backup import backup
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.cluster.influxd_ctl_program import (
    MANIFEST,
    PARAMS,
    PORTABLE,
    STAMP,
    WRITTEN,
    Cluster,
    shard,
)


@pytest.fixture
def dest(tmp_path):
    return str(tmp_path / "backup" / "east")


def make(cluster, dest, check_mode=False, **params):
    given = dict(dict(PARAMS, dest=dest, verify_only=False), **params)
    return backup(given, cluster, cluster, lambda: 1795243800.5, check_mode)


def refusal(cluster, dest, **params):
    with pytest.raises(FleetError) as caught:
        make(cluster, dest, **params)
    return caught.value


def test_a_backup_is_made_and_verified_once(dest):
    cluster = Cluster(WRITTEN)
    made = make(cluster, dest)
    assert made == {
        "changed": True,
        "path": dest,
        "manifest": os.path.join(dest, MANIFEST),
        "databases": ["app", "metrics"],
        "shards": 9,
        "unconfirmed": [],
        "bytes": 6537,
        "strategy": "-strategy full",
        "taken_at": 1795243800,
    }
    assert stat.S_IMODE(os.stat(dest).st_mode) == 0o700
    assert make(cluster, dest) == dict(made, changed=False)
    assert len(cluster.ran) == 1


def test_a_disk_without_disk_space_for_one_replica_of_each_shard_is_refused(dest, monkeypatch):
    cluster = Cluster([shard(1, "metrics", "keep", size=3 << 30), shard(2, "metrics", "keep", size=None)])
    monkeypatch.setattr(backups, "free_space", lambda path: {"free": (3 << 30) + backups.SPARE - 1})
    for check_mode in (True, False):
        with pytest.raises(FleetError, match="3136 MiB for the data of the cluster") as caught:
            make(cluster, dest, check_mode)
        assert caught.value.facts["reason"] == "disk"
    assert not cluster.ran and not os.path.exists(dest)
    monkeypatch.setattr(backups, "free_space", lambda path: {"free": (3 << 30) + backups.SPARE})
    assert make(cluster, dest, check_mode=True)["changed"]


@pytest.mark.parametrize("release, options", [("1.1", []), ("1.2", ["-full"]), ("1.8", ["-strategy", "full"])])
def test_each_version_gets_its_full_backup_option(dest, release, options):
    cluster = Cluster(WRITTEN, release)
    assert make(cluster, dest)["strategy"] == " ".join(options)
    assert cluster.ran == [["/usr/bin/influxd-ctl", "-bind", "localhost:8091", "backup"] + options + [dest]]


@pytest.mark.parametrize("validate, options", [(True, ["-bind-tls"]), (False, ["-bind-tls", "-k"])])
def test_meta_nodes_may_use_https(dest, validate, options):
    cluster = Cluster(WRITTEN)
    make(cluster, dest, host="::1", ssl=True, validate_certs=validate)
    assert cluster.ran[0][1:-4] == ["-bind", "[::1]:8091"] + options


def test_check_mode_predicts(dest):
    cluster = Cluster(WRITTEN)
    found = make(cluster, dest, check_mode=True)
    assert (found["changed"], found["manifest"], cluster.ran) == (True, None, [])
    assert not os.path.exists(dest)
    make(cluster, dest)
    assert not make(cluster, dest, check_mode=True)["changed"]


def test_influxdb_cluster_has_no_backups(dest):
    error = refusal(Cluster(WRITTEN, "open"), dest, check_mode=True)
    assert error.facts["reason"] == "no-command" and 'unknown command "backup"' in str(error)


def test_a_password_is_never_given_on_a_command_line(dest):
    cluster = Cluster(WRITTEN)
    cluster.insists = True
    error = refusal(cluster, dest, check_mode=True)
    assert error.facts["reason"] == "credentials"
    assert (
        "influxd-ctl -bind localhost:8091 -auth-type basic -user USER -pwd PASSWORD backup -strategy full " + dest
        in str(error)
    )
    assert not os.path.exists(dest)


def test_without_a_leader_a_cluster_looks_empty(dest):
    cluster = Cluster()
    cluster.leader = None
    assert refusal(cluster, dest).facts["reason"] == "no-leader"


def test_an_interrupted_backup_is_replaced(dest):
    cluster = Cluster(WRITTEN)
    cluster.result = Result(
        1, "Backing up meta data... Error.\n", "backup: operation exited with error: connection refused\n"
    )
    assert "backup: operation exited with error: connection refused" in str(refusal(cluster, dest))
    assert len(os.listdir(dest)) > 1
    cluster.result = None
    assert make(cluster, dest)["changed"]


def test_another_backup_is_never_added_to(dest):
    shutil.copytree(PORTABLE, dest)
    cluster = Cluster(WRITTEN)
    assert "is not empty" in str(refusal(cluster, dest))
    assert cluster.ran == []
    proved = make(cluster, dest, verify_only=True)
    assert (proved["changed"], proved["shards"], proved["strategy"], proved["taken_at"]) == (False, 9, None, None)
    assert sorted(os.listdir(dest)) == sorted(os.listdir(PORTABLE))


def test_exit_code_0_without_an_effect_fails(dest):
    cluster = Cluster(WRITTEN)
    cluster.does, cluster.result = False, Result(
        0, "", "flag provided but not defined: -strategy\nUsage: influxd-ctl backup\n"
    )
    assert "left no backup: flag provided but not defined: -strategy" in str(refusal(cluster, dest))


def test_every_shard_with_points_has_to_be_in_it(dest):
    late = shard(10, "late", "autogen")
    assert "cluster has: 10 (late)" in str(refusal(Cluster(WRITTEN + [late]), dest))


def test_a_shard_without_points_need_not_be_in_it(dest):
    assert make(Cluster(WRITTEN + [shard(10, "late", "autogen", size=0)]), dest)["shards"] == 9


def test_a_data_node_that_is_down_may_have_points(dest):
    cluster = Cluster(WRITTEN + [shard(10, "late", "autogen", size=0)])
    cluster.silent = ["data1"]
    make(cluster, dest)
    cluster.silent = ["data1", "data2"]
    assert "cluster has: 10 (late)" in str(refusal(cluster, dest + "2"))


def test_a_shard_that_is_dropped_meanwhile_is_not_missed(dest):
    cluster = Cluster()
    looks = [WRITTEN + [shard(10, "late", "autogen")], WRITTEN]
    cluster.shards = lambda: looks[-1] if cluster.ran else looks[0]
    assert make(cluster, dest)["shards"] == 9


def change_manifest(dest, change):
    path = os.path.join(dest, MANIFEST)
    with open(path) as stream:
        manifest = json.load(stream)
    change(manifest)
    with open(path, "w") as stream:
        json.dump(manifest, stream)


def cut(name, size):
    def damage(dest):
        with open(os.path.join(dest, STAMP + name), "r+b") as stream:
            stream.truncate(size)

    return damage


def swap(dest):
    os.rename(os.path.join(dest, STAMP + ".s1.tar.gz"), os.path.join(dest, STAMP + ".s2.tar.gz"))
    shutil.copy(os.path.join(PORTABLE, STAMP + ".s1.tar.gz"), dest)


@pytest.mark.parametrize(
    "damage, told",
    [
        (
            lambda dest: os.remove(os.path.join(dest, STAMP + ".s4.tar.gz")),
            ".s4.tar.gz is not a valid backup: it is missing",
        ),
        (lambda dest: os.remove(os.path.join(dest, STAMP + ".meta")), ".meta is not a valid backup: it is missing"),
        (cut(".meta", 0), ".meta is not a valid backup"),
        (cut(".meta", 700), ".meta is not a valid backup"),
        (cut(".s4.tar.gz", 200), ".s4.tar.gz is not a valid backup"),
        (cut(".manifest", 200), ".manifest is not a valid backup: it cannot be understood"),
        (swap, ".s2.tar.gz is not a valid backup: it holds metrics/keep/1/"),
        (
            lambda dest: shutil.copy(os.path.join(dest, MANIFEST), os.path.join(dest, "older.manifest")),
            "it has 2 manifests",
        ),
        (
            lambda dest: change_manifest(dest, lambda manifest: manifest.update(limited=True)),
            "only part of the cluster",
        ),
    ],
)
def test_damage_is_found(dest, damage, told):
    shutil.copytree(PORTABLE, dest)
    damage(dest)
    assert told in str(refusal(None, dest, verify_only=True))


def test_a_shard_that_was_never_written_may_be_sent_as_nothing(dest):
    shutil.copytree(PORTABLE, dest)
    cut(".s4.tar.gz", 0)(dest)
    change_manifest(dest, lambda manifest: manifest["files"][0].update(size=0))
    assert make(None, dest, verify_only=True)["shards"] == 8


def test_a_verified_backup_that_changed_is_not_replaced(dest):
    cluster = Cluster(WRITTEN)
    make(cluster, dest)
    cut(".s4.tar.gz", 200)(dest)
    assert "it has changed since the backup was verified" in str(refusal(cluster, dest))
    assert len(cluster.ran) == 1


def test_without_reported_sizes_absent_shards_are_named_and_the_others_recorded_for_the_restore(dest):
    shards = [shard(one["id"], one["database"], one["retention_policy"], size=None) for one in WRITTEN]
    assert make(Cluster(shards + [shard(99, "metrics", "keep", size=None)]), dest)["unconfirmed"] == [99]
    assert len(backups.read_marker(dest, backups.KIND)["written"]) == len(WRITTEN)


def test_a_backup_that_fails_over_an_expired_shard_is_taken_again(dest):
    cluster = Cluster(WRITTEN)
    expiring = [shard(99, "metrics", "keep")]
    cluster.shards = lambda: WRITTEN + expiring

    def run(argv, **options):
        if expiring and dest in argv:
            expiring.pop()
            return Result(1, "", "shard not found")
        return cluster(argv, **options)

    assert backup(dict(PARAMS, dest=dest, verify_only=False), cluster, run, lambda: 0, False)["shards"] == 9
    assert not expiring
