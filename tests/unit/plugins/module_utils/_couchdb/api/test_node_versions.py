# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.client import connect_locally


@pytest.mark.parametrize("name,engine", [("couchdb@db1", "quickjs"), ("nonode@nohost", None)])
def test_a_node_without_a_name_is_not_asked_for_its_versions(name, engine):
    client = connect_locally(
        dict(dict.fromkeys(["username", "password", "ssl", "ca_path", "validate_certs"]), host="h", port=1, timeout=1)
    )
    client.api, client.membership = lambda: (3, 5, 2), lambda: {"all_nodes": [name]}
    client.find = lambda _path: {"javascript_engine": {"name": "quickjs"}}
    assert client.javascript_engine() == engine
