# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The node code for InfluxDB 2 against the simulator, or against the real binaries in $DBFLEET_BINARIES."""

import getpass
import json
import os
import shutil
from contextlib import closing

import pytest
from change import Change, Change2
from live_checks import LiveChecks
from trial import lose_wal_in_new_version

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.account import Account
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import Probe
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import read_back, snapshots
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import bolt
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.protobuf import encode
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import control, shards_to_count
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import api2, settings, store
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import deferral, sampling, tag_control
from dbfleet_lab.clients import influxdb2_api as api
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import influxdb2_fixture as fixture
from dbfleet_lab.loopback.influxd2 import VARIABLE, Influxd2, binary_of
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD
from dbfleet_lab.shell import wait_until

DAY = 86400 * 10**9


@pytest.fixture(scope="module")
def template(tmp_path_factory):
    """The files of a stopped 2.7.12 with two organizations. Each shard has a TSM file."""
    with Influxd2(tmp_path_factory.mktemp("template"), OLD) as server, closing(server.client()) as client:
        fixture.add_extras(client)
        server.flush()
    return server.directory


@pytest.fixture
def server2(template, tmp_path):
    with Influxd2(shutil.copytree(template, tmp_path / "influxd"), OLD) as server:
        yield server


@pytest.fixture
def change2(server2, tmp_path):
    started = Change2(server2, tmp_path / "backup")
    yield started
    started.conclude()


def shards_of(server, name):
    [bucket] = [
        key for key, one in store.Store(str(server.bolt_file)).records(store.BUCKETS).items() if one["name"] == name
    ]
    return sorted(server.data_dir.glob(f"{bucket}/autogen/*"))


def edit_bolt(server, edit):
    found = store.Store(str(server.bolt_file), whole=True)
    edit(found)
    server.bolt_file.write_bytes(bolt.encode(found.root, found.transaction))


def test_an_upgrade_and_its_rollback_are_verified_and_keep_later_points_and_the_tokens(server2, change2):
    checked = change2.check()
    assert (checked["damage"], checked["unserved"], checked["unseen"]) == ([], [], [])
    assert [name.split('"')[1] for name in checked["unqueried"]] == [fixture.SECOND_BUCKET]
    [downgrade], _snapshots = change2.hooks()
    downgrade.before_install()
    change2.restart(lambda: setattr(server2, "binary", Influxd2(server2.directory, NEW).binary))
    record = change2.verify()
    assert (record["differences"], record["skipped"], record["after"]["values"]) == ([], [], 20)
    assert all("hashedToken" in one for one in store.Store(str(server2.bolt_file)).records(store.TOKENS).values())

    change2.conclude(record)
    server2.write(fixture.UNMAPPED, f"later value=1 {DAY}")
    with closing(server2.client()) as client:  # the rollback announces that it loses this token
        [bucket] = api.call(client, "GET", "buckets", name=fixture.UNMAPPED)["buckets"]
        permissions = api.permissions(bucket["orgID"], [bucket["id"]], "READ")
        api.call(client, "POST", "authorizations", {"orgID": bucket["orgID"], "permissions": permissions})
    change2.restart(lambda: setattr(server2, "binary", Influxd2(server2.directory, OLD).binary), rollback=True)
    record = change2.verify()
    assert (record["differences"], record["skipped"], record["after"]["values"]) == ([], [], 21)
    assert record["before"]["authorizations"] == record["after"]["authorizations"] + 1

    (change2.backup_dir / "metadata/lost.json").unlink()
    [unannounced] = change2.verify()["differences"]
    assert unannounced.startswith("Token")


