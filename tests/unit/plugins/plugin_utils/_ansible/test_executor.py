# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from types import SimpleNamespace

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.executor import ANSIBLE_CORE, Executor


@pytest.mark.skipif(ANSIBLE_CORE >= (2, 19), reason="later versions trust no result")
def test_text_from_a_node_is_never_a_template():
    published = Executor(SimpleNamespace(_task=SimpleNamespace()), {}).publish(
        {"lines": ["{{ a }}"]}, {"fact": {"key": "{{ b }}"}}
    )
    assert published["lines"][0].__UNSAFE__ and published["ansible_facts"]["fact"]["key"].__UNSAFE__


@pytest.mark.parametrize(
    ("module", "losses", "calls", "succeeds"),
    [("node_container", 1, 2, True), ("node_info", 2, 2, False), ("node_package", 1, 1, False)],
)
def test_only_a_read_is_repeated_after_a_lost_connection(module, losses, calls, succeeds):
    task = SimpleNamespace(check_mode=False, delegate_to=None)
    executor = Executor(SimpleNamespace(_task=task, _connection=None, _play_context=None), {})
    attempts = []

    def run_action(task, _target):
        attempts.append(task.action)
        if len(attempts) <= losses:
            raise AnsibleConnectionFailure("lost")
        return {"answered": True}

    executor._run_action = run_action
    executor._module_defaults = lambda _module: {}
    try:
        result = executor.run(f"dbfleet.upgrade.{module}", {}, dry_run=False, delegate=None)
    except AnsibleConnectionFailure:
        result = {}
    assert (len(attempts), "answered" in result) == (calls, succeeds)
