# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restoring a verified backup into an empty cluster, and one database of InfluxDB OSS into any."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.backup import backup
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage import backup as server_backup
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.restore import restore
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.cluster.influxd_ctl_program import (
    MANIFEST,
    PARAMS,
    STAMP,
    WRITTEN,
    Cluster,
    shard,
)

NOW = 1795243800.5  # 2026-11-21T06:50:00Z


@pytest.fixture
def folder(tmp_path):
    """A verified backup, in which shard 4 expires soon."""
    old = Cluster([dict(one, expires="2026-11-21T07:00:00Z" if one["id"] == 4 else None) for one in WRITTEN])
    backup(dict(PARAMS, dest=str(tmp_path / "east"), verify_only=False), old, old, lambda: NOW, False)
    return str(tmp_path / "east")


ANSWERS = {
    "SHOW DIAGNOSTICS": [{"_name": "config-hh", "enabled": True}, {"_name": "config-ae", "enabled": False}],
    'SHOW RETENTION POLICIES ON "metrics"': [
        {"name": "autogen", "duration": "0s", "shardGroupDuration": "168h0m0s", "default": False},
        {"name": "keep", "duration": "0s", "shardGroupDuration": "168h0m0s", "default": True},
        {"name": "one_week", "duration": "168h0m0s", "shardGroupDuration": "24h0m0s", "default": False},
    ],
}
DIAGNOSTICS, POLICIES = sorted(ANSWERS)


class DataNode(object):
    """Gives the answers by statement, and refuses the connection for any other."""

    def __init__(self, answers, is_open=True):
        self.answers, self.is_open = answers, is_open

    def connect_to_cluster_port(self):
        if not self.is_open:
            raise EnvironmentError("timed out")

    def query(self, text, _database=None):
        if text not in self.answers:
            raise FleetError("connection refused", reason="unreachable")
        if evidence.NOISE in self.answers[text]:
            raise FleetError("the response cannot be understood", reason="server")
        return self.answers[text]


def put(cluster, folder, check_mode=False, now=NOW, node=None, **options):
    """Return the module's result and the time it waited."""
    slept = []
    params = dict(dict(PARAMS, backup=folder, database=None, replication=None, accept=[]), **options)
    node = node or DataNode(ANSWERS)
    return restore(params, cluster, cluster, lambda: now, slept.append, check_mode, lambda _params, _member: node), len(
        slept
    )


def refused(reason, cluster, folder, **options):
    for check_mode in (True, False):
        with pytest.raises(FleetError) as caught:
            put(cluster, folder, check_mode, **options)
        assert caught.value.facts.get("reason") == reason
    assert cluster.ran == []
    return str(caught.value)


def test_a_backup_is_restored_once(folder):
    cluster = Cluster()
    done = {"manifest": os.path.join(folder, MANIFEST), "databases": ["app", "metrics"], "shards": 9}
    assert put(cluster, folder, check_mode=True)[0] == dict(done, changed=True, restored_at=None, warnings=[])
    assert cluster.ran == []
    assert put(cluster, folder) == (dict(done, changed=True, restored_at=int(NOW), warnings=[]), 0)
    assert put(cluster, folder)[0] == dict(done, changed=False, restored_at=int(NOW))
    assert len(cluster.ran) == 1


@pytest.mark.parametrize("release, options", [("1.1", []), ("1.2", ["-full"]), ("1.8", ["-full"])])
def test_each_version_gets_its_full_restore_option(folder, release, options):
    cluster = Cluster(release=release)
    put(cluster, folder)
    assert cluster.ran == [
        ["/usr/bin/influxd-ctl", "-bind", "localhost:8091", "restore"] + options + [os.path.join(folder, MANIFEST)]
    ]


def test_a_cluster_with_databases_is_left_alone(folder):
    assert "databases: other" in refused("not-empty", Cluster([shard(1, "other", "autogen")]), folder)


def test_another_cluster_that_has_the_same_is_left_alone(folder):
    put(Cluster(), folder)
    old = Cluster(WRITTEN)
    old.status = lambda: {"leader": "old1:8089", "peers": ["old1:8089"]}
    refused("not-empty", old, folder)