# The simulator has no replications.
@pytest.mark.skipif(not os.environ.get(VARIABLE), reason="needs real servers in DBFLEET_BINARIES")
def test_a_restored_snapshot_sends_its_queued_writes_and_the_later_ones_are_kept(server2, change2, tmp_path):
    with Influxd2(tmp_path / "remote", OLD) as remote, closing(remote.client()) as client:
        org = fixture.set_up(client)
        address = {"remoteURL": remote.url, "remoteAPIToken": remote.token, "remoteOrgID": org}
        stream = {"remoteBucketID": api.create_bucket(client, org, "copy"), "maxQueueSizeBytes": 10**8}

    def queue_writes(name):
        with closing(server2.client()) as client:
            [bucket] = api.call(client, "GET", "buckets", name=fixture.UNMAPPED)["buckets"]
            own = {"name": name, "orgID": bucket["orgID"]}
            ids = {"remoteID": api.call(client, "POST", "remotes", own | address)["id"], "localBucketID": bucket["id"]}
            created = api.call(client, "POST", "replications", own | stream | ids)["id"]
        server2.write(fixture.UNMAPPED, [f"{name} value=1 {DAY + number}" for number in range(100)])
        return created

    queue_writes("early")
    change2.check()
    change2.hooks()[0][0].before_install()
    change2.restart(lambda: setattr(server2, "binary", Influxd2(server2.directory, NEW).binary))
    late = queue_writes("late")
    queued = (server2.engine_dir / "replicationq" / late / "1").read_bytes()
    server2.binary = remote.binary
    change2.restart(rollback=True, restore=True)
    assert change2.verify()["differences"] == []
    assert (server2.engine_dir / "replicationq.dbfleet-newer-1" / late / "1").read_bytes() == queued
    with remote:
        server2.write(fixture.UNMAPPED, f"next value=1 {DAY}")
        wait_until("the queue is sent", lambda: remote.query("SELECT * FROM next", "copy"), 120)
        assert [len(one["values"]) for one in remote.query("SELECT * FROM early, late", "copy")] == [100]


def test_a_damaged_meta_page_is_read_as_the_server_reads_it(server2):
    with closing(server2.client()) as client:
        api.call(client, "POST", "users", {"name": "last"})
    server2.stop()
    content, transaction = bytearray(server2.bolt_file.read_bytes()), store.Store(str(server2.bolt_file)).transaction
    content[transaction % 2 * bolt.PAGE_SIZE + bolt.PAGE.size + bolt.META.size] ^= 1
    server2.bolt_file.write_bytes(content)
    expected = set(store.Store(str(server2.bolt_file)).records(store.USERS))
    server2.start()
    with closing(server2.client()) as client:
        assert {one["id"] for one in api.listing(client, "users")} == expected


def test_each_loss_during_a_restart_is_named(server2, change2):
    [tsm], moved = shards_of(server2, fixture.UNMAPPED)[0].glob("*.tsm"), shards_of(server2, fixture.SECOND_BUCKET)[0]

    def lose_metadata(found):
        [token] = [key for key, one in found.records(store.TOKENS).items() if one["description"] == "inactive"]
        del found.root[store.TOKENS][token.encode()]
        for bucket in (store.TASKS, b"taskIndexsv1", store.DASHBOARDS, b"orgsdashboardsv1"):
            found.root.get(bucket, {}).clear()
        [group] = [
            one for one in found.policies()[moved.parts[-3]]["shard_groups"] if one["shards"] == [int(moved.name)]
        ]
        old, new = (encode(1, group["id"]) + encode(2, group["start_ns"] + offset) for offset in (0, 1))
        found.root[store.METASTORE][store.META_DB] = found.meta_db().replace(old, new)

    change2.check()
    change2.restart(lambda: (tsm.unlink(), edit_bolt(server2, lose_metadata)))
    differences = change2.verify()["differences"]
    shard = f"Shard {moved.relative_to(server2.data_dir)} has changed"
    for named in (tsm.name, shard, 'Token "inactive"', 'Task "hourly"', 'Dashboard "Overview"'):
        assert [one for one in differences if named in one], (named, differences)
    assert len(differences) == 5


def test_a_snapshot_is_missed_only_if_the_server_was_restarted(server2, change2):
    change2.check()
    [downgrade], _snapshots = change2.hooks()
    downgrade.before_install()
    record = change2.verify()
    assert (record["skipped"], "The server was not restarted" in record["notes"]) == ([], True)

    server2.stop()
    server2.start()
    [skipped] = change2.verify()["skipped"]
    assert skipped.endswith("has no snapshot")


def test_a_server_that_comes_up_empty_is_not_verified(server2, change2):
    change2.check()
    change2.restart(server2.bolt_file.unlink)
    with pytest.raises(FleetError, match="is empty"):
        change2.verify()


def test_a_token_that_is_created_just_before_the_stop_is_in_the_saved_metadata(server2, change2):
    [downgrade], _snapshots = change2.hooks()
    downgrade.before_stop()
    assert not downgrade.perform(change2.notes.append)
    server2.stop()
    edit_bolt(server2, lambda found: found.put(store.TOKENS, "0000000000000001", {"token": "late"}))
    assert downgrade.perform(change2.notes.append)
    assert store.Store(str(change2.backup_dir / "metadata" / "influxd.bolt")).authorization("late")


