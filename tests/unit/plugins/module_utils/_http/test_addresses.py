# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.addresses import parse_server


@pytest.mark.parametrize(
    "entry, host, port",
    [
        ("meta1", "meta1", None),
        ("meta1:91", "meta1", 91),
        ("[::1]:91", "::1", 91),
        ("::1", "::1", None),
        ({"host": "meta1"}, "meta1", None),
        ({"host": "meta1", "port": "91"}, "meta1", 91),
        ("host=meta1 port=91", "meta1", 91),
    ],
)
def test_each_form_of_a_server_is_read(entry, host, port):
    assert parse_server(entry, "meta_nodes") == {"host": host, "port": port}


@pytest.mark.parametrize(
    "entry", ["", None, ["a"], "http://a:91", {}, {"host": "a", "prot": 1}, {"host": "a", "port": "x"}]
)
def test_anything_else_names_the_option(entry):
    with pytest.raises(FleetError, match="correct meta_nodes"):
        parse_server(entry, "meta_nodes")


@pytest.mark.parametrize(("entry", "name"), [("db1:5984", None), ({"host": "db1", "port": 5984, "name": "a@b"}, "a@b")])
def test_an_entry_may_have_further_keys(entry, name):
    assert parse_server(entry, "nodes", ["name"]) == {"host": "db1", "port": 5984, "name": name}