def test_a_restored_cluster_that_lost_a_database_is_left_alone(folder):
    cluster = Cluster()
    put(cluster, folder)
    cluster.held, cluster.ran = [one for one in cluster.held if one["database"] != "app"], []
    refused("not-empty", cluster, folder)


def test_a_cluster_that_was_emptied_gets_it_again(folder):
    cluster = Cluster()
    put(cluster, folder)
    cluster.held = []
    assert put(cluster, folder)[0]["changed"]


def test_a_data_node_that_is_down_is_not_restored_to(folder):
    cluster = Cluster()
    cluster.silent = ["data2"]
    assert "data2:8088" in refused("member-silent", cluster, folder)


def test_a_password_is_never_given_on_a_command_line(folder):
    cluster = Cluster()
    cluster.insists = True
    told = refused("credentials", cluster, folder)
    assert "-pwd PASSWORD restore -full " + os.path.join(folder, MANIFEST) in told


def test_a_backup_that_is_damaged_is_refused(folder, tmp_path):
    refused("no-backup", Cluster(), str(tmp_path))
    os.remove(os.path.join(folder, STAMP + ".s4.tar.gz"))
    assert ".s4.tar.gz is not a valid backup" in refused(None, Cluster(), folder)


def failure(cluster, folder):
    with pytest.raises(FleetError) as caught:
        put(cluster, folder)
    assert not os.path.exists(os.path.join(folder, "restored.json"))
    return str(caught.value)


def test_a_failure_is_reported(folder):
    cluster = Cluster()
    cluster.does = False
    cluster.result = Result(
        1, "", "restore: operation exited with error: problem setting snapshot: database already exists\n"
    )
    assert "database already exists" in failure(cluster, folder)


def test_exit_code_0_without_an_effect_fails(folder):
    cluster = Cluster()
    cluster.does = False
    assert "9 of 9 shards are not in the cluster: app.autogen from 2026-11-05T00:00:00Z" in failure(cluster, folder)


@pytest.mark.parametrize("owners", [[], [{"size": 160}, {"size": 0}]])
def test_a_shard_has_to_be_on_all_of_its_data_nodes(folder, owners):
    cluster = Cluster()
    shards = cluster.shards
    cluster.shards = lambda: [dict(one, owners=owners) if one["id"] == 104 else one for one in shards()]
    assert "1 of 9 shards are not in the cluster: metrics.one_week" in failure(cluster, folder)


def test_a_meta_node_that_learns_late_is_waited_for(folder):
    cluster = Cluster()
    shards, looks = cluster.shards, []

    def late():
        looks.append(1)
        return shards() if len(looks) > 3 else []

    cluster.shards = late
    assert put(cluster, folder)[1] == 2


def test_data_expired_since_the_backup_is_not_missing(folder):
    cluster = Cluster()
    looks = [[], [one for one in WRITTEN if one["id"] != 4]]
    cluster.shards = lambda: looks.pop(0)
    found = put(cluster, folder, now=NOW + 3600)[0]
    assert (found["shards"], found["changed"]) == (8, True)


@pytest.fixture
def portable(tmp_path):
    """A verified backup of InfluxDB OSS with the databases app and metrics."""
    params = {
        "kind": "portable",
        "program": "influxd",
        "host": "old:8088",
        "timeout": 60,
        "verify_only": False,
        "data_dir": None,
    }
    server_backup.backup(
        dict(params, dest=str(tmp_path / "oss"), databases=[], shards=[]), Cluster(), lambda: NOW, False
    )
    return str(tmp_path / "oss")


def target(release="1.8"):
    """A cluster with another database, in which a restore creates the shards of metrics."""
    cluster = Cluster([shard(1, "other", "autogen")], release)
    starts = [("keep", "2020-07-13"), ("keep", "2020-07-20"), ("keep", "2020-07-27"), ("one_week", "2026-11-21")]
    cluster.restores = [
        shard(number, "metrics", policy, start=start + "T00:00:00Z") for number, (policy, start) in enumerate(starts)
    ]
    return cluster


