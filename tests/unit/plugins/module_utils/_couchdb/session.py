# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules' requests to a three-node cluster of CouchDB 3.0 or later, and its test data."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json
import os
import re
import shutil
import tempfile
import time

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.client import connect, connect_locally
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare import compare as comparison
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.migrate import security
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node import copies
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node.cluster import read_cluster
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node.maintenance import prepare
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node.node import read_node
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node.sync import ARGUMENTS as SYNC
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node.sync import compare
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.modules import cloudant_maintenance

ADMIN, STRANGER = ("admin", "secret"), ("stranger", "of nobody")
NODES = tuple("db{0}@127.0.0.1{0}".format(number) for number in (1, 2, 3))
GATHER = ["version", "up", "name", "membership", "maintenance", "replication"]
"""What a node tells in maintenance, too."""
DATABASES = ("odd/n$()+-_", "test")


def fill(put):
    """Load the test data through a function that takes a path and a body."""
    for database in DATABASES:
        put("/{0}?q=1&n=3".format(database.replace("/", "%2F").replace("+", "%2B")), None)
    for number in range(3):
        put("/test/{0}".format(number), {"number": number})
    put("/test/_security", {"admins": {"names": ["boss"], "roles": []}, "members": {"names": [], "roles": ["staff"]}})


def ask(places, wait):
    """Send all the modules' requests. places: connection options for each node; wait: blocks until the cluster is idle."""
    first = dict(places[0], username=ADMIN[0], password=ADMIN[1], auth="basic", retries=0, node_local_port=1, name=None)
    nodes = [{"host": place["host"], "port": place["port"], "name": None} for place in places]
    told = {"refused": _refusal(dict(first, username=STRANGER[0], password=STRANGER[1]))}
    wait()
    told["copies"] = [_copies(dict(first, **node)) for node in nodes]
    told["cluster"] = read_cluster(
        dict(first, nodes=nodes, members=list(NODES), databases=True, security=True), connect
    )
    told["sync"] = _sync(first, nodes, None)
    states = ("enabled", "enabled", "nolb", "disabled", "disabled")
    observer = {"host": nodes[0]["host"], "port": nodes[0]["port"]}
    told["states"] = [_maintain(dict(first, **nodes[1]), [observer], state) for state in states]
    wait()
    told["sync of one"] = _sync(first, nodes, NODES[1])
    told["compared"] = [_compare(dict(first, **nodes[0]), target) for target in reversed(DATABASES)]
    ends = {"source": dict(first, **nodes[0]), "target": dict(first, **nodes[0])}
    names = {"database": DATABASES[1], "target_database": DATABASES[0], "databases": None}
    # Forced, because the recordings lack the read of the finish marker. test_finished_migration.py covers that.
    told["secured"] = [security.copy(dict(ends, force=True, **names), connect, False)["changed"] for _time in range(2)]
    return told


def _compare(server, target):
    """Compare the documents of two databases. Properties and views are not in the recordings; tests/integration covers them."""
    directory = tempfile.mkdtemp()
    try:
        sides = [
            comparison.Side(connect(server), name, 0, os.path.join(directory, str(number)))
            for number, name in enumerate((DATABASES[1], target))
        ]
        for side in sides:
            side.parts = 1
            side.read()
        tally = comparison.Tally(sides, comparison.SPEC["argument_spec"]["sample"]["default"])
        different = comparison.different_content(sides, tally.sample)
        return {"equal": tally.equal and not different, "differences": tally.counts}
    finally:
        shutil.rmtree(directory)


def _sync(params, nodes, node):
    options = dict(_defaults(SYNC), **dict(params, nodes=nodes, node=node, port=None, wait=0))
    return compare(options, connect, True, lambda: 0.0, lambda _seconds: None)


def _copies(params):
    options = dict(_defaults(copies.ARGUMENTS), **dict(params, node_local_host=params["host"]))
    return copies.record(connect_locally(options), options)


def _maintain(params, observers, state):
    """Return the result of the change and the node's status after it."""
    options = dict(_defaults(cloudant_maintenance.OPTIONS), **dict(params, observers=observers, state=state))
    # Forced, as in the roles. The recordings lack the peers' flags, without which the module would refuse.
    changed = prepare(options, connect, None, time.time, time.sleep).ensure(state, False, force=True)
    return changed["changed"], read_node(connect(params), params["host"], GATHER, None)


def _defaults(options):
    return {name: options[name].get("default") for name in options}


def _refusal(params):
    try:
        read_node(connect(params), params["host"], GATHER, None)
    except FleetError as error:
        return error.facts["reason"]
    return None


class Normal(object):
    """Removes cluster-specific values from responses: identities, times, sizes and the opaque parts of sequences."""

    def __init__(self):
        self._identities = {}

    def __call__(self, text):
        text = re.sub(r"\b[0-9a-f]{32}\b", self._identity, text)
        for pattern, usual in PLAIN:
            text = re.sub(pattern, usual, text)
        if text.startswith('{"results":[\n'):
            return text  # a feed is read by its lines
        try:
            found = json.loads(text, object_pairs_hook=collections.OrderedDict)
        except ValueError:
            return text
        if isinstance(found, dict) and "internal_replication_jobs" in found:
            others = sorted(found.get("distribution", {}))
            found = collections.OrderedDict(
                [
                    ("internal_replication_jobs", 0),
                    ("distribution", collections.OrderedDict((name, {}) for name in others)),
                ]
            )
        return json.dumps(found, ensure_ascii=False, separators=(",", ":")) + ("\n" if text.endswith("\n") else "")

    def _identity(self, found):
        return self._identities.setdefault(found.group(0), "{0:032d}".format(len(self._identities)))


SUFFIX = ".1700000000"
"""When a database was made, which is a part of the names of its shards."""
PLAIN = (
    (r"\.1[78]\d{8}\b", SUFFIX),
    (r"\[46(,\d+){10}\]", "[{0}]".format(",".join(str(ord(letter)) for letter in SUFFIX))),
    (r"\b(\d+)-g[\w-]{20,}", r"\1-x"),
    # what the package was built with, and how much of the commit's name it shows
    (r'"features": ?\[[^]]*\]', '"features":[]'),
    (r'("git_sha": ?"\w{7})\w*', r"\1"),
    (r"shard-sync(-[\w-]{22}){2}", "shard-sync-x"),
    (r'("(?:file|external|active|instance_start_time|uptime)": ?"?)\d+', r"\g<1>0"),
    (r"[A-Z][a-z]{2}, \d\d [A-Z][a-z]{2} \d{4} [\d:]{8} GMT|\d{4}-\d\d-\d\dT[\d:.]+Z", "then"),
)
