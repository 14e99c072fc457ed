# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Servers of 1.x whose data or service influxd upgrade would damage, or on which it would fail."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import replace
from typing import Any

from conftest import Fleet
from influxdb2_fleet import ACCEPTED, NODE, V1, needs_real_servers, start, verified
from runs import FindingId, Run, phrase

from dbfleet_lab.cache import Cache
from dbfleet_lab.clients import influxdb2_api as api
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.containers import keys
from dbfleet_lab.packaging.influxdb2_packages import NEW
from dbfleet_lab.provisioning.influxdb import CONFIG, STORAGE, TLS_FOLDER

pytestmark = needs_real_servers

HOUR = 3600 * 10**9
DAY = 24 * HOUR
FIRST, DAYS = 19_000 * DAY, 15
POLICIES = {
    ("lengthened", "p"): ("1d", "7d"),
    ("shortened", "p"): ("7d", "1d"),
    ("names", "_raw"): ("7d", "7d"),
    ("names", "index"): ("7d", "7d"),
    ("_private", "p"): ("7d", "7d"),
    ('say "hi"', 'a "b"'): ("7d", "7d"),
    ("linked", "p"): ("7d", "7d"),
    ("no wal", "p"): ("7d", "7d"),
}
"""The shard duration of each policy while it is filled, and afterwards."""
USERS = {"second admin": "lab-second-pw", "no grants": "lab-no-grants-pw", "stale": "lab-stale-pw", "short": "7-chars"}
CUSTOMIZED = f"""
reporting-disabled = true
[meta]
dir = "{STORAGE}/meta"
[data]
dir = "{STORAGE}/data"
wal-dir = "{STORAGE}/wal"
cache-max-memory-size = "512m"
[coordinator]
query-timeout = "60s"
[retention]
enabled = false
check-interval = "1s"
[http]
https-certificate = "/etc/ssl/missing.pem"
https-private-key = "/etc/ssl/missing.key"
max-body-size = 1000000
[[udp]]
enabled = true
bind-address = "127.0.0.1:8089"
"""
"""With the short interval, a server that enforces retention would soon delete the expired point."""


def quote(name: str) -> str:
    return '"' + name.replace('"', '\\"') + '"'


def write(influx: Influx, days: range) -> None:
    """Write four points per day into every policy. The tag shows if values reach another policy."""
    stamps = range(FIRST + days.start * DAY, FIRST + days.stop * DAY, 6 * HOUR)
    for number, names in enumerate(POLICIES):
        influx.write(*names, [f"m,policy={number} value={stamp // HOUR}i {stamp}" for stamp in stamps])


