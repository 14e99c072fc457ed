# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A server with a database for each user gets few requests for each, and the same checks."""

from __future__ import annotations

import json
import re

from couch_modules import call, call_cluster

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import client
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.transport import Transport
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare import view_samples
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node import cluster, copies
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe import search
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import cloudant_baseline, cloudant_copies_info
from ansible_collections.dbfleet.upgrade.plugins.modules import cloudant_cluster_info

DESIGN = {"_id": "_design/app", "views": {"all": {"map": "function (d) { emit(d._id, 1); }"}}}


def test_requests_for_a_database_of_two_shards(new, tmp_path, monkeypatch):
    for name, ids in {"empty": "", "plain": "a", "used": "ab"}.items():
        new.put(f"/{name}?q=2")
        new.post(f"/{name}/_bulk_docs", {"docs": [DESIGN, *({"_id": one} for one in ids)]})
    one_by_one = call_cluster(cloudant_cluster_info, [new])["databases"]
    monkeypatch.setattr(cluster, "FEW_DATABASES", 1)
    monkeypatch.setattr(view_samples, "DATABASES_PER_VIEW", 1)
    monkeypatch.setattr(copies, "SAMPLE", 1)
    send, urls = Transport.request, []

    def request(transport, method, url, *more, **options):
        if re.search("(/|%2F)plain", url):
            urls.append(url)
        return send(transport, method, url, *more, **options)

    monkeypatch.setattr(Transport, "request", request)
    assert call_cluster(cloudant_cluster_info, [new], security=False)["problems"] == []
    assert urls == []
    assert call_cluster(cloudant_cluster_info, [new])["databases"] == one_by_one
    params = {name: option.get("default") for name, option in copies.ARGUMENTS.items()}
    params.update(port=new.port, username=new.user, password=new.password, sample=True)
    assert len(cloudant_copies_info.execute(params, False)["copies"]["shards"]) == 1
    assert search.find(client.connect_locally(params), ["plain"]) == {}
    for state in ("recorded", "compared"):
        call(cloudant_baseline, new, state=state, state_dir=str(tmp_path), home=str(new.directory))
    assert len(urls) == 11, urls
    sample = json.loads((tmp_path / "maintenance_views.jsonl").read_text())
    assert sorted(document["_id"] for document in sample["documents"]) == ["a", "b"]
