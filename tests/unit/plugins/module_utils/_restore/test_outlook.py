# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore predicts about retention and logins. integration/test_restore_outlook.py asks real servers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.protobuf import encode
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.raw_request import Response
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore import logins, retention
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.products import influxdb1
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.products.registry import PRODUCTS
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.server_files import BackupFiles
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._restore import test_node_restore, test_undo
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._restore.test_node_restore import Server

quick = test_node_restore.quick

DAY = 86400
NOW = 1000 * DAY
CONFIG = "/etc/influxdb/influxdb.conf"
UNIT = "/usr/lib/systemd/system/influxdb.service"
DROP_IN = "/etc/systemd/system/influxdb.service.d/own.conf"
V1 = {"meta": "/db/meta", "data": "/db/data"}
V2 = {"bolt": "/db/influxd.bolt", "data": "/db/engine/data"}
# The password "secret", in the formats of CouchDB 3.3 and 3.4.
SHA1 = "-pbkdf2-16d51d2b6f231c926e6d5b5e8417a9cd6b95c73d,0123456789abcdef0123456789abcdef,10"
SHA256 = "-pbkdf2:sha256-c01d6cda49a12f7a004175fb23d38266ed9c371b66c2a53e17cf2129d39f9755,a1b2,20"


def backup_of(tmpdir, texts, data=None, links=None, **server):
    for path, text in texts.items():
        tmpdir.ensure("files" + path).write_binary(text if isinstance(text, bytes) else text.encode("utf-8"))
    manifest = {"version": "3.5.2", "data": data or V1, "server": server, "links": links or {}, "supporting": []}
    manifest["configuration"] = [path for path in sorted(texts) if not path.startswith("/db/")]
    return BackupFiles(manifest, str(tmpdir))


def product_of(name, data=None):
    """Return a product in a container, because that asks no package manager."""
    return PRODUCTS[name]({"data": data or {}, "server": {"container": True}}, None, "")


def read(name, files):
    return product_of(name, files.data).read_state(files)


def own(restored, **credentials):
    return product_of(restored["product"]).own_login(credentials)


def state(days=7, ages=(), interval=1800, **fields):
    """Return a state with one policy, whose shards have ended so many days ago."""
    shards = [{"id": age, "start": NOW - (age + 1) * DAY, "end": NOW - age * DAY} for age in ages]
    policy = {"name": "db/rp", "database": "db", "policy": "rp", "duration": days * DAY, "shards": shards}
    defaults = {"product": "influxdb", "policies": [policy], "check_interval": interval, "logins": {}}
    defaults.update(checks_logins=True, requires_login=True)
    return dict(defaults, **fields)


def with_users(product="influxdb", **secrets):
    found = {}
    for user, secret in secrets.items():
        name = '{0} "{1}"'.format("admin" if product == "couchdb" else "user", user)
        found[name] = {"name": name, "secret": secret, "rights": [logins.ADMINISTRATOR]}
    return state(product=product, logins=found)


def differences(restored, former, **credentials):
    changes = logins.differences(restored, former, own(restored, **credentials))
    changes["opens"] = logins.opens(restored, former)
    return {kind: value for kind, value in changes.items() if value}


# Retention


@pytest.mark.parametrize(
    ("restored", "former"),
    [
        (state(0, [900]), None),
        (state(0, [900]), state(7)),
        (state(7, [900], interval=None), state(0)),
        (state(7, [0, 5]), state(7)),
        (state(7, [1, 6.5]), state(7)),
        (state(30, [10]), state(7)),
        (state(7), None),
    ],
)
@pytest.mark.parametrize("keeps_expired", [False, True])
def test_nothing_expires(restored, former, keeps_expired):
    assert retention.forecasts(restored, former, NOW, keeps_expired) == []


@pytest.mark.parametrize(
    ("ages", "former", "days", "deleted", "days_to_keep_all"),
    [
        ([1, 8, 9], None, 7, [8, 9], 0),
        ([1, 8], state(7), 7, [8], 0),
        ([1, 8], state(3), 7, [8], 0),
        ([1, 8], state(30), 30, [], 30),
        ([1, 8], state(0), 0, [], 0),
        ([1, 8], state(7, interval=None), 0, [], 0),
        ([8, 40], state(30), 30, [40], 0),
        ([], state(30), 30, [], 30),
    ],
)
def test_the_longer_duration_stays(ages, former, days, deleted, days_to_keep_all):
    [forecast] = retention.forecasts(state(7, ages), former, NOW, keeps_expired=False)
    assert (forecast["duration"] / DAY, [shard["id"] for shard in forecast["policy"]["shards"]]) == (days, deleted)
    [forecast] = retention.forecasts(state(7, ages), former, NOW, keeps_expired=True)
    assert (forecast["duration"] / DAY, forecast["policy"]["shards"]) == (days_to_keep_all, [])


