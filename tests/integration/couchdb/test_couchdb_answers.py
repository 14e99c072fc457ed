# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The same reads before and after a change of a real CouchDB: losses are named, and the work of clients is not."""

import shutil
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe.observer import CouchdbObserver
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import node_service
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import baseline
from dbfleet_lab.couch_binaries import NEW, OLD

MAINTENANCE = "/_node/_local/_config/couchdb/maintenance_mode"


class Observer(CouchdbObserver):
    helpers = ()  # the epmd processes of other tests come and go
    patience = 0


def call(state, server, directory):
    login = {"username": server.user, "password": server.password, "timeout": 30}
    place = {"service": "none", "program": "beam.smp", "config": str(server.directory), "url": server.url + "/"}
    options = {"backup_dir": str(directory), "announced": [], "accept": []}
    return state(Observer, dict.fromkeys(node_service.ARGUMENTS) | login | place | options, False)


def differing(server, directory):
    """Return the status of each read whose answer differs."""
    result = call(baseline.compare, server, directory)
    assert "answers" in result["compared"]
    changes = [change for change in result["changes"] if change["kind"] == "answers"]
    return {change["text"].partition(":")[0]: change["status"] for change in changes}


def fill(server, database, names="abc"):
    server.put(f"/{database}")
    return {name: server.put(f"/{database}/{name}", {"n": 1})["rev"] for name in names}


@pytest.mark.parametrize("fixture", ["new", "nodes"])
def test_the_changes_of_clients_need_no_decision(request, fixture, tmp_path):
    server = request.getfixturevalue(fixture)
    server = server[0] if fixture == "nodes" else server
    revisions = {
        name: fill(server, name) for name in ("edited", "purged", "dropped", "recreated", "conflicted", "same")
    }
    winner = "9-" + "f" * 32
    server.post("/conflicted/_bulk_docs", {"new_edits": False, "docs": [{"_id": "a", "_rev": winner}]})
    call(baseline.record, server, tmp_path)
    assert differing(server, tmp_path) == {}

    server.put("/edited/a", {"_rev": revisions["edited"]["a"], "n": 2})
    server.delete(f"/edited/b?rev={revisions['edited']['b']}")
    server.post("/purged/_purge", {"a": [revisions["purged"]["a"]]})
    server.delete(f"/conflicted/a?rev={winner}")
    server.delete("/dropped")
    server.delete("/recreated")
    time.sleep(1)  # a database's shards are named after the second of its creation
    fill(server, "recreated", "z")
    server.put("/same/later", {})
    changed = [f'documents of "{name}"' for name in ("conflicted", "dropped", "edited", "purged", "recreated")]
    assert differing(server, tmp_path) == dict.fromkeys([*changed, "database list"], "edited")


def test_lost_and_older_documents_are_named(start_couchdb, tmp_path):
    server = start_couchdb(OLD)
    revisions = fill(server, "older")
    fill(server, "lost")
    [shards] = server.directory.rglob("shards")
    copy = shutil.copytree(shards, tmp_path / "copy")
    server.put("/older/a", {"_rev": revisions["a"], "n": 2})
    call(baseline.record, server, tmp_path)
    server.stop()
    shutil.copytree(copy, shards, dirs_exist_ok=True)
    for file in shards.glob("*/lost.*"):
        file.unlink()
    server.start(NEW)
    assert differing(server, tmp_path) == {
        'documents of "lost"': "unexpected",
        'documents of "older"': "unexpected",
    }

    server.stop()
    (shards.parent / "_dbs.couch").unlink()
    server.start(NEW)
    assert differing(server, tmp_path)["database list"] == "unexpected"


def test_in_maintenance_mode_the_reads_wait_and_nothing_is_verified(new, tmp_path):
    fill(new, "shop")
    call(baseline.record, new, tmp_path)
    new.put(MAINTENANCE, "true")
    result = call(baseline.compare, new, tmp_path)
    assert result["objection"] == ""
    assert result["not_compared"] == ["jobs", "features", "answers"]
    assert '"verified": false' in (tmp_path / "service.json").read_text()
    new.put(MAINTENANCE, "nolb")
    assert differing(new, tmp_path) == {}
    assert '"verified": true' in (tmp_path / "service.json").read_text()
