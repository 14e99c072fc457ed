# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service comparison against real CouchDB: what it predicts, what it finds, and what it leaves to operators and clients."""

from __future__ import annotations

import getpass
import os
import re
import shutil
import subprocess
from pathlib import Path
from urllib.parse import quote

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import paging
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.client import connect_locally
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node.baseline import shard_differences
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node.sole_shards import SoleShards
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe import logins, peruser
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe.observer import CouchdbObserver
from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import noted_difference
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import node_service
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import baseline
from ansible_collections.dbfleet.upgrade.plugins.modules import cloudant_cluster_info
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.in_process import execute
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.health import of_cluster
from dbfleet_lab.cache import Cache
from dbfleet_lab.couch_binaries import NEW, OLD, fetch
from dbfleet_lab.loopback import processes
from dbfleet_lab.shell import wait_until

CONFIG = "/_node/_local/_config"
IN_MEMORY = {"X-Couch-Persist": "false"}


class Observer(CouchdbObserver):
    helpers = ()  # the epmd processes of other tests come and go
    patience = 0


class Service:
    def __init__(self, server, backup):
        self.server = server
        self.params = dict.fromkeys(node_service.ARGUMENTS) | {
            "service": "none",
            "program": "beam.smp",
            "config": str(server.directory),
            "url": server.url + "/",
            "username": server.user,
            "password": server.password,
            "timeout": 30,
            "backup_dir": str(backup),
            "announced": [],
            "accept": [],
        }

    def predict(self, version, defaults=None):
        target = {"version": version, "defaults": defaults, "package": None}
        result = baseline.predict(Observer, self.params | {"target": target}, False)
        self.params["announced"] = result["announced"]
        differences = [noted_difference(one) for one in result["findings"]]
        self.release_notes = [difference for difference in differences if difference]
        return messages(result)

    def record(self):
        baseline.record(Observer, self.params, False)

    def compare(self):
        result = baseline.compare(Observer, self.params, False)
        if self.server.request("GET", "/_up")[0] == 200:
            assert result["not_compared"] == []
        return messages(result)


def messages(result):
    return {one["id"]: one["message"] for one in result["findings"] if not noted_difference(one)}


def default_ini(version):
    return (fetch(Cache.of_user(), version) / "couchdb/etc/default.ini").read_text()


def replicate(server, name, password=None, **more):
    url = server.url.replace("//", f"//{server.user}:{password or server.password}@")
    job = {"source": f"{url}/shop", "target": f"{url}/{name}", "create_target": True, "continuous": True, **more}
    return server.put(f"/_replicator/{name}", job)


def test_an_upgrade_differs_only_as_predicted_while_operators_and_clients_work(start_couchdb, tmp_path):
    server = start_couchdb(OLD)
    service = Service(server, tmp_path)
    server.put("/shop")
    replicate(server, "stays")
    revision = replicate(server, "goes")["rev"]
    assert set(service.predict(NEW, default_ini(NEW))) <= {"defaults-differ"}
    service.record()
    server.put(f"{CONFIG}/chttpd/require_valid_user", "true")
    server.put(f"{CONFIG}/admins/second", "password")
    server.delete(f"/_replicator/goes?rev={revision}")
    server.put(f"{CONFIG}/couchdb/maintenance_mode", "true")
    server.start(NEW)
    assert set(service.compare()) == {"access-administrators"}
    server.delete(f"{CONFIG}/admins/second")
    server.put(f"{CONFIG}/couchdb/maintenance_mode", "false")
    server.put(f"{CONFIG}/couchdb/max_document_size", "5000", headers=IN_MEMORY)
    replicate(server, "comes")
    assert service.compare() == {}


def sign_up(server, name):
    user = {"name": name, "password": "pw", "roles": [], "type": "user"}
    return server.put(f"/_users/org.couchdb.user:{quote(name)}", user)["rev"]


