# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The option names of other collections' database modules work in ours."""

from __future__ import annotations

import json
from types import SimpleNamespace

import pytest

from ansible_collections.dbfleet.upgrade.plugins.modules import couchdb_security
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import in_process, ssh_routes
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps import contract


def aliases(options):
    found = {}
    for name, option in options.items():
        if "aliases" in option:
            found[name] = option["aliases"]
        if nested := aliases(option.get("options") or option.get("suboptions") or {}):
            found[name] = nested
    return found


@pytest.mark.parametrize("name", sorted(contract.documentation()))
def test_the_aliases_are_documented(name):
    documentation = contract.documentation()[name]
    accepted = aliases(contract.specification(name)["argument_spec"])
    assert accepted == aliases(documentation["options"])
    if "password" in documentation["options"] and "(internal)" not in documentation["short_description"]:
        assert accepted["password"] == ["login_password"]


def test_a_module_gets_each_option_under_its_own_name_only():
    received = {}
    module = SimpleNamespace(SPEC=couchdb_security.SPEC, execute=lambda params, _check: received.update(params) or {})
    server = {"hostname": "db1", "login_user": "admin", "login_password": "of-the-admin"}
    result = in_process.execute(module, {"source": server, "target": {"login_host": "db2"}, "database": "a"}, False)
    assert [received["source"][name] for name in ("host", "username", "password")] == list(server.values())
    assert received["target"]["host"] == "db2"
    assert set(server).isdisjoint(received["source"])
    assert "of-the-admin" not in json.dumps(result)


def test_a_host_under_an_alias_gets_its_ssh_route():
    assert list(ssh_routes.hosts_in({"hostname": "db1", "source": {"login_host": "db2"}})) == ["db1", "db2"]