@pytest.mark.parametrize("release, options", [("1.8", []), ("guide", ["-portable"])])
def test_one_database_is_restored_once_beside_others(portable, release, options):
    cluster = target(release)
    results = [
        put(cluster, portable, check_mode, database="metrics", replication=2)[0] for check_mode in (True, False, False)
    ]
    assert [(one["changed"], one["databases"], one["shards"]) for one in results] == [
        (new, ["metrics"], 4) for new in (True, True, False)
    ]
    assert [argv[3:] for argv in cluster.ran] == [["restore"] + options + ["-db", "metrics", "-newrf", "2", portable]]


def test_an_existing_database_is_never_restored_over(portable):
    assert "databases: metrics" in refused("not-empty", Cluster(WRITTEN[:1]), portable, database="metrics")


def test_a_database_that_the_backup_lacks_is_refused(portable):
    assert "no database nosuch" in refused("no-backup", target(), portable, database="nosuch")


def test_influxdb_cluster_gets_no_restore_from_an_enterprise_binary(portable):
    cluster = target()
    cluster.version = "1.8.11-c1.2.0"
    assert "InfluxDB Cluster cannot" in refused("no-command", cluster, portable, database="metrics")


def test_check_mode_checks_the_cluster_before_the_backup_exists(tmp_path):
    cluster, absent = target(), str(tmp_path / "absent")
    assert put(cluster, absent, True, database="metrics")[0]["changed"]
    with pytest.raises(FleetError, match="no backup"):
        put(cluster, absent, database="metrics")
    cluster.insists = True
    with pytest.raises(FleetError, match="require authentication"):
        put(cluster, absent, True, database="metrics")
    assert cluster.ran == []


def test_a_shard_of_the_database_may_be_missing_only_after_it_expired(portable):
    cluster = target()
    cluster.restores = [one for one in cluster.restores if one["retention_policy"] == "keep"]
    with pytest.raises(FleetError, match=r"1 of 4 shards are not in the cluster: metrics\.one_week"):
        put(cluster, portable, database="metrics")
    cluster.held = []
    assert put(cluster, portable, now=NOW + 9 * 86400, database="metrics")[0]["shards"] == 3


def test_a_closed_cluster_port_is_refused(folder):
    assert "data2:8088 (timed out)" in refused("cluster-port", Cluster(), folder, node=DataNode(ANSWERS, is_open=False))


def test_a_version_without_anti_entropy_is_not_asked_for_it(folder):
    cluster = Cluster()
    cluster.version = "1.2.4-c1.2.5"
    assert put(cluster, folder, node=DataNode({DIAGNOSTICS: []}))[0]["warnings"] == []


def test_anti_entropy_is_refused_whatever_is_accepted(folder):
    node = DataNode({DIAGNOSTICS: [{"_name": "config-ae", "enabled": True}]})
    refused("anti-entropy-enabled", Cluster(), folder, node=node, accept=["anti-entropy-unchecked"])


@pytest.mark.parametrize("variant", evidence.spoiled(ANSWERS, [DIAGNOSTICS]), ids=str)
def test_unknown_anti_entropy_needs_a_decision(folder, variant):
    node = DataNode(variant.sources)
    refused("anti-entropy-unchecked", Cluster(), folder, node=node)
    assert put(Cluster(), folder, node=node, accept=["anti-entropy-unchecked"])[0]["warnings"]


@pytest.mark.parametrize("variant", evidence.spoiled(ANSWERS, [POLICIES]), ids=str)
def test_restored_policies_that_cannot_be_read_are_no_pass(portable, variant):
    with pytest.raises(FleetError):
        put(target(), portable, node=DataNode(variant.sources), database="metrics")


@pytest.mark.parametrize(
    "change", [{"duration": "1h0m0s"}, {"shardGroupDuration": "1h0m0s"}, {"default": True}, {"name": "other"}]
)
def test_a_restored_policy_must_be_that_of_the_backup(portable, change):
    policies = ANSWERS[POLICIES][:2] + [dict(ANSWERS[POLICIES][2], **change)]
    with pytest.raises(FleetError, match="differ from the backup: one_week "):
        put(target(), portable, node=DataNode(dict(ANSWERS, **{POLICIES: policies})), database="metrics")