def test_a_replication_that_fails_only_once_it_starts_is_found(start_couchdb, tmp_path):
    server = start_couchdb(NEW)
    service = Service(server, tmp_path)
    server.put("/shop")
    replicate(server, "copy")
    wait_until("the job runs", lambda: server.get("/_scheduler/docs/_replicator/copy")["info"])
    service.record()
    server.password = service.params["password"] = "changed"
    server.configure({"admins": {server.user: "changed"}})
    server.configure({"replicator": {"cluster_start_period": 2, "cluster_quiet_period": 2, "startup_jitter": 2000}})
    server.start()
    assert "copy: runs -> crashes: unauthorized" in service.compare()["jobs-stopped"]


def test_deleted_users_that_stall_couch_peruser_are_named_with_a_remedy(start_couchdb, tmp_path, monkeypatch):
    monkeypatch.setattr(peruser, "PAGE", 2)
    server = start_couchdb(NEW, config={"couch_peruser": {"cluster_start_period": 1, "cluster_quiet_period": 1}})
    service = Service(server, tmp_path)
    for name in ("kept", "ann", "zo\u00eb"):
        revision = sign_up(server, name)
        server.delete(f"/_users/org.couchdb.user:{quote(name)}?rev={revision}")
    server.put(f"/userdb-{b'kept'.hex()}")
    assert "peruser-stalls" not in service.predict(NEW)
    server.put(f"{CONFIG}/couch_peruser/enable", "true")
    message = service.predict(NEW)["peruser-stalls"]
    assert re.findall('"(.+?)"', message) == ["ann", "zo\u00eb"]
    assert messages(baseline.survey(Observer, service.params, False)) == {"peruser-stalls": message}

    for database in re.findall(r"userdb-\w+", message):
        server.put(f"/{database}?q=1")
    assert "peruser-stalls" not in service.predict(NEW)
    server.start()
    sign_up(server, "new")
    wait_until("the new user has a database", lambda: server.get(f"/userdb-{b'new'.hex()}"))


def test_a_database_that_is_deleted_while_the_shards_are_recorded_is_not_lost(new, tmp_path, monkeypatch):
    new.put("/brief")
    client = connect_locally({**Service(new, tmp_path).params, "host": "127.0.0.1", "port": new.port, "ssl": False})
    shards = SoleShards(client, {"name": new.name})
    read_maps, calls = shards._maps, []

    def maps_with_a_deletion(known):
        calls.append(known)
        if len(calls) == 2:
            new.delete("/brief")
        return read_maps(known)

    monkeypatch.setattr(shards, "_maps", maps_with_a_deletion)
    before = shards.read({})
    assert shard_differences(before, shards.read({}), shards.remapped_since(before)) == []


def test_what_a_restart_undoes_is_predicted(new, tmp_path):
    new.put("/shop")
    url = new.url.replace("//", f"//{new.user}:{new.password}@")
    job = {"source": f"{url}/shop", "target": f"{url}/copy", "create_target": True, "continuous": True}
    new.post("/_replicate", job)
    new.put(f"{CONFIG}/chttpd/require_valid_user", "true", headers=IN_MEMORY)
    new.put(f"{CONFIG}/jwt_keys/hmac:_default", "c2VjcmV0", headers=IN_MEMORY)
    try:
        found = Service(new, tmp_path).predict(NEW)
    finally:
        new.post("/_replicate", job | {"cancel": True})
    assert "GET / without credentials: refused -> allowed" in found["access-anonymous"]
    assert "[chttpd] require_valid_user: true -> false" in found["service-changed"]
    assert "ends with a restart" in found["jobs-stopped"]
    assert "c2VjcmV0" not in str(found) and new.password not in str(found)


