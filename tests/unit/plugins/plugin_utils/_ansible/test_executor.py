# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import json
from types import SimpleNamespace

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.bundles import Call
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.executor import ANSIBLE_CORE, Executor


@pytest.mark.skipif(ANSIBLE_CORE >= (2, 19), reason="later versions trust no result")
def test_text_from_a_node_is_never_a_template():
    published = Executor(SimpleNamespace(_task=SimpleNamespace()), {}, {}).publish(
        {"lines": ["{{ a }}"]}, {"fact": {"key": "{{ b }}"}}
    )
    assert published["lines"][0].__UNSAFE__ and published["ansible_facts"]["fact"]["key"].__UNSAFE__


class Reconnecting(Executor):
    """Has one bundle for all modules, and an action whose first call is lost. sent lists each call's modules."""

    def __init__(self):
        super().__init__(None, {}, {})
        self.sent = []

    def run(self, module, arguments, dry_run, delegate):
        with pytest.raises(AnsibleConnectionFailure):
            self._call_node(module, arguments, dry_run)
        assert self._call_node(module, arguments, dry_run) == {"of": module}
        return self._call_node("swap_poll", {}, dry_run)

    def _bundle_for(self, _modules):
        return "bundle"

    def _module_defaults(self, _module):
        return {}

    def _run_module(self, _module, arguments, dry_run):
        modules = [call["module"] for call in json.loads(arguments["calls"])]
        self.sent.append(modules)
        if len(self.sent) == 1:
            raise AnsibleConnectionFailure("lost")
        return {"responses": [{"of": module} for module in modules]}


def test_queued_calls_travel_with_an_actions_calls_until_they_have_a_result():
    executor = Reconnecting()
    entry, swap = Call("node_journal", {}), Call("node_swap", {})
    executor.carry([entry], swap)
    assert entry.result == {"of": "node_journal", "changed": False, "failed": False}
    assert swap.result == {"of": "swap_poll"}
    assert executor.sent == [["node_journal", "node_swap"], ["node_journal", "node_swap"], ["swap_poll"]]