def test_a_converted_policy_is_found_by_the_name_of_its_bucket():
    converted = state(30, product="influxdb2")
    converted["policies"][0].update(database="0123456789abcdef", policy="autogen")
    assert retention.forecasts(state(7), converted, NOW, False)[0]["duration"] == 30 * DAY


def test_only_live_shards_with_files_count(tmpdir):
    def group(number, deleted=0):
        return encode(
            5, encode(1, number) + encode(2, 0) + encode(3, 10**9) + encode(4, deleted) + encode(5, encode(1, number))
        )

    def database(name, groups):
        policy = encode(1, b"rp") + encode(2, 3600 * 10**9) + encode(3, 1) + encode(4, 1) + groups
        return encode(5, encode(1, name) + encode(2, b"rp") + encode(3, policy))

    metastore = encode(2, 1) + encode(3, 1) + encode(8, 4) + encode(9, 4)
    metastore += database(b"db", group(1) + group(2, deleted=5) + group(3)) + database(b"_internal", group(4))
    texts = dict.fromkeys(["/db/data/db/rp/1/f", "/db/data/db/rp/2/f", "/db/data/_internal/rp/4/f"], "")
    texts["/db/meta/meta.db"] = metastore
    [policy] = read("influxdb", backup_of(tmpdir, texts))["policies"]
    assert (policy["name"], policy["duration"], policy["shards"]) == ("db/rp", 3600, [{"id": 1, "start": 0, "end": 1}])


def test_a_name_stays_a_name_in_the_statement():
    policy = {"database": u'"\xfc"; x'.encode("utf-8"), "policy": "rp"}
    assert influxdb1.statement(policy, 0) == u'ALTER RETENTION POLICY "rp" ON "\\"\xfc\\"; x" DURATION INF'


# Settings


@pytest.mark.parametrize(
    ("texts", "interval"),
    [
        ({}, 1800),
        ({CONFIG: "[retention]\n # enabled = false\n check-interval = '1m30s' # often\n[http]\nenabled = false"}, 90),
        ({CONFIG: "[retention]\nenabled = false"}, None),
        ({CONFIG: "retention.enabled = false"}, None),
        ({CONFIG: "", "/etc/default/influxdb": "export INFLUXDB_RETENTION_ENABLED=false"}, None),
        (
            {
                CONFIG: "[retention]\nenabled = false",
                UNIT: "[Service]\nEnvironmentFile=-/etc/default/influxdb",
                DROP_IN: "[Service]\nEnvironment=INFLUXDB_RETENTION_ENABLED=true",
                "/etc/default/influxdb": "INFLUXDB_RETENTION_CHECK_INTERVAL=5s",
            },
            5,
        ),
        (
            {CONFIG: "", UNIT: "[Service]\nExecStart=/bin/influxd -config /x/y", "/x/y": "[retention]\nenabled=false"},
            None,
        ),
    ],
)
def test_the_interval_of_1x(tmpdir, texts, interval):
    assert read("influxdb", backup_of(tmpdir, texts))["check_interval"] == interval


@pytest.mark.parametrize(
    ("texts", "interval"),
    [
        ({"/etc/influxdb/config.toml": '# storage-retention-check-interval = "1s"'}, 1800),
        ({"/etc/influxdb/config.yaml": "storage-retention-check-interval: 1.5m"}, 90),
        ({"/etc/influxdb/config.toml": 'storage-retention-check-interval = "876000h0m0s"'}, None),
        ({UNIT: "[Service]\nExecStart=/bin/influxd --storage-retention-check-interval=2s"}, 2),
    ],
)
def test_the_interval_of_2x(tmpdir, texts, interval):
    assert read("influxdb2", backup_of(tmpdir, texts, V2))["check_interval"] == interval


