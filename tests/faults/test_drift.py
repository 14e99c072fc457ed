# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes with configuration drift either serve the same data after a run or are left untouched.

Each run combines the states at random. ODD=NUMBER repeats an earlier combination.
"""

from __future__ import annotations

import difflib
import os
import random
from collections.abc import Callable

from conftest import Fleet
from runs import FindingId

SEED = int(os.environ.get("ODD") or random.randrange(10**6))
DROP_IN = "mkdir -p /etc/systemd/system/influxdb.service.d; cat > /etc/systemd/system/influxdb.service.d/{name}.conf"
MOVE = "mkdir -p {to}; cp -a {path}/. {to}; rm -rf {path}"

OWNED = "a configuration for the service alone"

# These states are applied while the server is stopped. It serves its data with any of them.
ODD = {
    "another user": "useradd -r tsdb; chown -R tsdb:tsdb /var/lib/influxdb;"
    f" printf '[Service]\\nUser=tsdb\\nGroup=tsdb\\n' | {{ {DROP_IN.format(name='user')}; }}",
    "closed folders": "chmod 0700 /var/lib/influxdb /var/lib/influxdb/data",
    "disabled": "systemctl disable influxdb",
    "another configuration in the packaged unit": "mv /etc/influxdb/influxdb.conf /etc/influxdb/prod.conf;"
    " sed -i 's#/etc/influxdb/influxdb.conf#/etc/influxdb/prod.conf#' /lib/systemd/system/influxdb.service",
    "data behind a link": f"{MOVE.format(path='/var/lib/influxdb/data', to='/srv/disk')}; ln -s /srv/disk /var/lib/influxdb/data",
    "the log of one database on another disk": f"{MOVE.format(path='/var/lib/influxdb/wal/metrics', to='/srv/other')};"
    " ln -s /srv/other /var/lib/influxdb/wal/metrics",
    "a folder named in the environment": f"{MOVE.format(path='/var/lib/influxdb/wal', to='/srv/wal')};"
    " echo INFLUXDB_DATA_WAL_DIR=/srv/wal >> /etc/default/influxdb",
    "a higher limit": f"printf '[Service]\\nLimitNOFILE=3000\\n' | {{ {DROP_IN.format(name='limit')}; }}",
    OWNED: "chgrp $(id -gn influxdb) /etc/influxdb/*.conf; chmod 0640 /etc/influxdb/*.conf",
}

# The running server does not notice; the next start would. Each key is a finding, and what its message must name.
REFUSED = {
    (FindingId("restart-prevented"), "masked"): "systemctl mask influxdb",
    (
        FindingId("restart-differs"),
        "daemon",
    ): f"printf '[Service]\\nUser=daemon\\n' | {{ {DROP_IN.format(name='late')}; }}; systemctl daemon-reload",
    (
        FindingId("restart-differs"),
        "max-row-limit: 0 -> 7",
    ): "sleep 3; sed -i '/^.http.$/a max-row-limit = 7' /etc/influxdb/influxdb.conf",
    (
        FindingId("shards-elsewhere"),
        "",
    ): "mv /var/lib/influxdb/data /var/lib/influxdb/data.old; mkdir /var/lib/influxdb/data;"
    " chown influxdb: /var/lib/influxdb/data",
    (FindingId("restart-fails"), "/srv/types.db: no such file"): "rm /srv/types.db",
}

LISTENER = 's#^\\[\\[collectd\\]\\]#&\\nenabled = true\\ntypesdb = "/srv/types.db"\\nsecurity-level = "none"#'
"""A sed expression. In a second table of the same name, unspecified keys would not get their defaults."""

COUNT = (
    "for try in $(seq 900); do curl -sf -o /dev/null http://127.0.0.1:8086/ping && break; sleep 0.2; done;"
    " curl -s -G http://127.0.0.1:8086/query --data-urlencode 'q="
    'SELECT count(*) FROM "metrics".."cpu"; SELECT count(*) FROM "metrics"."one_week"./.*/; SELECT count(*) FROM "odd name-db"../.*/;'
    " SHOW USERS'"
)


def combinations(count: int) -> list[list[str]]:
    """Distribute all states over the nodes, and add a few random ones to each."""
    chance = random.Random(SEED)
    names = chance.sample(sorted(ODD), len(ODD))
    dealt = [names[node::count] + chance.sample(names, 2) for node in range(count)]
    for hand in dealt:
        if "another user" in hand and OWNED in hand:
            hand.remove(OWNED)  # the file would have to belong to the other user
    return [[name for name in ODD if name in hand] for hand in dealt]


def query_data(fleet: Fleet) -> dict[str, str]:
    """Query each node's data."""
    return {node: fleet.sh(node, COUNT) for node in fleet.hosts}