def test_changed_defaults_are_named_where_they_apply(new, tmp_path):
    later = default_ini(NEW).replace(";max_dbs_open = 500", ";max_dbs_open = 7")
    service = Service(new, tmp_path)
    named = service.predict("3.5.2", later)["defaults-differ"]
    assert "[chttpd_auth_lockout] mode: off -> enforce" in named and "jwt_auth" not in named
    [limit] = service.release_notes
    assert limit.endswith("[couchdb] max_dbs_open: 500 -> 7")
    handlers = "{chttpd_auth, jwt_authentication_handler}, {chttpd_auth, default_authentication_handler}"
    new.put(f"{CONFIG}/chttpd/authentication_handlers", handlers)
    new.put(f"{CONFIG}/couchdb/max_dbs_open", "500")
    service = Service(new, tmp_path)
    named = service.predict("3.5.2", later)["defaults-differ"]
    assert '[jwt_auth] required_claims: "" -> exp' in named and service.release_notes == []


def test_the_prediction_names_the_design_documents_with_javascript(new, tmp_path):
    new.put("/shop")
    new.put("/shop/_design/rules", {"validate_doc_update": "function () {}"})
    new.post("/shop/_index", {"index": {"fields": ["name"]}})
    target = {"version": NEW, "defaults": None, "package": None}
    params = Service(new, tmp_path).params | {"target": target, "clients": {"period": 60}}
    assert baseline.predict(Observer, params, False)["javascript"] == {
        "legacy": [],
        "views": "",
        "functions": "shop/_design/rules",
    }


def test_ports_and_keys_that_only_a_restart_reads_are_predicted(start_couchdb, tmp_path):
    server, key = start_couchdb(NEW), tmp_path / "key.pem"
    service, (secure, metrics) = Service(server, tmp_path), processes.ports(2)
    shutil.copy(Path(__file__).parents[2] / "fixtures/ready/server.pem", key)
    tls = {"enable": "true", "port": secure, "cert_file": key, "key_file": key}
    server.configure({"ssl": tls, "prometheus": {"additional_port": "true", "port": metrics}})
    server.start()
    assert service.predict(NEW) == {}
    service.record()

    server.put(f"{CONFIG}/prometheus/bind_address", "0.0.0.0")
    assert f"TCP port {metrics}: 127.0.0.1 -> 0.0.0.0" in service.predict(NEW)["access-network"]
    server.put(f"{CONFIG}/prometheus/bind_address", "127.0.0.1")

    key.unlink()
    assert (
        f"on -> handshake fails: the user {getpass.getuser()} cannot read {key}"
        in service.predict(NEW)["service-changed"]
    )
    server.start()
    assert f"TLS on TCP port {secure}: on -> handshake fails" in service.compare()["service-changed"]


def test_hashes_that_the_old_version_cannot_check_are_named(new, tmp_path):
    hashed = {
        "type": "user",
        "roles": [],
        "password_scheme": "pbkdf2",
        "derived_key": "00",
        "salt": "s",
        "iterations": 10,
    }
    for name, function in (("ann", "sha"), ("b&ö", "sha256"), ("cy", "sha512")):
        new.post("/_users", {"_id": f"org.couchdb.user:{name}", "name": name, "pbkdf2_prf": function, **hashed})
    new.post("/_users", {"_id": "org.couchdb.user:di", "name": "di", **hashed, "password_scheme": "simple+pbkdf2"})
    client = Observer(Service(new, tmp_path).params, {}).client
    assert list(paging.documents(client, "_users", 1)) == list(paging.documents(client, "_users"))
    assert sorted(logins.of_users(client, "_users", (3, 3))) == ["b&ö", "cy", "di"]
    assert logins.of_users(client, "_users", (3, 4)) == {"di": "hashed with simple+pbkdf2, which needs CouchDB 3.5"}
    assert [logins.reads_fewer(version, (3, 5, 2)) for version in ((3, 4, 3), (3, 5, 0))] == [True, False]
    assert logins.of_users(client, "missing", (3, 3)) == {}
    administrators = {("admins", "a"): "-pbkdf2:sha-0,s,1", ("admins", "b"): "-pbkdf2:sha256-0,s,1"}
    assert list(logins.of_administrators(administrators, (3, 3))) == ["b"]


