# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the rebuild of a CouchDB member with the same steps by hand. See README.md."""

from __future__ import annotations

import argparse
import random
import tempfile
import time
from contextlib import contextmanager
from pathlib import Path
from statistics import median

from backups import DIRECTORY, back_up
from conftest import fleets
from rebuild_fleet import ACCEPTED, LOST, start, wipe

from dbfleet_lab.clients.couch_load import FAILED

DATABASES = 10
BATCH = 2000
TARGET = 1.5
POLL_LIMIT = 300
RESTORE_FILES = """
set -e
backup=$(ls -d {directory}/{node}/*)
mkdir -p /opt/couchdb
cp -a $backup/files/opt/couchdb/etc /opt/couchdb
printf '[couchdb]\\nmaintenance_mode = true\\n' > /opt/couchdb/etc/local.d/zz.ini
chown -R couchdb: /opt/couchdb/etc
echo 'couchdb couchdb/mode select none' | debconf-set-selections
dpkg -i --force-confold $backup/package/*.deb
systemctl start couchdb
"""


def add_documents(couch, count):
    chance = random.Random(1)
    for first in range(0, count, BATCH):
        documents = [
            {"_id": f"{chance.getrandbits(64):x}", "text": chance.randbytes(250).hex()} for _number in range(BATCH)
        ]
        couch.post(f"data{first // BATCH % DATABASES}", "_bulk_docs", body={"docs": documents})


def poll(condition):
    deadline = time.monotonic() + POLL_LIMIT
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except FAILED:
            pass
        time.sleep(0.5)
    raise TimeoutError(f"A condition did not hold within {POLL_LIMIT} s")


def counts(couch):
    """Return the number of documents in each of a node's own shards."""
    shards = [name for name in couch.get("_node", "_local", "_all_dbs") if name.startswith("shards/")]
    return {shard: couch.get("_node", "_local", shard)["doc_count"] for shard in shards}


def by_hand(one):
    """Install, start in maintenance mode, wait for the peer's document counts, repair each shard, and release."""
    peer, member = one.couch("db1"), one.couch(LOST)
    wanted = counts(peer)
    one.sh(LOST, RESTORE_FILES.format(directory=DIRECTORY, node=LOST))
    shard_maps = ("_node", "_local", "_dbs")  # /_all_dbs fails in maintenance mode
    poll(lambda: member.get(*shard_maps)["doc_count"] == peer.get(*shard_maps)["doc_count"])
    for database in peer.get("_all_dbs"):
        peer.post(database, "_sync_shards", body={})
    poll(lambda: counts(member) == wanted)
    for shard in wanted:
        for setting in ("_security", "_revs_limit"):
            member.put("_node", "_local", shard, setting, body=peer.get("_node", "_local", shard, setting))
    one.set(LOST, "couchdb", "maintenance_mode", "false")


def by_playbook(one):
    run = one.run(**ACCEPTED)
    assert run.code == 0, run.text


def measure(one, method):
    """Return the seconds from the wiped machine to a member that serves all documents."""
    wipe(one)
    began = time.monotonic()
    method(one)
    seconds = time.monotonic() - began
    assert one.couch(LOST).up()["status"] == "ok"
    assert counts(one.couch(LOST)) == counts(one.couch("db1"))
    print(f"{method.__name__}: {seconds:.1f} s", flush=True)
    return seconds


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--documents", type=int, default=200_000, help="of 500 bytes each")
    parser.add_argument("--repeat", type=int, default=3)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, contextmanager(fleets)(Path(folder), "bench-") as fleet:
        one = start(fleet, "--data", "none", "--tidy")
        peer = one.couch("db1")
        for number in range(DATABASES):
            peer.put(f"data{number}")
            peer.put(f"data{number}", "_security", body={"members": {"names": [f"owner{number}"]}})
        back_up(one)
        # What the playbook adds to the same steps by hand, when there is nothing to copy.
        fixed = measure(one, by_playbook) - measure(one, by_hand)

        add_documents(peer, options.documents)
        poll(lambda: counts(peer) == counts(one.couch("db2")))
        rounds = [(measure(one, by_hand), measure(one, by_playbook)) for _round in range(options.repeat)]
    manual, ours = map(median, zip(*rounds, strict=True))
    print(f"rebuild: {ours:.1f} s, by hand: {manual:.1f} s, fixed cost: {fixed:.1f} s")
    print(
        f"ratio without the fixed cost: {(ours - fixed) / manual:.2f} (target: {TARGET}), with it: {ours / manual:.2f}"
    )


if __name__ == "__main__":
    main()
