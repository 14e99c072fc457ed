# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What is read of a server's replications. integration/couchdb/test_restored_peers.py has the changes."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.peers import deletions, jobs, since, survey

CHECKPOINT = {"id": "_local/" + "a" * 32, "doc": {"session_id": "s", "source_last_seq": 1, "history": []}}


class Server(object):
    """Has a checkpoint in each database, and a feed that never ends."""

    def __init__(self, databases=0):
        self.databases = ["db{0}".format(number) for number in range(databases)]
        self.requests = 0

    def all_dbs(self):
        return self.databases

    def shards(self, _database):
        return {"00000000-ffffffff": ["a"]}

    def unless_deleted(self, database, read):
        return read(database)

    def rows(self, _path):
        self.requests += 1
        return [CHECKPOINT]

    def request(self, _method, _path):
        self.requests += 1
        return {"results": [{"id": str(self.requests), "deleted": True}], "pending": 2, "last_seq": "1-x"}


@pytest.mark.parametrize(
    ("definition", "address", "database"),
    [
        ("https://u:secret@Peer:443/a%2Fb/", "https://peer/a%2Fb", "a/b"),
        ("http://u:se/cr@et#?@peer:5984/prefix/db", "http://peer:5984/prefix/db", "db"),
        ({"url": "http://[::1]:80/db?key=secret", "headers": {"Authorization": "secret"}}, "http://[::1]/db", "db"),
        ("local", "local", "local"),
        ("htp://u:secret@peer/db", "peer/db", "peer/db"),
    ],
)
def test_an_address_has_no_secret(definition, address, database):
    endpoint = jobs.Endpoint(definition)
    assert (endpoint.address, endpoint.database) == (address, database)


def test_the_record_of_thousands_of_databases_is_small():
    server = Server(5000)
    record = survey.take(server, lambda: False)
    assert (server.requests, record["unchecked"]) == (1000, 4000)
    assert len(json.dumps(record)) < 30000


def test_a_survey_ends_in_time():
    server = Server(50)
    assert survey.take(server, lambda: server.requests >= 3)["unchecked"] == 47


def test_a_job_within_one_server_is_no_peer():
    document = {"_id": "copy", "source": "http://a:5984/db0", "target": "http://u:p@a:5984/db1"}
    record = survey.summary([jobs.Job("_replicator", document, {})], {}, ["db0", "db1"], ())
    assert (record["jobs"], record["databases"]) == ([], {})


def test_a_busy_feed_ends():
    assert len(list(since.Feed(Server(), "db", "0").pages())) == 3


def test_a_long_list_of_deletions_says_that_it_is_incomplete(monkeypatch):
    assert deletions.listed(Server(), {"db": []}, lambda: False)["complete"]
    assert not deletions.listed(Server(), {"db": []}, lambda: True)["complete"]
    monkeypatch.setattr(deletions, "MAX_LISTED", 1)
    assert not deletions.listed(Server(), {"db": []}, lambda: False)["complete"]


def test_files_of_a_deleted_namesake_are_ignored():
    shards = {"shards/00000000-ffffffff/a/b.100": 9, "shards/00000000-ffffffff/a/b.200": 1}
    (replica,) = since.replicas_by_database({"node": shards})["a/b"]
    assert replica.sequence == 1