@pytest.mark.extra
def test_differences_that_nobody_made_are_found(start_couchdb, tmp_path):
    server = start_couchdb(NEW)
    service = Service(server, tmp_path)
    server.put("/shop")
    server.put(f"{CONFIG}/chttpd/require_valid_user", "true", headers=IN_MEMORY)
    replicate(server, "copy")
    service.record()
    vm_args = server.directory / "vm.args"
    vm_args.write_text(vm_args.read_text() + "-kernel inet_dist_listen_min 1025\n")
    os.utime(vm_args, (0, 0))  # as a package installs it
    server.put(f"{CONFIG}/chttpd_auth/timeout", "9")  # an edit excuses only what it can cause
    server.password = "changed"
    server.configure({"admins": {server.user: server.password}})
    service.params["password"] = server.password
    server.start()
    wait_until("the job crashes", lambda: server.get("/_scheduler/docs/_replicator/copy")["state"] == "crashing")
    found = service.compare()
    assert sorted(found) == ["access-anonymous", "jobs-stopped", "service-changed"]
    assert "vm.args -kernel inet_dist_listen_min" in found["service-changed"]
    assert "_replicator/copy: runs -> crashes: unauthorized" in found["jobs-stopped"]


def test_a_single_node_in_maintenance_mode_is_excused_only_while_it_resumes(new):
    new.put(f"{CONFIG}/couchdb/maintenance_mode", "true")
    arguments = {"nodes": [{"host": "127.0.0.1"}], "port": new.port, "username": new.user, "password": new.password}
    cluster = execute(cloudant_cluster_info, arguments, False)
    assert [one["id"] for one in of_cluster(cluster)] == ["in-maintenance", "database-unreadable"]
    assert of_cluster(cluster, [new.name]) == []


CLOUSEAU = """
register(main, self()), process_flag(trap_exit, true),
Reply = fun({open, _, _, _}) -> {ok, self()}; ({search, _}) -> {ok, [{update_seq, 9}, {total_hits, 0}, {hits, []}]};
           (get_update_seq) -> {ok, 9}; (get_purge_seq) -> {ok, 0}; (_) -> ok end,
(fun Loop() -> receive {'$gen_call', From, Request} -> gen_server:reply(From, Reply(Request)); _ -> ok end, Loop() end)().
"""
"""An Erlang node that answers like a Clouseau with empty indexes."""


def start_clouseau(server):
    root = fetch(Cache.of_user(), NEW) / "couchdb"
    (binaries,), (boot,) = root.glob("erts-*/bin"), root.glob("releases/*/start_clean.boot")
    arguments = (server.directory / "vm.args").read_text().replace(server.name, "clouseau@127.0.0.1").split()
    environment = {"ROOTDIR": root, "BINDIR": binaries, "EMU": "beam", "HOME": server.directory}
    command = [binaries / "erlexec", "-boot", boot.with_suffix(""), "-hidden", *arguments, "-eval", CLOUSEAU]
    return subprocess.Popen(command, env={**environment, "ERL_EPMD_PORT": str(server.epmd_port)}, cwd=server.directory)


@pytest.mark.extra
def test_a_search_index_that_answered_must_answer_again(start_couchdb, tmp_path, request):
    def run_clouseau():
        process = start_clouseau(server)
        request.addfinalizer(process.kill)
        wait_until("search is listed", lambda: "search" in server.get("/")["features"])
        return process

    server = start_couchdb(OLD)
    service = Service(server, tmp_path)
    service.params["clients"] = {"period": 3600}
    for name in ("shop", "gone"):
        server.put(f"/{name}?q=1")
        server.put(f"/{name}/_design/app", {"indexes": {"all": {"index": "function (d) {}"}}})
    assert "Clouseau, which does not answer" in service.predict(OLD)["search-used"]
    clouseau = run_clouseau()
    assert "neither upgrades nor restarts: the index gone/" in service.predict(OLD)["search-used"]
    service.record()
    server.delete("/gone")
    clouseau.kill()
    server.start()
    lost = service.compare()["features-lost"]
    assert "feature search: runs -> absent" in lost and "shop/_design/app/_search/all" in lost and "gone" not in lost
    run_clouseau()
    assert service.compare() == {}
