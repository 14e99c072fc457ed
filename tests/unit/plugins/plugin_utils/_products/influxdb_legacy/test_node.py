# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import json
import zlib
from typing import Any

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_legacy import node as influxdb_legacy
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_legacy import (
    preflight as legacy_preflight,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_legacy import (
    rollback as legacy_rollback,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_legacy import (
    verification as legacy_verification,
)

DATA = "/srv/influxdb/data"
PATH = "/srv/influxdb/config.toml"
CONFIG = f"""bind-address = "0.0.0.0"
[logging]
level = "info"
file = "/srv/influxdb/log.txt"
[api]
port = 8086
[raft]
port = 8090
dir = "{DATA}/raft"
[storage]
dir = "{DATA}/db"
[cluster]
protobuf_port = 8099
[wal]
dir = "{DATA}/wal"
[sharding]
replication-factor = 1
"""
HTTPS = 'ssl-port = 8087\nssl-cert = "/srv/influxdb/own.pem"'
LOOK: dict[str, Any] = {
    "machine": {"arch": "amd64"},
    "package": {"manager": "dpkg", "name": "influxdb", "version": "0.7.3", "upstream": "0.7.3", "arch": "amd64"},
    "service": {"name": "influxdb", "exists": True, "active": True},
    "state": {"swap": None, "lock": None, "backups": []},
    "disk": {"state_dir": {"free": 10**9}},
}
SHARDS: list[dict[str, Any]] = [
    {"id": number, "database": None, "space": "short_term", "start": start, "end": start + 604800, "servers": [1]}
    for number, start in ((1, 1401321600), (2, 1400716800))
]


def old_shard(number: int, size: int = 1000, marked: bool = False) -> dict[str, Any]:
    return {
        "id": f"{number:05}",
        "path": f"{DATA}/db/shard_db/{number:05}",
        "bytes": size,
        "marked": marked,
    }


def new_shard(number: int, size: int = 700) -> dict[str, Any]:
    return {
        "id": f"{number:05}",
        "path": f"{DATA}/db/shard_db_v2/{number:05}",
        "bytes": size,
        "engine": "leveldb",
    }


STORAGE: dict[str, Any] = {
    "raft": True,
    "old_shards": [old_shard(1), old_shard(2, 500)],
    "new_shards": [],
    "migrating": None,
}
METADATA: dict[str, Any] = {
    "databases": ["metrics", "other"],
    "users": {"metrics": ["paul"], "other": []},
    "cluster_admins": ["root"],
    "servers": 1,
    "shard_spaces": None,
}
ANSWER: dict[str, Any] = {"version": "0.7.3", "metadata": METADATA, "shards": SHARDS, "storage": STORAGE}
MIGRATED: dict[str, Any] = {
    **STORAGE,
    "old_shards": [old_shard(1, marked=True), old_shard(2, 500, marked=True)],
    "new_shards": [new_shard(3)],
}
REFUSED: dict[str, Any] = {
    "reason": "credentials",
    **FleetError("The server answers 401", "a cluster administrator", "x").fields(),
}
NOTE = {"id": "influxdb_legacy-0.7.3-0.8.3", "source": "0.7.3", "target": "0.8.3"}
DIED: dict[str, Any] = {"id": NOTE["id"], "finished": False, "running": False}
DF = """Filesystem     1024-blocks    Used Available Capacity Mounted on
/dev/sda1        104857600 2097152 102760448       2% /srv"""


def slurped(text: str) -> dict[str, Any]:
    return {"content": base64.b64encode(text.encode()).decode()}


def df(text: str) -> dict[str, Any]:
    return {"stdout_lines": text.splitlines()}


def configured(
    config: str = CONFIG, note: dict[str, Any] | None = None, hosts: tuple[str, ...] = ("db1",), **look: Any
) -> dict[str, Any]:
    info = {**LOOK, **look}
    if note:
        info["state"] = {**info["state"], "open": {"influxdb_legacy": note}}
    return influxdb_legacy.configured(info, slurped(config), PATH, hosts)


def known(answer: dict[str, Any] | None = None, **changes: Any) -> dict[str, Any]:
    return influxdb_legacy.add_server_info(configured(**changes), ANSWER if answer is None else answer)


def later(storage: dict[str, Any] | None = None, **changes: Any) -> dict[str, Any]:
    """A node of 0.8.3."""
    package = {**LOOK["package"], "version": "0.8.3", "upstream": "0.8.3"}
    answer = {**ANSWER, "version": "0.8.3", "storage": MIGRATED if storage is None else storage}
    return known(answer, package=package, **changes)


def stored(**changes: Any) -> dict[str, Any]:
    return {**ANSWER, "storage": {**STORAGE, **changes}}


def member_of(servers: int) -> dict[str, Any]:
    return {**ANSWER, "metadata": {**METADATA, "servers": servers}}


def state(**changes: Any) -> dict[str, Any]:
    return {**LOOK["state"], **changes}


def preflight(node: dict[str, Any], target: str = "0.8.3", **requested: Any) -> list[dict[str, str]]:
    usual = {
        "name": "db1",
        "given": {},
        "pause": "100ms",
        "forks": 5,
        "df": df(DF),
        "now": 1416441600,
        "records": [],
        "rollback_package": {"source": "cache", "version": "0.7.3"},
    }
    return legacy_preflight.preflight(node, target, {**usual, **requested})


def ids(findings: list[dict[str, str]]) -> list[tuple[str, str]]:
    return [(one["id"], one["severity"]) for one in findings]


# The node


def test_a_node_is_what_its_package_its_file_and_its_server_say() -> None:
    node = known(hosts=("db1", "db2"))
    assert (node["installed"], node["version"], node["resume"]) == ("0.7.3", "0.7.3", None)
    assert (node["config_path"], node["config_error"], node["hosts"]) == (PATH, None, ["db1", "db2"])
    assert (node["settings"]["data_dir"], node["service"]) == (DATA, LOOK["service"])
    assert node["server"] == ANSWER


def test_the_server_knows_better_than_the_package_which_version_runs() -> None:
    node = known({**ANSWER, "version": "0.7.2"})
    assert (node["installed"], node["version"]) == ("0.7.3", "0.7.2")


def test_packager_suffix_is_not_part_of_the_version() -> None:
    assert configured(package={**LOOK["package"], "upstream": "0.7.3-1"})["version"] == "0.7.3"
    assert configured(package={"manager": "none"})["version"] == ""


@pytest.mark.parametrize(
    ("config", "message"),
    [
        (slurped("[api\n"), "line 1"),
        (slurped('[api]\nport = "8086"\n'), "[api] port is not a whole number"),
        ({"content": base64.b64encode(b"\xef\xbb\xbf[api]").decode()}, "byte order mark"),
        ({"msg": "file not found: /srv/influxdb/config.toml"}, "cannot be read: file not found"),
        ({}, "no reason was given"),
    ],
)
def test_a_configuration_that_cannot_be_used_is_reported_and_nothing_else(config: dict[str, Any], message: str) -> None:
    node = influxdb_legacy.configured(LOOK, config, PATH, ["db1"])
    assert node["settings"] is None and message in node["config_error"]
    assert ids(preflight(node)) == [("config-unusable", "error")]


@pytest.mark.parametrize(
    ("note", "swap", "expected"),
    [
        (None, None, None),
        (NOTE, None, NOTE),
        (None, DIED, NOTE),
        (None, {**DIED, "finished": True, "outcome": "failed"}, NOTE),
        (None, {**DIED, "finished": True, "outcome": "swapped"}, None),
        (None, {**DIED, "finished": True, "outcome": "restored"}, None),
        (None, {**DIED, "id": "influxdb-0.12.2-1.8.10"}, None),
        (
            None,
            {**DIED, "id": "influxdb_legacy_later-0.8.3-0.8.8"},
            {"id": "influxdb_legacy_later-0.8.3-0.8.8", "source": "0.8.3", "target": "0.8.8"},
        ),
        (NOTE, {**DIED, "id": "influxdb_legacy_later-0.8.3-0.8.8"}, NOTE),
        # The swap ended, and what comes after it did not: the note stays until all is proved.
        (NOTE, {**DIED, "finished": True, "outcome": "swapped"}, NOTE),
    ],
)
def test_a_note_or_a_swap_that_did_not_end_is_taken_up(
    note: dict[str, Any] | None, swap: dict[str, Any] | None, expected: dict[str, str] | None
) -> None:
    assert configured(note=note, state=state(swap=swap))["resume"] == expected


@pytest.mark.parametrize("running", ["0.7.3", "0.8.3"])
def test_a_change_under_way_goes_on_from_the_former_version_whatever_runs(running: str) -> None:
    node = known({**ANSWER, "version": running}, note=NOTE, package={**LOOK["package"], "upstream": running})
    assert (node["installed"], node["version"], node["server"]["version"]) == (running, "0.7.3", running)


@pytest.mark.parametrize("answer", [{}, REFUSED, {"version": "0.8.3", "msg": "The folder cannot be read."}])
def test_partial_response_is_discarded(answer: dict[str, Any]) -> None:
    node = known(answer)
    assert (node["server"], node["version"]) == (None, "0.7.3")
    assert node["api"] == {
        "reason": answer.get("reason"),
        "message": answer.get("msg"),
        "message_parts": answer.get("msg_parts"),
    }


# Where it answers


@pytest.mark.parametrize(
    ("api", "bound", "given", "expected"),
    [
        ("port = 9086", "", "", ("127.0.0.1", 9086, False, "")),
        ("port = 9086", "0.0.0.0", "", ("127.0.0.1", 9086, False, "")),
        ("port = 9086", "[::]", "", ("127.0.0.1", 9086, False, "")),
        ("port = 9086", "10.0.0.1", "", ("10.0.0.1", 9086, False, "")),
        ("port = 9086", "[2001:db8::1]", "", ("2001:db8::1", 9086, False, "")),
        ("port = 9086", "10.0.0.1", "db1.lan", ("db1.lan", 9086, False, "")),
        ("port = 9086", "10.0.0.1", "[::1]", ("::1", 9086, False, "")),
        ("port = 9086\n" + HTTPS, "", "", ("127.0.0.1", 9086, False, "")),
        (HTTPS, "", "db1.lan", ("db1.lan", 8087, True, "/srv/influxdb/own.pem")),
        (HTTPS.replace("/srv", ".."), "", "db1.lan", ("db1.lan", 8087, True, "")),
        ("ssl-port = 8087", "", "", ("127.0.0.1", 8086, False, "")),
        ("", "", "", ("127.0.0.1", 8086, False, "")),
    ],
)
def test_the_server_is_asked_where_its_configuration_says(
    api: str, bound: str, given: str, expected: tuple[str, int, bool, str]
) -> None:
    config = slurped(f'bind-address = "{bound}"\n[api]\n{api}\n')
    place = influxdb_legacy.address(config, PATH, given)
    assert place == dict(zip(("host", "port", "ssl", "certificate"), expected, strict=True))


def test_a_configuration_that_cannot_be_read_has_no_address() -> None:
    with pytest.raises(FleetError, match="cannot be read: no such file"):
        influxdb_legacy.address({"msg": "no such file"}, PATH, "db1")


QUIET = {"host": "127.0.0.1", "port": 18086, "ssl": False}
SECURE = {"host": "db1.lan", "port": 8087, "ssl": True, "certificate": "/srv/influxdb/own.pem"}


@pytest.mark.parametrize(
    ("place", "ca_path", "url", "trust"),
    [
        (QUIET, "", "http://127.0.0.1:18086/ping", {}),
        (QUIET, "/etc/ca.pem", "http://127.0.0.1:18086/ping", {}),
        ({**QUIET, "host": "::1"}, "", "http://[::1]:18086/ping", {}),
        (SECURE, "", "https://db1.lan:8087/ping", {"certificate": "/srv/influxdb/own.pem"}),
        (SECURE, "/etc/ca.pem", "https://db1.lan:8087/ping", {"ca_path": "/etc/ca.pem"}),
        ({**SECURE, "certificate": ""}, "", "https://db1.lan:8087/ping", {}),
    ],
)
def test_the_swap_asks_the_same_address(place: dict[str, Any], ca_path: str, url: str, trust: dict[str, str]) -> None:
    found = influxdb_legacy.ready(place, "0.8.3", 600, ca_path)
    assert found == {"url": url, "version": "0.8.3", "timeout": 600, **trust}


def test_the_quiet_configuration_is_that_of_the_server_on_another_port() -> None:
    quiet = influxdb_legacy.quiet_config(slurped(CONFIG), PATH, 18086)
    assert quiet == influxdb_legacy.TEMPORARY + CONFIG.replace("port = 8086", "port = 18086")
    assert influxdb_legacy.quiet_config(slurped(quiet), PATH, 18086) == quiet
    assert influxdb_legacy.address(slurped(quiet), PATH, "")["temporary"]
    assert influxdb_legacy.address(slurped(quiet), PATH, "")["port"] == 18086


# What is kept, and what the planner reads

RAFT, WAL, OLD, NEW = f"{DATA}/raft", f"{DATA}/wal", f"{DATA}/db/shard_db", f"{DATA}/db/shard_db_v2"


@pytest.mark.parametrize(
    ("path_id", "kind", "expected"),
    [
        ("influxdb_legacy", "copy", [RAFT, WAL, NEW, OLD]),
        ("influxdb_legacy", "none-acknowledged", [RAFT, WAL, NEW]),
        ("influxdb_legacy_later", "copy", [RAFT, WAL, NEW]),
        ("influxdb_legacy_later", "none-acknowledged", [RAFT, WAL]),
    ],
)
def test_what_the_rollback_needs_is_copied(path_id: str, kind: str, expected: list[str]) -> None:
    assert influxdb_legacy.backup_paths(configured(), path_id, kind) == expected


def test_a_directory_without_a_name_is_not_copied() -> None:
    node = configured(CONFIG.replace(f'dir = "{WAL}"', ""))
    assert influxdb_legacy.backup_paths(node, "influxdb_legacy_later", "copy") == [RAFT, NEW]


def test_the_planner_gets_what_it_compares() -> None:
    package = {"name": "influxdb", "version": "0.8.3", "arch": "amd64", "sha256": "ab", "size": 7}
    found = influxdb_legacy.summary(
        known(), {**package, "installed_size": 3, "path": "/x.deb", "source": "file"}, "east", 2, "copy"
    )
    assert found == {
        "product": "influxdb",
        "version": "0.7.3",
        "arch": "amd64",
        "package_manager": "dpkg",
        "package": package,
        "cluster": "east",
        "rank": 2,
        "state_dir_free": 10**9,
        "disk_needed": 1520,
    }


@pytest.mark.parametrize(
    ("node", "kind", "needed"),
    [
        (known(), "copy", 1500),
        (known(), "none-acknowledged", 0),
        (later(), "copy", 700),
        (known(REFUSED), "copy", 0),
        (known(note=NOTE), "copy", 0),
    ],
)
def test_the_disk_that_the_copies_need(node: dict[str, Any], kind: str, needed: int) -> None:
    assert influxdb_legacy.summary(node, {}, "db1", 0, kind)["disk_needed"] == needed


def test_architecture_comes_from_the_host_without_a_package() -> None:
    found = influxdb_legacy.summary(configured(package={}), {}, "db1", 0, "copy")
    assert (found["arch"], found["package_manager"], found["package"], found["version"]) == ("amd64", "", None, "")


@pytest.mark.parametrize(
    ("installed", "backups", "last"),
    [
        ("0.7.3", [], None),
        ("0.7.3", ["influxdb_legacy-0.7.3-0.8.3"], None),
        ("0.8.3", ["influxdb_legacy-0.7.3-0.8.3"], ("influxdb_legacy-0.7.3-0.8.3", "0.7.3", "0.8.3")),
        ("0.8.3-1", ["influxdb_legacy-0.7.3-0.8.3"], ("influxdb_legacy-0.7.3-0.8.3", "0.7.3", "0.8.3")),
        (
            "0.8.8",
            ["influxdb_legacy-0.7.3-0.8.3", "influxdb_legacy_later-0.8.3-0.8.8"],
            ("influxdb_legacy_later-0.8.3-0.8.8", "0.8.3", "0.8.8"),
        ),
        (
            "0.8.3",
            [
                "influxdb_legacy-0.7.2-0.8.3",
                "influxdb_legacy-0.7.3-0.8.3",
                "influxdb_legacy-0.7.3-0.8.3~20261121T000000Z-1",
            ],
            ("influxdb_legacy-0.7.3-0.8.3", "0.7.3", "0.8.3"),
        ),
        ("0.8.3", ["influxdb_legacy-0.7.3-0.8.3~20261121T000000Z-1", "influxdb-0.7.3-0.8.3"], None),
    ],
)
def test_the_last_change_is_the_one_that_brought_the_version(
    installed: str, backups: list[str], last: tuple[str, str, str] | None
) -> None:
    node = configured(state=state(backups=backups), package={**LOOK["package"], "upstream": installed})
    expected = dict(zip(("id", "source", "target"), last, strict=True)) if last else None
    assert influxdb_legacy.rollback_state(node) == {"unfinished": None, "last": expected, "locked": False}


def test_a_change_under_way_is_what_recover_undoes() -> None:
    note = {**NOTE, "more": "that the engine does not read"}
    node = configured(
        note=note,
        state=state(lock={"run": "r"}, backups=[NOTE["id"]]),
        package={**LOOK["package"], "upstream": "0.8.3"},
    )
    found = influxdb_legacy.rollback_state(node)
    assert (found["unfinished"], found["last"], found["locked"]) == (NOTE, NOTE, True)


PLANNED = {"backup_id": NOTE["id"], "to": "0.8.3"}
SWAPPED: dict[str, Any] = {"id": NOTE["id"], "finished": True, "outcome": "swapped"}


@pytest.mark.parametrize(
    ("swap", "installed", "due"),
    [
        (SWAPPED, "0.8.3", False),
        (SWAPPED, "0.8.3-1", False),
        (SWAPPED, "0.7.3", True),
        (None, "0.8.3", True),
        (DIED, "0.8.3", True),
        ({**SWAPPED, "outcome": "restored"}, "0.8.3", True),
        ({**SWAPPED, "outcome": "failed"}, "0.8.3", True),
        ({**SWAPPED, "finished": False}, "0.8.3", True),
        ({**SWAPPED, "id": "influxdb_legacy-0.7.2-0.8.3"}, "0.8.3", True),
    ],
)
def test_the_version_is_changed_unless_this_very_swap_did(
    swap: dict[str, Any] | None, installed: str, due: bool
) -> None:
    node = configured(state=state(swap=swap), package={**LOOK["package"], "upstream": installed})
    assert influxdb_legacy.swap_due(node, PLANNED) is due


# What the nodes of a cluster do together


def test_a_cluster_is_all_hosts_with_its_name_in_the_order_of_the_inventory() -> None:
    hostvars = {
        "db3": {"fleet_cluster": "a"},
        "db1": {"fleet_cluster": "a"},
        "db2": {"fleet_cluster": "b"},
        "db4": {},
        "db5": {"fleet_cluster": ""},
        "db6": {"fleet_cluster": ""},
    }
    found = {host: influxdb_legacy.cluster_of(host, hostvars, list(hostvars)) for host in hostvars}
    assert found == {
        "db3": ["db3", "db1"],
        "db1": ["db3", "db1"],
        **{host: [host] for host in ("db2", "db4", "db5", "db6")},
    }


def test_a_host_outside_of_the_group_is_a_cluster_of_its_own() -> None:
    assert influxdb_legacy.cluster_of("db9", {"db1": {"fleet_cluster": "a"}}, ["db1"]) == ["db9"]


@pytest.mark.parametrize(
    ("nodes", "message"),
    [
        (["db1", "db2"], "The change began on the whole cluster, and db2 is not in this run"),
        (["db3", "db1", "db2"], "The change began on the whole cluster, and db3, db2 are not in this run"),
        (["db1"], None),
    ],
)
def test_a_change_is_ended_by_the_nodes_that_began_it(nodes: list[str], message: str | None) -> None:
    found = legacy_rollback.resume_findings(configured(hosts=("db1",)), {"nodes": nodes})
    assert [(one["id"], one["severity"], one["message"]) for one in found] == (
        [("cluster-members", "error", message)] if message else []
    )


# Findings before an upgrade


@pytest.mark.parametrize("node", [known(), known(stored(old_shards=[]))])
def test_a_sound_node_has_no_findings(node: dict[str, Any]) -> None:
    assert preflight(node) == []


def test_numbers_may_be_text() -> None:
    assert preflight(known(), forks="5", now="1416441600") == []


def test_a_node_of_0_8_with_a_verified_migration_has_none_either() -> None:
    record = "/var/lib/dbfleet/backup/influxdb_legacy-0.7.3-0.8.3/proved.json"
    assert preflight(later(), "0.8.8", records=[record]) == []
    assert preflight(later({**MIGRATED, "old_shards": []}), "0.8.8") == []


@pytest.mark.parametrize(
    ("service", "note", "expected"),
    [
        ({"exists": False, "active": False}, None, [("service-unknown", "error")]),
        ({"exists": True, "active": False}, None, [("service-not-running", "error")]),
        ({"exists": False, "active": False}, NOTE, [("service-unknown", "error")]),
        ({"exists": True, "active": False}, NOTE, []),
    ],
)
def test_the_service_has_to_run_unless_its_change_began(
    service: dict[str, Any], note: dict[str, Any] | None, expected: list[tuple[str, str]]
) -> None:
    found = preflight(known(service={"name": "influxdb", **service}, note=note))
    assert ids(found) == expected and all("influxdb" in one["message"] for one in found)


def test_stopped_server_is_reported_as_well_as_unreachable() -> None:
    node = known({"reason": "unreachable", "msg": "no"}, service={**LOOK["service"], "active": False})
    assert ids(preflight(node)) == [("service-not-running", "error"), ("api-unreachable", "error")]


@pytest.mark.parametrize(
    ("reason", "expected", "advice"),
    [
        ("credentials", "api-credentials", "influxdb_legacy_admin_password"),
        ("tls", "api-tls", "influxdb_legacy_ca_path"),
        ("unreachable", "api-unreachable", "influxdb_legacy_host"),
        ("release", "api-unreachable", "influxdb_legacy_host"),
        (None, "api-unreachable", "influxdb_legacy_host"),
    ],
)
def test_a_server_that_could_not_be_asked_is_an_error_with_the_right_advice(
    reason: str | None, expected: str, advice: str
) -> None:
    [found] = preflight(known({"reason": reason, **FleetError("It said no", "an answer", "x").fields()}))
    assert (found["id"], found["severity"], found["message"]) == (expected, "error", "It said no")
    assert advice in found["remedy"]


def test_no_answer_without_a_reason_is_an_error_too() -> None:
    assert [one["message"] for one in preflight(known({}))] == ["the server was not queried"]


def test_a_server_at_the_target_has_to_answer_and_is_asked_nothing_more() -> None:
    at_target = later({**MIGRATED, "raft": False, "old_shards": [old_shard(1)]})
    assert preflight(at_target, rollback_package={}, forks=0, df={}) == []
    assert ids(preflight(influxdb_legacy.add_server_info(at_target, REFUSED))) == [("api-credentials", "error")]


@pytest.mark.parametrize(("target", "expected"), [("0.8.3", []), ("0.8.2", [("swap-unfinished", "error")])])
@pytest.mark.parametrize("answer", [ANSWER, REFUSED])
def test_a_change_under_way_is_finished_or_undone_first(
    answer: dict[str, Any], target: str, expected: list[tuple[str, str]]
) -> None:
    found = preflight(known(answer, note=NOTE), target, rollback_package={}, df={})
    assert ids(found) == expected
    assert all("fleet_target_version=0.8.3" in one["remedy"] for one in found)


@pytest.mark.parametrize(
    ("servers", "hosts", "told"),
    [
        (3, ("db1", "db2"), "The cluster has 3 servers, but this run includes 2 (db1, db2)"),
        (3, ("db1",), "The cluster has 3 servers, but this run includes 1 (db1)"),
        (1, ("db1", "db2"), "The cluster has 1 server, but this run includes 2 (db1, db2)"),
    ],
)
@pytest.mark.parametrize("version", ["0.7.3", "0.8.2"])
def test_a_cluster_changes_as_a_whole_or_not_at_all(
    servers: int, hosts: tuple[str, ...], told: str, version: str
) -> None:
    answer = {**member_of(servers), "version": version, "storage": {**STORAGE, "old_shards": []}}
    for host in hosts:
        [found] = preflight(known(answer, hosts=hosts), "0.8.3" if version == "0.7.3" else "0.8.8", name=host)
        assert ids([found]) == [("cluster-members", "error")] and told in found["message"]
        assert "fleet_cluster" in found["remedy"]


@pytest.mark.parametrize(("forks", "expected"), [(3, []), (2, [("forks-few", "error")]), ("10", [])])
def test_all_nodes_of_a_cluster_have_to_be_started_at_once(forks: Any, expected: list[tuple[str, str]]) -> None:
    found = preflight(known(member_of(3), hosts=("db1", "db2", "db3")), forks=forks)
    assert ids(found) == expected
    assert all("--forks 3" in one["remedy"] for one in found)


def test_unavailable_rollback_must_be_accepted() -> None:
    refusal = {"msg": "No source has it. Expected: one."}
    assert ids(preflight(known(), rollback_package=refusal)) == [("rollback-none", "blocker")]
    assert ids(preflight(later({**MIGRATED, "old_shards": []}), "0.8.8", rollback_package=refusal)) == [
        ("rollback-none", "blocker")
    ]


def test_configuration_blockers_are_reported_only_before_the_migration() -> None:
    quiet_log = CONFIG.replace('"info"', '"error"')
    assert ids(preflight(known(config=quiet_log))) == [("log-level", "error")]
    assert preflight(later({**MIGRATED, "old_shards": []}, config=quiet_log), "0.8.8") == []


@pytest.mark.parametrize("setting", ["/raft", "/db"])
def test_directories_where_nobody_looks_are_an_error_on_both_paths(setting: str) -> None:
    config = CONFIG.replace(DATA + setting, "/mnt/else" + setting)
    empty = {**STORAGE, "old_shards": []}
    assert ids(preflight(known({**ANSWER, "storage": empty}, config=config))) == [("layout", "error")]
    assert ids(preflight(later(empty, config=config), "0.8.8")) == [("layout", "error")]


def test_without_raft_nothing_would_be_migrated() -> None:
    [found] = preflight(known(stored(raft=False)))
    assert ids([found]) == [("raft-missing", "error")] and f"{RAFT} is empty" in found["message"]


def test_shards_of_an_earlier_try_would_come_back() -> None:
    [found] = preflight(known(stored(new_shards=[new_shard(1), new_shard(2)])))
    assert ids([found]) == [("new-shards-left", "error")] and "2 shards of 0.8" in found["message"]
    assert NEW in found["remedy"]


def line(free: str, device: str = "/dev/sda1", folder: str = "/srv", capacity: str = "2%") -> str:
    return f"Filesystem 1024-blocks Used Available Capacity Mounted on\n{device} 104857600 2097152 {free} {capacity} {folder}"


LARGE = stored(old_shards=[old_shard(1, 10 * 1024**2)])
LONG = "/dev/mapper/vg--of--the--machine--with--a--long--name-lv--of--the--data"


@pytest.mark.parametrize(
    "output",
    [
        line("12288"),
        line("12288", LONG),
        line("12288", "//nas/my share"),
        line("12288", folder="/srv/my data", capacity="-"),
    ],
)
def test_migration_needs_the_old_shard_size_plus_a_fifth(output: str) -> None:
    assert preflight(known(LARGE), df=df(output)) == []
    [found] = preflight(known(LARGE), df=df(output.replace("12288", "12287")))
    assert ids([found]) == [("disk-data", "error")]
    assert "about 12,582,912 bytes, and 12,581,888 are free in /srv/influxdb/data/db" in found["message"]


@pytest.mark.parametrize(("state_disk", "fits"), [(line("13311", folder="/var"), False), (line("9", "/dev/sdb"), True)])
def test_a_backup_on_the_same_disk_takes_its_part(state_disk: str, fits: bool) -> None:
    found = preflight(known(LARGE), df=df(line("13311")), state_df=df(state_disk), state_bytes=1024**2)
    assert ids(found) == ([] if fits else [("disk-data", "error")])


def test_what_cannot_be_renamed_is_reported_before_anything_is_stopped() -> None:
    output = df(line("12288"))
    output["stdout_lines"].append("/dev/sdb1 100 1 99 1% /srv/influxdb/data/raft")
    [found] = preflight(known(), df=output)
    assert ids([found]) == [("mount-point", "error")]
    assert found["message"].startswith("/srv/influxdb/data/raft: 1 file system")


def test_marked_shards_would_be_skipped() -> None:
    shard = {"id": "00001", "path": "/srv/influxdb/data/db/shard_db/00001", "bytes": 1, "marked": True}
    [found] = preflight(known(stored(old_shards=[shard])))
    assert ids([found]) == [("markers-left", "error")]


@pytest.mark.parametrize(
    "output",
    [
        {},
        {"skipped": True},
        {"rc": 1, "stdout_lines": []},
        {"rc": 1, "stdout_lines": ["Filesystem 1024-blocks Used Available Capacity Mounted on"]},
        df(line("-")),
        df(line("-12")),
    ],
)
def test_unknown_free_space_is_an_error(output: dict[str, Any]) -> None:
    [found] = preflight(known(), df=output)
    assert ids([found]) == [("disk-data", "error")] and "is unknown" in found["message"]
    assert "df -Pk /srv/influxdb/data/db" in found["remedy"]


@pytest.mark.parametrize(("pause", "expected"), [("0s", []), ("1m30s", []), ("soon", [("pause", "error")])])
def test_the_pause_is_judged_beforehand(pause: str, expected: list[tuple[str, str]]) -> None:
    found = preflight(known(), pause=pause)
    assert ids(found) == expected
    assert all(one["message"] == "influxdb_legacy_pause is 'soon'" for one in found)


def test_the_first_node_tells_of_the_shard_spaces_of_its_cluster() -> None:
    node = known(member_of(2), hosts=("db2", "db1"))
    given = {"metric": [{"name": "all", "regex": "/.*/"}]}
    assert ids(preflight(node, name="db2", given=given)) == [("shard-space-database", "error")]
    assert preflight(node, name="db1", given=given) == []


@pytest.mark.parametrize(
    ("servers", "oldest", "retention", "expected"),
    [
        (1, 1400716800, "inf", []),
        (1, 1400716800, "100d", [("shard-space-expires", "blocker")]),
        (1, 1416355200, "100d", []),
        (2, 1400716800, "inf", []),
    ],
)
def test_the_shard_spaces_are_judged_by_the_oldest_shard_and_the_size_of_the_cluster(
    servers: int, oldest: int, retention: str, expected: list[tuple[str, str]]
) -> None:
    shards = [{**SHARDS[0], "start": 1416355200}, {**SHARDS[0], "start": oldest}]
    node = known(
        {**member_of(servers), "shards": shards},
        config=CONFIG.replace("factor = 1", "factor = 2"),
        hosts=("db1", "db2")[:servers],
    )
    given = {name: [{"name": "all", "regex": "/.*/", "retentionPolicy": retention}] for name in METADATA["databases"]}
    assert sorted(set(ids(preflight(node, given=given)))) == expected


def test_a_server_without_shards_is_judged_too() -> None:
    given = {"metrics": [{"name": "all", "regex": "/.*/", "retentionPolicy": "1d"}]}
    assert preflight(known({**ANSWER, "shards": []}), given=given) == []


def test_everything_is_reported_at_once() -> None:
    answer = {**stored(raft=False, new_shards=[new_shard(1)]), "metadata": {**METADATA, "servers": 3}}
    found = preflight(known(answer), rollback_package={}, df={}, pause="x", given={"x": []})
    assert [one["id"] for one in found] == [
        "cluster-members",
        "rollback-none",
        "disk-data",
        "raft-missing",
        "new-shards-left",
        "pause",
        "shard-space-database",
    ]


# What of 0.7 is left

HALF = {**MIGRATED, "old_shards": [old_shard(number, marked=number == 1) for number in range(1, 7)]}
LEFT = "The server has 5 unmigrated shards of 0.7 (00002, 00003, 00004 and 2 more)"


def test_no_version_from_0_8_4_on_can_migrate_what_is_left() -> None:
    record = "/var/lib/dbfleet/backup/influxdb_legacy-0.7.3-0.8.3/proved.json"
    [found] = preflight(later(HALF), "0.8.8", records=[record])
    assert ids([found]) == [("not-migrated", "error")] and found["message"].startswith(LEFT)


@pytest.mark.parametrize(
    ("records", "expected"),
    [
        (["/state/backup/influxdb_legacy-0.7.3-0.8.3/proved.json"], []),
        ([], [("migration-unproved", "blocker")]),
        (
            ["/state/backup/influxdb_legacy-0.7.3-0.8.3~20261126T131500Z-4711-1/proved.json"],
            [("migration-unproved", "blocker")],
        ),
        (["/state/backup/influxdb_legacy_later-0.8.2-0.8.3/proved.json"], [("migration-unproved", "blocker")]),
        (
            ["/srv/influxdb_legacy-state/backup/influxdb_legacy_later-0.8.2-0.8.3/proved.json"],
            [("migration-unproved", "blocker")],
        ),
    ],
)
def test_a_marker_is_no_proof(records: list[str], expected: list[tuple[str, str]]) -> None:
    assert ids(preflight(later(), "0.8.8", records=records)) == expected


def test_after_the_migration_nothing_is_left() -> None:
    assert legacy_verification.not_all_migrated(later()) == ""
    assert legacy_verification.not_all_migrated(later({**MIGRATED, "old_shards": []})) == ""
    assert legacy_verification.not_all_migrated(later(HALF)).startswith(LEFT + ". What to do: migrate them")


# The way back

LATER = {"id": "influxdb_legacy_later-0.8.3-0.8.8", "source": "0.8.3", "target": "0.8.8"}
COPIES = {"keep": [{"path": RAFT, "existed": True}, {"path": OLD, "existed": True}]}


def fingerprint(**changes: Any) -> dict[str, str]:
    metadata = {**METADATA, "continuous_queries": {}, **changes}
    return {"content": zlib.compress(json.dumps({"schema": 1, "metadata": metadata}).encode()).hex()}


FINGERPRINT = fingerprint()
BACKED_UP = {"before": FINGERPRINT, "config": slurped(CONFIG)}


def counted(rows: Any) -> dict[str, Any]:
    return {"fingerprint": {"totals": {"rows": rows}}}


def lost(change: dict[str, Any] | None = None, **changes: Any) -> list[dict[str, str]]:
    seen = {"first": True, "copied": COPIES, "closed": False, "old_shards": 2, "since": counted(0), **changes}
    findings = legacy_rollback.rollback_findings(later(), change or NOTE, {**BACKED_UP, **seen})
    return [item for item in findings if item["id"] != "users-restored"]


def test_lossless_rollback_needs_no_consent() -> None:
    assert lost() == [] and lost(LATER) == []


@pytest.mark.parametrize(
    ("since", "told"),
    [
        (counted(1234567), "loses 1,234,567 points"),
        ({**counted(0), "not_compared": ["2 of 3 buckets"]}, "2 of 3 buckets"),
        (REFUSED, "could not be counted"),
        ({"skipped": True}, "could not be counted"),
    ],
)
def test_points_that_the_rollback_loses_have_to_be_accepted(since: dict[str, Any], told: str) -> None:
    [found] = lost(since=since)
    assert ids([found]) == [("writes-since", "blocker")] and told in found["message"]


@pytest.mark.parametrize("changes", [{"first": False}, {"copied": {}}, {"closed": True}])
def test_points_are_reported_once_and_only_where_clients_were_let_in(changes: dict[str, Any]) -> None:
    assert lost(since=counted(5), **changes) == []


def test_a_rollback_that_was_interrupted_after_the_start_loses_nothing_more() -> None:
    seen = {"first": True, "copied": COPIES, "closed": False, "old_shards": 2, "since": counted(5)}
    assert legacy_rollback.rollback_findings(known(note=NOTE), NOTE, seen) == []


def test_a_rollback_names_the_users_that_return_and_those_that_are_lost() -> None:
    before = fingerprint(cluster_admins=["root", "former"], users={})
    seen = {**BACKED_UP, "first": True, "copied": COPIES, "closed": False, "old_shards": 2, "since": counted(0)}
    _warning, created, removed = legacy_rollback.rollback_findings(later(), NOTE, {**seen, "before": before})
    assert ids([created, removed]) == [("metadata-since", "blocker"), ("access-users", "blocker")]
    assert '"paul"' in created["message"] and '"former"' in removed["message"]


def test_a_database_or_query_that_was_created_since_the_upgrade_needs_a_decision() -> None:
    assert ids(lost(before=fingerprint(databases=[]))) == [("metadata-since", "blocker")]
    queries = {"continuous_queries": {"metrics": ["select * from cpu into copy"]}}
    since = {"fingerprint": {"totals": {"rows": 0}, "metadata": queries}}
    assert ids(lost(since=since)) == [("metadata-since", "blocker")]
    assert lost(since=since, before=fingerprint(**queries)) == []


def test_a_rollback_needs_disk_space_for_the_saved_shards() -> None:
    assert lost(df=df(line("1024")), copy_bytes=1024**2) == []
    assert ids(lost(df=df(line("1023")), copy_bytes=1024**2)) == [("disk-data", "error")]


def test_a_rollback_needs_the_data_where_it_was() -> None:
    assert lost(config=slurped(CONFIG + "# a comment")) == []
    assert ids(lost(config=slurped(CONFIG.replace(f"{DATA}/wal", "/old/wal")))) == [("data-moved", "error")]


@pytest.mark.parametrize(("staged", "expected"), [("a", []), ("b", [("config-temporary", "error")]), (None, [])])
def test_an_edit_of_the_temporary_configuration_is_not_overwritten(staged: str | None, expected: list[Any]) -> None:
    files = [{"stat": {"exists": bool(checksum), "checksum": checksum, "path": "/x"}} for checksum in ("a", staged)]
    assert ids(legacy_rollback.resume_findings(later(), {}, files)) == expected


@pytest.mark.parametrize(
    ("plugin", "settings", "change", "expected"),
    [
        ("udp", "enabled = true", NOTE, []),
        ("udp", "enabled = false", NOTE, ["UDP port 4444: closed -> 0.0.0.0"]),
        ("udp", "enabled = false", LATER, []),
        ("collectd", "enabled = true", LATER, ["UDP port 4444: 0.0.0.0 -> closed"]),
        ("graphite", "enabled = true", LATER, []),
        ("graphite", 'enabled = true\naddress = "127.0.0.1"', LATER, ["TCP port 4444: 127.0.0.1 -> 0.0.0.0"]),
    ],
)
def test_inputs_that_the_old_version_opens_differently(
    plugin: str, settings: str, change: dict[str, str], expected: list[str]
) -> None:
    node = later(config=f'{CONFIG}[input_plugins.{plugin}]\nport = 4444\ndatabase = "metrics"\n{settings}\n')
    seen = {**BACKED_UP, "first": False, "copied": COPIES, "closed": False, "old_shards": 2}
    found = legacy_rollback.rollback_findings(node, change, seen)
    assert [one["message"].partition(": ")[2] for one in found] == expected


def test_a_disabled_udp_input_that_0_7_serves_is_named_before_the_upgrade() -> None:
    node = known(config=f'{CONFIG}[[input_plugins.udp_servers]]\nport = 4444\ndatabase = "metrics"\n')
    requested = {"name": "db1", "given": {}, "pause": "0s", "forks": 5, "df": df(DF), "now": 0, "rollback_package": {}}
    assert ("service-changed", "blocker") in ids(legacy_preflight.preflight(node, "0.8.3", requested))


def copied_shards(*paths: str, existed: bool = True) -> dict[str, Any]:
    return {"keep": [{"path": path, "existed": existed} for path in paths]}


@pytest.mark.parametrize(
    ("change", "copied", "old_shards", "gone"),
    [
        (NOTE, copied_shards(RAFT, NEW), 0, True),
        (NOTE, copied_shards(RAFT, OLD, existed=False), 0, True),
        (NOTE, {"files": []}, 0, True),
        (NOTE, {"files": []}, "0", True),
        (NOTE, copied_shards(RAFT, OLD), 0, False),
        (NOTE, copied_shards(RAFT, NEW), 2, False),
        (LATER, copied_shards(RAFT, NEW), 0, False),
    ],
)
def test_without_the_old_shards_and_a_copy_of_them_nothing_leads_back(
    change: dict[str, Any], copied: dict[str, Any], old_shards: Any, gone: bool
) -> None:
    found = lost(change, copied=copied, old_shards=old_shards, first=False)
    assert ids(found) == ([("old-shards-gone", "error")] if gone else [])


# What the report says


def compared(level: str = "points", count: int = 0, new: tuple[str, ...] = (), **totals: Any) -> dict[str, Any]:
    before = {"level": level, "totals": {"rows": 26540, "series": 4, "databases": 2, **totals}}
    result = {
        "fingerprint": {"totals": {"databases": 2}},
        "difference_count": count,
        "differences": ["x"] * count,
        "additions": list(new),
    }
    return legacy_verification.comparison(before, result)


def test_a_stored_baseline_with_masked_totals_still_compares() -> None:
    metadata = {"databases": ["a"], "cluster_admins": [], "users": {}, "continuous_queries": {}}
    content = json.dumps({"schema": 1, "level": "metadata", "metadata": metadata, "buckets": []})
    before = {"totals": {"databases": "********"}, "content": zlib.compress(content.encode()).hex()}
    result = {"fingerprint": before, "difference_count": 0, "differences": [], "additions": []}
    assert legacy_verification.comparison(before, result)["before"]["databases"] == 1


@pytest.mark.parametrize(
    ("covered", "accept", "valid"), [(5, [], True), (4, [], False), (4, ["verification-partial"], True)]
)
def test_a_partial_record_needs_acceptance(covered: int, accept: list[str], valid: bool) -> None:
    totals = {"covered": covered, "buckets": 5}
    record = json.dumps({"level": "points", "before": totals, "after": totals, "differences": []})
    files = [{"source": "proved.json", "content": base64.b64encode(record.encode()).decode()}]
    assert legacy_verification.valid_records(files, accept) == ["proved.json"] * valid


def test_the_report_has_both_totals_and_what_differs() -> None:
    found = compared("metadata", 2, rows=0)
    assert found["before"] == {"rows": 0, "series": 4, "databases": 2}
    assert (found["level"], found["after"], found["differences"]) == ("metadata", {"databases": 2}, ["x", "x"])


NO_OBSTACLE: dict[str, Any] = {"contents": {}, "unmigratable": [], "future": []}


@pytest.mark.parametrize(
    ("migration", "expected", "words"),
    [
        (
            {"future": [{"database": "a", "series": "plan", "points": 5}]},
            ("future-points", "blocker"),
            "5 points in plan (database a)",
        ),
        ({"unmigratable": [{"database": "a", "series": "x~y"}]}, ("series-names", "error"), "x~y (database a)"),
        (None, ("migration-unchecked", "blocker"), "is damaged"),
    ],
)
def test_what_is_certain_to_fail_the_migration_is_refused(
    migration: Any, expected: tuple[str, str], words: str
) -> None:
    found = preflight(
        known(),
        data={"migration": NO_OBSTACLE | migration} if migration else {"msg": "It is damaged"},
        limits="Max open files  1024  4096  files",
    )
    assert ids(found) == [expected] and words in found[0]["message"]


@pytest.mark.parametrize(
    ("databases", "limit", "most", "is_refused"),
    [(20, 1024, 0, True), (20, 4096, 0, False), (20, 1024, 100, False), (12, 1024, 0, False)],
)
def test_the_new_shards_must_fit_the_limit_of_open_files(
    databases: int, limit: int, most: int, is_refused: bool
) -> None:
    names, week = [f"db{number}" for number in range(databases)], 7 * 86400
    shards = [
        {**SHARDS[0], "id": number, "start": (2300 + number) * week, "end": (2301 + number) * week}
        for number in range(53)
    ]
    contents = {f"{shard['id']:05}": [[name, "short_term"] for name in names] for shard in shards}
    node = known({**ANSWER, "shards": shards, "metadata": {**ANSWER["metadata"], "databases": names}})
    node["settings"]["max_open_shards"] = most
    found = preflight(
        node, data={"migration": NO_OBSTACLE | {"contents": contents}}, limits=f"Max open files  {limit}  4096  files"
    )
    assert ids(found) == [("open-files", "blocker")] * is_refused