@pytest.mark.parametrize(
    "saved",
    [
        lambda text: text.encode("utf-8-sig"),
        lambda text: text.encode("utf-16"),
        lambda text: text.replace("\n", "\r\n"),
        lambda text: text.replace("\n", "\r"),
        lambda text: text.replace("\n", '\t# the "usual" value\n'),
    ],
    ids=["mark", "utf-16", "crlf", "cr", "comments"],
)
def test_a_file_is_read_however_it_was_saved(tmpdir, saved):
    files = backup_of(tmpdir, {CONFIG: saved("[http]\nauth-enabled = true\n")})
    assert read("influxdb", files)["requires_login"]
    files = backup_of(tmpdir, {"/etc/influxdb/config.yml": saved("storage-retention-check-interval: 5s\n")}, V2)
    assert read("influxdb2", files)["check_interval"] == 5


@pytest.mark.parametrize(
    "saved",
    [
        lambda text: text.replace("\n", "\r\n"),
        lambda text: text.replace("\n", " \t\n\n"),
        lambda text: text.replace(" = ", "="),
        lambda text: text.replace("\n", "\n; a comment\n"),
        lambda text: text.replace("true", "true ; for now"),
        lambda text: text.rstrip(),
    ],
    ids=["crlf", "blanks", "tight", "comment lines", "comment", "no last newline"],
)
def test_an_ini_file_is_read_however_it_was_saved(tmpdir, saved):
    def state_of(name, text):
        return read("couchdb", backup_of(tmpdir / name, {"/etc/c/local.ini": text}, etc_dir="/etc/c"))

    clean = "[admins]\nadmin = {0}\n[chttpd]\nrequire_valid_user = true\n".format(SHA1)
    found = state_of("saved", saved(clean))
    assert found == state_of("clean", clean)
    assert found["requires_login"] and len(found["logins"]) == 1


@pytest.mark.parametrize(
    "text",
    [
        "[ HTTP ]\n\t'Auth-Enabled'\t=\ttrue#now",
        "http = { realm = '}', auth-enabled = true }",
        "http.auth-enabled = true\n[http.other]\nauth-enabled = false",
        '[http]\nrealm = """\n[other]\n"""\nlist = [\n  "]", # [x]\n]\nauth-enabled = true',
    ],
)
def test_any_form_of_toml_is_read(tmpdir, text):
    assert read("influxdb", backup_of(tmpdir, {CONFIG: text}))["requires_login"]


@pytest.mark.parametrize(
    ("product", "data", "path", "text"),
    [
        ("influxdb", V1, CONFIG, "[http]\nauth-enabled secret"),
        ("influxdb2", V2, "/etc/influxdb/config.yml", "a: b\nno-tasks = secret"),
    ],
)
def test_a_line_that_cannot_be_read_is_named_and_not_quoted(tmpdir, product, data, path, text):
    with pytest.raises(FleetError, match="Line 2 of") as caught:
        read(product, backup_of(tmpdir, {path: text}, data))
    assert "secret" not in str(caught.value)


def test_couchdb_is_read_as_the_server_reads_it(tmpdir):
    texts = {"/etc/c/local.ini": "[chttpd]\rrequire_valid_user = true\r"}
    assert read("couchdb", backup_of(tmpdir, texts, etc_dir="/etc/c"))["requires_login"]
    texts = {"/etc/c/local.ini": "[chttpd]\nrequire_valid_user = true # for now"}
    with pytest.raises(FleetError, match="require_valid_user"):
        read("couchdb", backup_of(tmpdir, texts, etc_dir="/etc/c"))


def test_a_link_leads_to_the_file_in_the_backup(tmpdir):
    files = backup_of(tmpdir, {"/srv/real": "[http]\nauth-enabled = true"}, links={CONFIG: "/srv/real"})
    assert read("influxdb", files)["requires_login"]


def test_couchdb_has_the_admins_of_its_last_file(tmpdir):
    texts = {"/etc/c/local.ini": "[admins]\na = one\n;b = two", "/etc/c/local.d/z.ini": "[admins]\na = " + SHA1}
    texts["/etc/c/default.d/x.ini"] = "[chttpd]\nrequire_valid_user = true"
    found = read("couchdb", backup_of(tmpdir, texts, etc_dir="/etc/c"))
    assert found["logins"] == with_users("couchdb", a=SHA1)["logins"]
    assert found["requires_login"]


def test_a_container_gets_its_admin_from_variables(tmpdir):
    invocation = {"environ": {"COUCHDB_USER": "a", "COUCHDB_PASSWORD": "secret"}, "args": []}
    tmpdir.ensure("package/container.json").write(json.dumps({"invocation": invocation}))
    texts = {"/view/etc/local.d/docker.ini": "[admins]\nb = only in the container"}
    files = backup_of(tmpdir, texts, etc_dir="/view/etc", container={"selection": {"root": "/view"}})
    files.manifest["configuration"] = []
    found = read("couchdb", files)
    assert list(found["logins"]) == ['admin "a"']
    assert "secret" not in found["logins"]['admin "a"']["secret"]
    assert not logins.will_be_rejected(found, own(found, username="a", password="secret"))