def test_a_shard_of_another_organization_that_the_server_has_not_opened_is_found(server2, change2, tmp_path):
    shard = shards_of(server2, fixture.SECOND_BUCKET)[0]
    change2.check()
    change2.restart(lambda: shard.rename(tmp_path / "hidden"))
    (tmp_path / "hidden").rename(shard)
    for found in (change2.verify()["differences"], change2.check()["damage"]):
        assert [one for one in found if f"autogen/{shard.name}" in one and "has not opened" in one], found


# The files of the simulator are open in a process of another name.
@pytest.mark.skipif(not os.environ.get(VARIABLE), reason="needs real servers in DBFLEET_BINARIES")
def test_the_check_finds_a_file_that_was_removed_while_the_server_runs(server2, change2):
    [tsm] = shards_of(server2, fixture.UNMAPPED)[0].glob("*.tsm")
    tsm.unlink()
    assert [one for one in change2.check()["damage"] if str(tsm) in one]


@pytest.mark.parametrize("version", [OLD, NEW])
def test_long_lists_are_complete(tmp_path, version):
    with Influxd2(tmp_path, version) as server, closing(server.client()) as client:
        orgs = [fixture.set_up(client), api.call(client, "POST", "orgs", {"name": "zwölf"})["id"]]
        for number, org in enumerate([orgs[0]] * 3 + [orgs[1]] * 105):
            name = f"ü{number}"
            api.create_bucket(client, org, name)
            api.call(client, "POST", "dashboards", {"orgID": org, "name": name})
            api.call(client, "POST", "tasks", {"orgID": org, "flux": fixture.TASK})
        listed = api2.connect(Change2(server, tmp_path / "backup").params()).listed()
        assert listed == set(store.Store(str(server.bolt_file)).listed())
        assert min(sum(name.startswith(kind) for name in listed) for kind in ("Bucket", "Dashboard", "Task")) == 108


def test_the_server_reads_and_extends_an_encoded_file_with_thousands_of_keys(server2):
    def add_users(found):
        for key in [f"{number * 2**52:016x}" for number in range(1, 3001)]:
            found.put(store.USERS, key, {"id": key, "name": f"ü{key}" * 5, "status": "active"})
            found.root[b"userindexv1"][f"ü{key}".encode() * 5] = key.encode()

    server2.stop()
    edit_bolt(server2, add_users)
    expected = set(store.Store(str(server2.bolt_file)).records(store.USERS))
    server2.start(NEW)
    with closing(server2.client()) as client:
        for key in sorted(expected)[::300]:
            api.call(client, "DELETE", f"users/{key}")
            expected ^= {key, api.call(client, "POST", "users", {"name": f"after {key}"})["id"]}
    server2.restart()
    with closing(server2.client()) as client:
        assert {one["id"] for one in api.listing(client, "users")} == expected
    assert set(store.Store(str(server2.bolt_file)).records(store.USERS)) == expected


def test_the_settings_are_those_of_flags_then_variables_then_the_file(tmp_path):
    (tmp_path / "config.toml").write_text(
        'bolt-path = "/file"\nengine-path = "/file"\ntls-cert = "süd/it\'s#1"\n', "utf-8"
    )
    variables = {"INFLUXD_BOLT_PATH": "/variable", "INFLUXD_ENGINE_PATH": "/variable"}
    environment = settings.complete(variables, ["influxd", "--bolt-path", "/flag"], str(tmp_path))
    found = settings.read(str(Influxd2(tmp_path).binary), environment, Account(0, 0, []))
    assert [found[key] for key in ("bolt-path", "engine-path", "tls-cert")] == [
        "/flag",
        "/variable",
        f"{tmp_path}/süd/it's#1",
    ]


POLICIES = [
    ("süd", "longer"),
    ("süd", "shorter"),
    ("süd", "_raw"),
    ("süd", "index"),
    ("_own", 'a"b'),
    ("v1_own", "a b"),
]
LOGINS = [("root", "root-password"), ("jürgen", "jürgen-password")]


def quoted(name):
    return '"' + name.replace('"', '\\"') + '"'