def require_days(influx: Influx, days: list[int]) -> None:
    """Query each policy as a whole and day by day, because wrong bounds of a shard group hide values only from the latter."""
    for number, (database, policy) in enumerate(POLICIES):
        for some in [days, *([day] for day in days)]:
            bounds = f"time >= {FIRST + some[0] * DAY} AND time < {FIRST + (some[-1] + 1) * DAY}"
            found = influx.query(f"SELECT * FROM {quote(policy)}.m WHERE {bounds}", db=database, epoch="ns")
            stamps = [FIRST + day * DAY + hour * HOUR for day in some for hour in (0, 6, 12, 18)]
            rows = [row for series in found for row in series["values"]]
            assert rows == [[stamp, str(number), stamp // HOUR] for stamp in stamps], (database, policy, some)


def logins(influx: Influx) -> dict[str, int]:
    query = {"q": "SELECT * FROM p.m", "db": "lengthened"}
    clients = {login[0]: replace(influx, credentials=login, token="") for login in USERS.items()}
    return {name: client.request("GET", "/query", query).status for name, client in clients.items()}


def fill(influx: Influx) -> None:
    for (database, policy), (duration, _later) in POLICIES.items():
        influx.query(f"CREATE DATABASE {quote(database)}")
        name = f"RETENTION POLICY {quote(policy)} ON {quote(database)}"
        influx.query(f"CREATE {name} DURATION INF REPLICATION 1 SHARD DURATION {duration}")
    write(influx, range(DAYS))
    for (database, policy), (_duration, later) in POLICIES.items():
        influx.query(f"ALTER RETENTION POLICY {quote(policy)} ON {quote(database)} SHARD DURATION {later}")
    for name, password in USERS.items():
        influx.query(f"CREATE USER {quote(name)} WITH PASSWORD '{password}'")
    influx.query("CREATE DATABASE dropped")
    influx.query('GRANT ALL PRIVILEGES TO "second admin"')
    for database, user in (("dropped", "stale"), ("lengthened", "stale"), ("lengthened", "short")):
        influx.query(f"GRANT READ ON {database} TO {user}")
    influx.query("DROP DATABASE dropped")


def test_odd_data_users_and_directories_arrive_whole_and_return(fleet: Callable[..., Fleet]) -> None:
    one = start(fleet, V1, "--https")
    one.variables["influxdb_ca_path"] = str(keys.ca_certificate(Cache.of_user()))
    fill(one.client())
    one.sh(NODE, "influxd backup -database 'no wal' /root/flushed && rm -r /root/flushed")
    one.restart(
        f"""install -d -o influxdb -g influxdb /srv/influx /srv/cold
        cd {STORAGE}; mv meta data wal /srv/influx; cd /srv/influx
        printf 'INFLUXDB_%s_DIR=/srv/influx/%s\\n' META meta DATA data DATA_WAL wal >> /etc/default/influxdb
        shard=$(ls -d data/linked/p/* | head -1); mv $shard /srv/cold/shard; ln -s /srv/cold/shard $shard
        cat {TLS_FOLDER}/server.key >> {TLS_FOLDER}/server.pem; sed -i '/^ *https-private-key/d' {CONFIG}"""
    )
    one.sh(NODE, "rm -r '/srv/influx/wal/no wal'")
    days = list(range(DAYS))
    require_days(one.client(), days)

    refused = one.run(fleet_accept=[])
    assert refused.code != 0
    assert "short" in refused.message("passwords-short").rpartition(":")[2]
    limited, left_out = refused.findings("users-limited")
    assert "second admin" in limited["message"] and "no grants" in left_out["message"]
    with one.load():
        verified(one.run())
    one.require(NEW)
    require_days(one.client(), days)
    assert logins(one.client()) == {"second admin": 200, "no grants": 401, "stale": 200, "short": 401}

    for later in (range(DAYS, DAYS + 1), range(100, 102)):
        write(one.client(), later)
        days += later
    require_days(one.client(), days)
    with one.load():
        verified(one.roll_back())
    one.require(V1)
    require_days(one.client(), days)
    assert logins(one.client()) == {"second admin": 200, "no grants": 403, "stale": 200, "short": 200}


def test_what_2_cannot_do_is_a_blocker_and_the_rest_is_carried(fleet: Callable[..., Fleet]) -> None:
    one = start(fleet, V1, auth=False)
    influx = one.client()
    influx.query("CREATE SUBSCRIPTION nobody ON telemetry.autogen DESTINATIONS ALL 'udp://127.0.0.1:9999'")
    influx.query(
        "CREATE CONTINUOUS QUERY commonest ON telemetry BEGIN SELECT mode(v) INTO o FROM m GROUP BY time(1h) END"
    )
    influx.query("CREATE DATABASE expired WITH DURATION INF SHARD DURATION 1h NAME p")
    influx.write("expired", "p", [f"m value=1i {time.time_ns() - 10 * DAY}"])
    one.restart(f"cat > {CONFIG} <<EOF{CUSTOMIZED}EOF")
    one.client().query("ALTER RETENTION POLICY p ON expired DURATION 2d SHARD DURATION 1h")

    blockers = {
        FindingId("anonymous-clients"): phrase("no valid login"),
        FindingId("continuous-queries"): "commonest",
        FindingId("passwords-unchecked"): "admin",
        FindingId("subscriptions"): "nobody",
        FindingId("inputs-unsupported"): "127.0.0.1:8089",
        FindingId("settings-dropped"): "[coordinator] query-timeout, [http] max-body-size",
    }
    before = one.sh(NODE, one.processes)
    refused = one.run(fleet_accept=[])
    assert refused.code != 0
    assert [id_ for id_, words in blockers.items() if words not in refused.message(id_)] == [], refused.text
    assert one.sh(NODE, one.processes) == before

    with one.load():
        # The counter of the UDP input is younger than the data.
        verified(one.run(fleet_accept=[*ACCEPTED, *blockers, "clients-unchecked"]))
    one.require(NEW)
    config: dict[str, Any] = api.call(one.client(), "GET", "config")["config"]
    assert (config["reporting-disabled"], config["storage-cache-max-memory-size"]) == (True, 512 << 20)
    assert len(one.client().query("SELECT * FROM p.m", db="expired")) == 1

    refused = one.roll_back()
    assert refused.code != 0
    assert refused.findings("access-anonymous")
    verified(one.roll_back(fleet_accept=["access-anonymous"]))
    one.require(V1)
    assert one.client().query("SHOW SUBSCRIPTIONS")[0]["values"][0][1] == "nobody"


def test_one_check_shows_every_decision_in_both_directions(fleet: Callable[..., Fleet]) -> None:
    one = start(fleet, V1)
    one.restart("echo INFLUXDB_HTTP_PING_AUTH_ENABLED=true >> /etc/default/influxdb")

    def decisions(run: Run) -> list[str]:
        assert run.findings("estimate"), run.text
        return run.offered("fleet_accept").split(",")

    plan = one.run("--check", fleet_accept=[], influxdb_org="")
    assert plan.findings("setup-incomplete") and plan.findings("access-anonymous"), plan.text
    assert plan.findings("settings-unused") and plan.findings("password-twice"), plan.text
    assert verified(one.run(fleet_accept=decisions(plan))).nodes[NODE]["service"]["not_compared"] == []
    assert Influx(one.address(NODE)).request("GET", "/metrics", {}).status == 403

    [user] = api.listing(one.client(), "users")
    api.call(one.client(), "POST", f"users/{user['id']}/password", {"password": "replaced-password"})
    assert one.run(playbook="status", fleet_hosts="influxdb").drift("password-stale")
    plan = one.run("--check", playbook="rollback", fleet_hosts="influxdb", fleet_accept=[])
    assert f'"{user["name"]}"' in plan.message("access-privileges"), plan.text
    assert plan.is_stopped_by("access-privileges") and not plan.is_stopped_by("config-since")
    verified(one.roll_back(fleet_accept=decisions(plan)))
    one.require(V1)