# Logins


def test_users_are_compared_by_name():
    restored = with_users(same="1", dropped="2", reset="3", demoted="4")
    former = with_users(same="1", created="5", reset="6", demoted="4")
    former["logins"]['user "demoted"']["rights"] = ["READ on db"]
    assert differences(restored, restored) == {}
    assert differences(restored, former, username="reset", password="x") == {
        "returning": ['user "dropped"'],
        "lost": ['user "created"'],
        "changed": ['user "reset"'],
        "promoted": ['user "demoted"'],
    }


def test_users_matter_only_with_authentication():
    without = {"checks_logins": False, "requires_login": False}
    wiped = state(policies=[], **without)
    assert differences(dict(with_users(a="1"), **without), dict(with_users(b="1"), **without)) == {}
    assert differences(dict(with_users(a="1"), **without), with_users(b="1")) == {"opens": True}
    assert differences(with_users(a="1"), dict(with_users(a="1"), **without)) == {}
    assert differences(with_users(a="1"), wiped) == {}
    assert differences(wiped, state(policies=[])) == {"opens": True}
    assert not logins.will_be_rejected(wiped, own(wiped, username="a"))


def test_a_rehashed_password_is_no_change():
    restored = with_users("couchdb", a=SHA1)
    former = with_users("couchdb", a=SHA256)
    assert differences(restored, former, username="a", password="secret") == {}
    assert differences(restored, former) == {"rehashed": ['admin "a"']}


@pytest.mark.parametrize(
    ("credentials", "is_rejected"),
    [
        ({}, False),
        ({"username": "a", "password": "secret"}, False),
        ({"username": "a", "password": "other"}, True),
        ({"username": "b", "password": "secret"}, True),
    ],
)
@pytest.mark.parametrize("secret", [SHA1, SHA256, logins.stored_password("secret")])
def test_the_inventorys_password_is_checked_against_the_hash(secret, credentials, is_rejected):
    restored = with_users("couchdb", a=secret)
    assert logins.will_be_rejected(restored, own(restored, **credentials)) == is_rejected


def test_an_empty_server_is_not_the_restored_one(tmpdir):
    def send(_method, _path):
        return Response(200, '{"allowed": true}')

    product = product_of("influxdb2", {"data": str(tmpdir)})
    product.require_own_data(send)  # the backup is that of a server which was never set up
    tmpdir.ensure_dir("0123456789abcdef")
    with pytest.raises(FleetError, match="empty"):
        product.require_own_data(send)


def test_damaged_metadata_hides_no_login_unless_one_is_required(tmpdir):
    texts = {"/db/meta/meta.db": b"\xff" * 9, CONFIG: ""}
    assert product_of("influxdb", V1).read_replaced_state(backup_of(tmpdir, texts))["logins"] == {}
    texts[CONFIG] = "[http]\nauth-enabled = true"
    with pytest.raises(FleetError):
        product_of("influxdb", V1).read_replaced_state(backup_of(tmpdir, texts))


# In a restore


class Expiring(test_node_restore.Plain):
    """Has a shard that its retention would delete."""

    has_retention = True

    def read_state(self, files):
        return state(7, [40])


@pytest.fixture
def server(tmpdir):
    found = Server(tmpdir)
    found.product_class = Expiring
    found.write({"etc/local.ini": b"old"})
    found.back_up("influx", product="influxdb")
    return found


def test_a_resumed_restore_still_keeps_the_data_before_it_starts_the_server(server, monkeypatch):
    starts = []
    monkeypatch.setattr(Expiring, "lengthen_offline", lambda *_arguments: starts.append(server.starts))
    server.restore("replaced", name="influx", keep_expired=True)
    server.boot = lambda: setattr(server, "is_running", True)
    server.restore(name="influx")
    assert (starts, server.starts) == ([0], 1)


def test_a_server_whose_data_cannot_be_kept_is_not_started(server, monkeypatch):
    def fail(*_arguments):
        raise FleetError("It broke")

    monkeypatch.setattr(Expiring, "lengthen_offline", fail)
    server.is_running = False
    server.boot = lambda: None
    assert server.error(name="influx", keep_expired=True)["reason"] == "retention-shortened"
    assert server.starts == 0
    server.restore(name="influx")
    assert server.starts == 1