def load_awkward(server):
    """Write a point on each of ten days to policies that influxd upgrade damages."""
    for database, policy in POLICIES:
        on = f"RETENTION POLICY {quoted(policy)} ON {quoted(database)}"
        server.query(f"CREATE DATABASE {quoted(database)}")
        server.query(f"CREATE {on} DURATION INF REPLICATION 1 SHARD DURATION {'1d' if policy == 'longer' else '7d'}")
        server.write(database, [f"m value={day} {day * DAY}" for day in range(-2, 8)], policy)
        server.query(f"ALTER {on} SHARD DURATION {'1d' if policy == 'shorter' else '7d'}")
        if policy == "shorter":
            server.flush()
    server.query("CREATE USER root WITH PASSWORD 'root-password' WITH ALL PRIVILEGES")
    server.query("CREATE USER \"jürgen\" WITH PASSWORD 'jürgen-password'")
    server.query('GRANT READ ON "süd" TO "jürgen"')


def by_day(client, database, policy, days=range(-2, 8)):
    """A query without bounds would also read a shard whose bounds are wrong."""
    with closing(client):
        statements = [f"SELECT value FROM m WHERE time = {day * DAY}" for day in days]
        return [
            one["values"][0][1] for statement in statements for one in client.query(statement, db=database, rp=policy)
        ]


def test_a_conversion_and_its_rollback_serve_every_value_despite_changed_durations_and_awkward_names(
    server, change, tmp_path
):
    load_awkward(server)
    change.check()
    server2 = Influxd2(tmp_path / "v2", NEW)
    change2 = Change2(server2, change.backup_dir)
    setup = {"org": fixture.ORG, "username": "root", "password": "root-password", "user": getpass.getuser()}
    options = {"conversion": {**change.dirs, **setup, "program": str(server2.binary), "index_version": "inmem"}}
    [conversion], taken = snapshots.from_options(
        {**change2.swap_options(), **options}, str(change.backup_dir), Probe(f"{server2.url}/ping")
    )
    conversion.before_stop()
    server.stop()
    conversion.perform(print)
    taken.take()
    with server2:
        for names in POLICIES:
            assert by_day(Influx(server2.host, LOGINS[names[0] == "süd"], port=server2.port), *names) == list(
                range(-2, 8)
            )
        connection = {"url": server2.url, "certificate": None, "timeout": 30}
        assert read_back.of_conversion(change2.params(read_back=connection)) == []
        record = change2.verify()
        assert (record["differences"], record["skipped"], record["after"]["values"]) == ([], [], 60)
        change.conclude(record)
        server2.write("süd", [f"m value={day} {day * DAY}" for day in (8, 100)], "shorter")

    [conversion], taken = snapshots.from_options(
        {**change2.swap_options(True), **options}, str(change.backup_dir), Probe(f"{server.url}/ping")
    )
    taken.begin_rollback(print)
    conversion.undo(print)
    taken.take()
    server.start()
    assert by_day(server.client(), "süd", "shorter", (-2, 7, 8, 100)) == [-2, 7, 8, 100]
    record = change.verify()
    assert (record["differences"], record["skipped"], record["after"]["values"]) == ([], [], 62)


# The simulator has no storage metrics.
@pytest.mark.skipif(not os.environ.get(VARIABLE), reason="needs real servers in DBFLEET_BINARIES")
@pytest.mark.parametrize("converts", [False, True])
def test_a_trial_of_2x_counts_only_the_shard_whose_wal_lacks_a_write(server, server2, tmp_path, monkeypatch, converts):
    monkeypatch.setattr(shards_to_count, "ALWAYS_COUNTED", 0)
    (tmp_path / "config.toml").write_text("reporting-disabled = true\n")
    live, database = (server, "db") if converts else (server2, fixture.BUCKET)
    params = {name: spec.get("default") for name, spec in control.ARGUMENTS.items()}
    params |= (Change if converts else Change2)(live, tmp_path / "backup").params(token=server2.token)
    params |= {"program": str(binary_of(NEW)), "config": str(tmp_path / "config.toml"), "process": live.process.pid}
    params |= {"state_dir": str(tmp_path / "state"), "user": getpass.getuser(), "service": "dbfleet-test"}
    params |= {"verify_files": False, "replace": True, "queries": [{"database": database, "query": "SELECT v FROM m"}]}
    if converts:
        params["conversion"] = {"org": "org", "username": "admin", "password": "long-enough"}
        server.query("CREATE DATABASE db")
    live.write(database, "m v=1 1")
    healthy = control.trial(params | {"run_id": "1"}, False)
    if not converts:
        with monkeypatch.context() as only_here:
            lose_wal_in_new_version(only_here)
            lost = control.trial(params | {"run_id": "lost"}, False)
        assert lost["queries"][0]["result"] == "differs"
    max(live.wal_dir.glob("*/*/*/*.wal"), key=os.path.getmtime).write_bytes(b"")
    damaged = control.trial(params | {"run_id": "2"}, False)
    control.trial(params | {"state": "absent"}, False)
    assert (healthy["problem"], healthy["served"]["differences"], healthy["served"]["before"]["values"]) == ("", [], 0)
    assert "1 of 1 values are missing" in damaged["served"]["differences"][0]
    # Both versions answer on clones, which lack the same write.
    assert [one["queries"][0]["result"] for one in (healthy, damaged)] == ["same", "same"]


