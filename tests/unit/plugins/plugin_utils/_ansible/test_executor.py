# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from types import SimpleNamespace

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.executor import ANSIBLE_CORE, Executor


@pytest.mark.skipif(ANSIBLE_CORE >= (2, 19), reason="later versions trust no result")
def test_text_from_a_node_is_never_a_template():
    published = Executor(SimpleNamespace(_task=SimpleNamespace()), {}).publish(
        {"lines": ["{{ a }}"]}, {"fact": {"key": "{{ b }}"}}
    )
    assert published["lines"][0].__UNSAFE__ and published["ansible_facts"]["fact"]["key"].__UNSAFE__