@pytest.fixture
def lengthened(server, monkeypatch):
    """The durations that the restore sets. The server has kept its points for 60 days, and the backup for 7."""
    days = []
    server.boot = lambda: setattr(server, "is_running", True)
    monkeypatch.setattr(Expiring, "read_replaced_state", lambda _self, _files: state(60))
    monkeypatch.setattr(
        Expiring, "lengthen_offline", lambda _self, _files, due, _: days.append(due[0]["duration"] / DAY)
    )
    return days


@pytest.mark.parametrize("follows_another", [False, True])
def test_the_longer_duration_stays_unasked(server, lengthened, follows_another):
    if follows_another:
        server.back_up("other", product="influxdb")
        server.restore("replaced", name="other")
    [reported] = server.restore(name="influx")["review"]["retention"]
    assert lengthened == [60] == [reported["duration"] / DAY]


def test_only_a_decision_starts_the_server_with_the_shorter_duration(server, lengthened, monkeypatch):
    def fail(*_arguments):
        raise FleetError("It broke")

    monkeypatch.setattr(Expiring, "lengthen_offline", fail)
    assert server.error(name="influx", accept=["restore-replaces"])["reason"] == "retention-shortened"
    assert server.version == "2"
    assert server.restore(name="influx", accept=["retention-shortened"])["restored"]


def test_a_late_decision_to_keep_is_applied_once(server, monkeypatch):
    calls = []
    monkeypatch.setattr(
        Expiring, "lengthen", lambda _self, forecast, _send, _headers: calls.append(forecast["duration"])
    )
    server.boot = lambda: setattr(server, "is_running", True)
    server.restore(name="influx")
    review = server.call("reviewed", name="influx", keep_expired=True, credentials=None)
    assert [review.outlook(check_mode=False)["changed"] for _run in range(2)] == [True, False]
    assert calls == [retention.INFINITE]


@pytest.mark.parametrize("required_login", [False, True])
def test_an_undo_knows_whether_the_server_before_the_restore_was_open(tmpdir, monkeypatch, required_login):
    server = test_undo.Server(tmpdir)
    monkeypatch.setattr(test_node_restore.Plain, "read_state", lambda *_arguments: state(requires_login=required_login))
    server.restore()
    monkeypatch.setattr(test_node_restore.Plain, "read_state", lambda *_arguments: state())
    assert server.call("predicted", name="undo").outlook(False)["outlook"]["opens"] == (not required_login)


def test_an_undo_names_only_the_logins_that_were_revoked_after_the_restore(tmpdir, monkeypatch):
    server = test_undo.Server(tmpdir)

    def have(*names):
        found = {name: {"name": name, "secret": "", "rights": []} for name in names}
        monkeypatch.setattr(test_node_restore.Plain, "read_state", lambda *_arguments: dict(state(), logins=found))

    have("admin", "revoked", "newer than the backup")
    server.boot = lambda: (have("admin", "revoked", "only in the backup"), setattr(server, "is_running", True))
    server.restore()
    have("admin")
    assert server.call("predicted", name="undo").outlook(False)["outlook"]["logins"][logins.RETURNING] == ["revoked"]


@pytest.mark.parametrize("had_login", [False, True])
def test_an_undo_knows_whether_the_server_before_the_restore_had_the_runs_login(tmpdir, monkeypatch, had_login):
    server = test_undo.Server(tmpdir)
    before = with_users("couchdb", **{"a" if had_login else "b": SHA1})
    monkeypatch.setattr(test_node_restore.Plain, "read_state", lambda *_arguments: before)
    monkeypatch.setattr(
        test_node_restore.Plain, "own_login", lambda _self, given: own(before, username="a", password="secret")
    )
    server.restore()
    prediction = server.call("predicted", name="undo").outlook(False)["outlook"]
    assert prediction["will_be_rejected"] == (not had_login)


def test_an_undo_changes_no_duration(tmpdir, monkeypatch):
    server = test_undo.Server(tmpdir)
    server.product_class = Expiring
    server.write({"etc/local.ini": b"old"})
    server.back_up("influx", product="influxdb")
    server.boot = lambda: setattr(server, "is_running", True)
    server.require_former = lambda *_arguments: None
    calls = []
    monkeypatch.setattr(Expiring, "lengthen_offline", lambda *arguments: calls.append(arguments))
    server.restore("replaced", name="influx", keep_expired=True)
    server.restore(name="undo")
    assert calls == []
