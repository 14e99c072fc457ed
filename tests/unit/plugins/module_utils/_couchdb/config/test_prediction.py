# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the next start makes of CouchDB's ini files."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.config import defaults, ini, own_settings, ports
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe import observer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import noted_difference
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule

ERLANG = {"vm.args -kernel inet_dist_listen_min": "9100", "vm.args -kernel inet_dist_listen_max": "9200"}
LISTENING = {"TCP port 4369": "::", "TCP port 9101": "0.0.0.0", "TCP port 5984": "::", "TCP port 17986": "127.0.0.1"}
RUNNING = "[chttpd]\nbind_address = any\n[prometheus]\nadditional_port = true\nbind_address = 127.0.0.1\n"


@pytest.mark.parametrize(
    ("edit", "changes"),
    [
        ("", {}),
        ("[chttpd]\nbind_address = 0:0::1", {"TCP port 5984": "::1"}),
        ("[prometheus]\nbind_address = 0.0.0.0", {"TCP port 17986": "0.0.0.0"}),
        ("[prometheus]\nadditional_port = false", {"TCP port 17986": None}),
        ("[prometheus]\nport = 9984", {"TCP port 17986": None, "TCP port 9984": "127.0.0.1"}),
        ("[ssl]\nenable = true", {"TCP port 6984": "0.0.0.0"}),
        ("[ssl]\nport = 5984", {}),
    ],
)
def test_ports_follow_the_settings(edit, changes):
    found = ports.at_next_start(LISTENING, ini.effective([RUNNING, edit], (3, 4)), (3, 4), ERLANG)
    assert found == {name: address for name, address in dict(LISTENING, **changes).items() if address}


@pytest.mark.parametrize(("version", "is_open"), [((2, 3), True), ((3, 0), False)])
def test_the_node_local_port_ends_with_3_0(version, is_open):
    settings = ini.effective([RUNNING, "[httpd]\nbind_address = 127.0.0.1"], version)
    assert ("TCP port 5986" in ports.at_next_start({"TCP port 5986": "127.0.0.1"}, settings, version, {})) == is_open


def test_a_deleted_value_that_returns_is_named_although_default_ini_has_it_as_an_example():
    texts = ["[cors]\norigins = *\n[admins]\ngone = hash\n", "[cors]\norigins = \n[admins]\ngone = \n"]
    old, new = (
        observer._described(
            observer._with_deletions(ini.effective(texts, version), texts, version), "[cors]\n;origins = *\n", version
        )
        for version in ((3, 3), (3, 4))
    )
    found = {one["id"]: one["message"] for one in rule.forecast(old, new)["findings"]}
    assert "[cors] origins: (deleted) -> *" in found["service-changed"] and "gone" in found["access-administrators"]


def test_only_defaults_that_refuse_requests_warn_and_an_empty_value_is_no_change():
    text = "[chttpd]\n;backlog = {0}\n[purge]\n;max_revisions_number = {1}\n[dreyfus]\n;name = clouseau\n"
    old = observer._described({}, text.format(1, "infinity"), (3, 3))
    new = observer._described({}, text.format(2, 1000) + "name = \n", (3, 5))
    (unclassified,) = rule.forecast(old, new)["findings"]
    assert unclassified["severity"] == "warning" and "backlog" in unclassified["message"]

    new["effects"] = defaults.effects(old["defaults"], new["defaults"])
    warning, note = rule.forecast(old, new)["findings"]
    assert "off -> enforce (after five failed" in warning["message"] and "1000 (larger requests" in warning["message"]
    assert noted_difference(note) == "New default for [chttpd] backlog: 1 -> 2"


def test_former_formats_that_a_cleanup_has_removed_are_no_pending_change():
    default_ini = (
        "[couchdb]\n;write_xxhash_checksums = true\n"
        "[chttpd_auth]\n;iterations = 600000\n;pbkdf2_prf = sha256\n;upgrade_hash_on_auth = true\n"
    )
    running = observer._described(dict(own_settings.FORMATS), default_ini, (3, 5))
    restarted = observer._described({}, default_ini, (3, 5))
    assert rule.forecast(running, restarted)["findings"] == []