@pytest.mark.parametrize("version", [OLD, NEW])
def test_a_stored_series_shows_that_the_tags_were_queried(server2, change2, monkeypatch, version):
    server2.write(fixture.UNMAPPED, f"tagged,env=a value=1 {DAY}")
    server2.stop()
    server2.binary = Influxd2(server2.directory, version).binary
    server2.start()
    assert change2.check()["not_compared"] == []
    monkeypatch.setattr(tag_control, "literal", lambda _value: "'another value'")
    assert any("selects no series" in gap for gap in change2.check()["not_compared"])


def test_the_check_names_a_database_with_several_policies(server2, change2):
    with closing(server2.client()) as client:
        [bucket] = api.call(client, "GET", "buckets", name=fixture.UNMAPPED)["buckets"]
        for database, policy in (("plain", "week"), ("tiered", "week"), ("tiered", "year")):
            api.create_policy(client, bucket["orgID"], database, policy)
    assert change2.check()["affected"] == {"drop-measurement-policies": ['"tiered"']}


@pytest.fixture
def wide_shard(server2, monkeypatch):
    """The path of a large, cold shard."""
    monkeypatch.setattr(sampling, "SMALL_INDEX", 10000)
    with closing(server2.client()) as client:
        client.write(fixture.BUCKET, "", [f"m,host=h{host:04} a=1 {DAY}" for host in range(2000)])
    server2.flush()
    [directory] = shards_of(server2, fixture.BUCKET)
    return str(directory.relative_to(server2.data_dir))


def try_deferred(server, change, directory):
    """Check before a trial, run that, and save the baseline as the role does. Return what is still deferred."""
    checked = change.check(trial_follows=True)
    deferred = checked["deferred"]
    options = {"deferred_shards": deferred["shards"], "deferred_policies": list(deferred["policies"])}
    tried = LiveChecks(server, directory).trial(served_shards=checked["baseline"]["served_shards"], **options)
    baseline, rest = deferral.after_trial(checked["baseline"], deferred, tried["probes_passed"], tried["tags_passed"])
    (change.backup_dir / "checked.json").write_text(json.dumps(baseline))
    return deferral.paths_of(rest)


def hide_a_series(server):
    for segment in server.data_dir.glob("*/_series/*/0000"):
        with segment.open("r+b") as stream:
            position = stream.read().find(b"h1777")
            if position >= 0:
                os.pwrite(stream.fileno(), b"x", position)


@pytest.mark.skipif(not os.environ.get(VARIABLE), reason="needs real servers in DBFLEET_BINARIES")
@pytest.mark.parametrize("hidden", ["never", "before", "by the change"])
def test_the_live_server_gets_only_a_sample_unless_a_series_is_hidden(
    server2, change2, wide_shard, tmp_path, monkeypatch, hidden
):
    if hidden == "before":
        server2.stop()
        hide_a_series(server2)
        server2.start()
    rest = try_deferred(server2, change2, tmp_path)
    if hidden == "before":
        assert rest == [wide_shard]
        assert 'series "m,host=h1777"' in change2.check(only=rest)["unserved"][0]
        return

    assert rest == []
    if hidden == "never":
        monkeypatch.setattr(sampling, "IndexCoverage", lambda *_: pytest.fail("every series was looked up again"))
        change2.restart()
        assert change2.verify(workers=1)["differences"] == []
    else:
        change2.restart(lambda: hide_a_series(server2))
        assert 'series "m,host=h1777"' in change2.verify()["differences"][0]


@pytest.mark.skipif(not os.environ.get(VARIABLE), reason="needs real servers in DBFLEET_BINARIES")
@pytest.mark.parametrize("version", [OLD, NEW])
def test_the_metrics_have_the_series_of_a_shard_after_their_first_renewal(server2, change2, wide_shard, version):
    server2.restart(version)
    client = api2.connect(change2.params())
    shard_id = os.path.basename(wide_shard)
    assert client.shard_sizes("series")[shard_id] == 0
    wait_until("the metric is renewed", lambda: client.shard_sizes("series")[shard_id] == 2000)
