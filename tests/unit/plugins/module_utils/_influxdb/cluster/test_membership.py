# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether a data node that responds is a member. tests/integration/test_cluster_membership.py has the real servers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.data_nodes import DataNodes
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.cluster.test_influxdb_cluster import (
    LEADER,
    Cluster,
    ids,
)

NODE, OLD, NEW = "127.20.1.1:8088", "1.8.10-c1.1.2", "1.8.11-c1.2.0"


def listing(*names):
    series = {"name": "databases", "columns": ["name"], "values": [[name] for name in names]}
    return json.dumps({"results": [{"statement_id": 0}, {"statement_id": 1, "series": [series]}]})


ANSWERS = {"version": NEW, "databases": listing("_internal", "app", "metrics", "solo")}


class Response(object):
    def __init__(self, text, status_code=200, version=""):
        self.text, self.content, self.status_code = text, text.encode("utf-8"), status_code
        self.headers = {"X-Influxdb-Version": version}


def cluster_with(answers, status=200):
    """Return a healthy cluster whose data nodes give these answers. One that is absent is a refused connection."""

    class Answering(DataNodes):
        def _get(self, address, path):
            source = "version" if path == "/ping" else "databases"
            if source not in answers:
                raise FleetError("connection refused", reason="unreachable")
            return Response("", 204, answers[source]) if source == "version" else Response(answers[source], status)

    cluster = Cluster()
    cluster.nodes = Answering
    return cluster


def read(cluster, sleep=lambda _seconds: None):
    return cluster.read(data_nodes=[{"address": NODE}], sleep=sleep)


def test_a_node_that_knows_the_databases_is_a_member():
    assert ids(read(cluster_with(ANSWERS))) == []


@pytest.mark.parametrize("variant", evidence.spoiled(ANSWERS), ids=str)
def test_a_spoiled_answer_of_the_data_node_is_no_membership(variant):
    found = read(cluster_with(variant.sources))
    assert ids(found) or list(found["versions"]) != [NEW]


@pytest.mark.parametrize("path", ["/status", "/show-cluster"])
@pytest.mark.parametrize("way", [evidence.EMPTIED, evidence.GARBLED])
def test_a_spoiled_answer_of_the_leader_is_no_healthy_cluster(path, way):
    cluster = cluster_with(ANSWERS)
    [variant] = [variant for variant in evidence.spoiled(cluster.answers[LEADER], [path]) if variant.way == way]
    cluster.answers[LEADER] = variant.sources
    with pytest.raises(FleetError):
        read(cluster)


@pytest.mark.parametrize(
    "text, status, expected",
    [
        (listing(), 200, ["member-detached"]),
        (listing("_internal", "metrics"), 200, ["member-detached"]),
        (
            '{"error":"error authorizing query: create admin user first or disable authentication"}',
            403,
            ["member-detached"],
        ),
        ('{"error":"authorization failed"}', 401, []),
        ('{"results":[{"error":"broken pipe"}]}', 200, ["member-unchecked"]),
        ("", 503, ["member-unchecked"]),
    ],
)
def test_the_answer_decides_and_not_the_announcement(text, status, expected):
    assert ids(read(cluster_with(dict(ANSWERS, databases=text), status))) == expected


@pytest.mark.parametrize(
    "answers, expected", [({"databases": listing()}, ["member-detached"]), ({}, ["member-silent"])]
)
def test_a_node_whose_announcement_has_expired_has_one_problem(answers, expected):
    cluster = cluster_with(answers)
    cluster.answers[LEADER]["/show-cluster"]["data"][0]["version"] = ""
    assert ids(read(cluster)) == expected


def test_a_detached_node_gets_no_advice_to_rebalance_even_if_it_is_not_listed():
    cluster = cluster_with(dict(ANSWERS, databases=listing()))
    for shard in cluster.shards:
        for owner in shard["owners"]:
            owner["err"] = "not found" if owner["tcpAddr"] == NODE else ""
    [problem] = cluster.read(sleep=lambda _seconds: None)["problems"]
    assert (problem["id"], problem["members"]) == ("member-detached", [NODE])
    assert "client.json" in problem["message"]


def test_a_database_that_a_client_drops_meanwhile_is_not_missing():
    cluster = cluster_with(dict(ANSWERS, databases=listing("app", "metrics")))

    def drop(_seconds):
        cluster.shards[:] = [shard for shard in cluster.shards if shard["database"] != "solo"]

    assert ids(read(cluster, drop)) == []


def test_a_database_that_has_not_reached_the_node_yet_is_not_missing():
    answers = dict(ANSWERS, databases=listing("app", "metrics"))
    assert ids(read(cluster_with(answers), lambda _seconds: answers.update(ANSWERS))) == []


@pytest.mark.parametrize("announced, expected", [(OLD, ["member-unchecked"]), (NEW, [])])
def test_without_databases_only_a_new_announcement_counts(announced, expected):
    cluster = cluster_with(dict(ANSWERS, databases=listing()))
    del cluster.shards[:]
    cluster.answers[LEADER]["/show-cluster"]["data"][0]["version"] = announced
    assert ids(read(cluster)) == expected