def changed(before: dict[str, str], now: dict[str, str]) -> list[str]:
    """Return the changed lines, each with its node."""
    return [
        f"{node}: {line}"
        for node, text in before.items()
        for line in difflib.ndiff(text.splitlines(), now[node].splitlines())
        if line[0] != " "
    ]


def service_state(fleet: Fleet) -> dict[str, str]:
    """Return each service's user, start settings and directory owners."""
    look = (
        "ps -o user= -C influxd; systemctl is-enabled influxdb; systemctl cat influxdb; cat /etc/default/influxdb;"
        " stat -c '%U %a %n' /var/lib/influxdb /var/lib/influxdb/data /srv/* 2>/dev/null; tr '\\0' ' ' < /proc/$(pgrep -x influxd)/cmdline"
    )
    return {node: fleet.sh(node, look) for node in fleet.hosts}


def test_drifted_nodes_keep_their_data_through_upgrade_and_rollback(fleet: Callable[..., Fleet]) -> None:
    odd = fleet("--nodes", "3")
    told = f"ODD={SEED}: " + "; ".join(
        f"{node}: {', '.join(hand)}" for node, hand in zip(odd.hosts, combinations(3), strict=True)
    )
    print(told)
    for node, hand in zip(odd.hosts, combinations(3), strict=True):
        odd.sh(
            node,
            f"set -e; systemctl stop influxdb; {'; '.join(ODD[name] for name in hand)}; systemctl daemon-reload; systemctl start influxdb",
        )
    before, stood = query_data(odd), service_state(odd)
    assert {answer.count('"series"') for answer in before.values()} == {4}, told
    for options, version in (
        ({"fleet_canary": 0}, "1.4.3"),
        ({"playbook": "rollback", "fleet_hosts": "influxdb"}, "1.3.9"),
    ):
        run = odd.run(**options)
        assert run.code == 0, told + run.text
        assert {odd.version(node) for node in odd.hosts} == {version}
        assert changed(before, query_data(odd)) + changed(stood, service_state(odd)) == [], told
        for node in odd.hosts:
            odd.sh(node, "systemctl restart influxdb")
        assert changed(before, query_data(odd)) == [], told


def test_a_node_that_cannot_restart_safely_is_not_touched(fleet: Callable[..., Fleet]) -> None:
    late = fleet("--nodes", str(len(REFUSED)))
    for node, change in zip(late.hosts, REFUSED.values(), strict=True):
        late.sh(
            node,
            "set -e; touch /srv/types.db;"
            f" sed -i '{LISTENER}' /etc/influxdb/influxdb.conf;"
            f" systemctl restart influxdb; {COUNT} > /dev/null; {change}",
        )
    before = {node: late.effects(node) for node in late.hosts}
    run = late.run()
    assert run.code != 0
    for node, (id_, named) in zip(late.hosts, REFUSED, strict=True):
        assert run.is_stopped_by(id_, node) and named in run.message(id_, node), f"{node}: {run.text}"
    assert {node: late.effects(node) for node in late.hosts} == before
