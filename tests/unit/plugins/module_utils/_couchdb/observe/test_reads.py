# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which differences in a read are explained by a client's change."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe.reads import CouchdbReads
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import answers

SAME = {"id": "shop", "doc": {"shard_suffix": [46, 49]}}
RECREATED = {"id": "shop", "doc": {"shard_suffix": [46, 50]}}
TOMBSTONE = {"id": "shop", "value": {"deleted": True}}
ABSENT = {"key": "shop", "error": "not_found"}


class Server(object):
    def __init__(self, map_row=None, purges=0, knows_revision=False, version=(3, 3)):
        self.map_row = map_row or SAME
        self.purges = purges
        self.knows_revision = knows_revision
        self.version = version

    def api(self):
        return self.version

    def node_local(self, *_request):
        return {"rows": [self.map_row]}

    def database(self, _name):
        return {"purge_seq": "{0}-g1AAAA".format(self.purges)}

    def unknown(self, _database, revisions):
        return {} if self.knows_revision else revisions


@pytest.mark.parametrize(
    ("server", "revision", "expected"),
    [
        (Server(), None, answers.UNEXPLAINED),
        (Server(purges=1), None, answers.BY_CLIENT),
        (Server(RECREATED), None, answers.BY_CLIENT),
        (Server(TOMBSTONE), None, answers.BY_CLIENT),
        (Server(ABSENT), None, answers.UNEXPLAINED),
        (Server(), "3-a", answers.BY_CLIENT),
        (Server(), "2-b", answers.UNEXPLAINED),
        (Server(knows_revision=True), "1-a", answers.BY_CLIENT),
        (Server(purges=1), "1-a", answers.BY_CLIENT),
    ],
)
def test_a_missing_or_changed_document(server, revision, expected):
    request = {"database": "shop", "ids": ["a"]}
    recorded = {"request": request, "mark": CouchdbReads(Server()).mark(request), "answer": {"a": "2-a"}}
    if revision:
        loss = answers.Loss([], ["a"], {"a": revision}, "")
    else:
        loss = answers.Loss(["a"], [], {}, "")
    assert CouchdbReads(server).explain(recorded, loss) == expected


@pytest.mark.parametrize(
    ("server", "error", "expected"),
    [
        (Server(TOMBSTONE), "", answers.BY_CLIENT),
        (Server(TOMBSTONE), "HTTP 500", answers.UNEXPLAINED),
        (Server(TOMBSTONE, version=(2, 3)), "", answers.UNEXPLAINED),
        (Server(ABSENT), "", answers.UNEXPLAINED),
    ],
)
def test_a_missing_database(server, error, expected):
    loss = answers.Loss(["shop"], [], {}, error)
    assert CouchdbReads(server).explain({"request": {"last": "shop"}}, loss) == expected
