# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import json

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.bundles import Call
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.carrier import Carrier


class Node:
    """Has one bundle for all modules. sent lists the modules of each call."""

    def __init__(self):
        self.sent = []
        self.is_connected = True

    def bundle_for(self, _modules):
        return "bundle"

    def arguments_of(self, call):
        return call.arguments

    def deliver(self, call, result):
        call.result = result

    def run_module(self, _module, arguments, dry_run):
        modules = [call["module"] for call in json.loads(arguments["calls"])]
        self.sent.append(modules)
        if not self.is_connected:
            raise AnsibleConnectionFailure("lost")
        return {"responses": [{"of": module} for module in modules]}


def test_queued_calls_travel_with_an_actions_calls_until_they_have_a_result():
    node = Node()
    carrier = Carrier(node)
    entry = Call("node_journal", {})
    with carrier.carrying([entry]):
        node.is_connected = False
        with pytest.raises(AnsibleConnectionFailure):
            carrier.call("node_swap", {}, check_mode=False)
        node.is_connected = True
        assert carrier.call("node_swap", {}, check_mode=False) == {"of": "node_swap"}
        assert carrier.call("swap_poll", {}, check_mode=False) == {"of": "swap_poll"}
    assert entry.result == {"of": "node_journal"}
    assert node.sent == [["node_journal", "node_swap"], ["node_journal", "node_swap"], ["swap_poll"]]
