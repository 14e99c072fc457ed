# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from types import SimpleNamespace

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import skipped_alias


@pytest.mark.parametrize(
    ("core", "failed_when", "alias"), [((2, 16), [], ["x"]), ((2, 16), ["not r.equal"], None), ((2, 21), [], None)]
)
def test_the_alias_is_left_out_where_ansible_would_misread_it(monkeypatch, core, failed_when, alias):
    monkeypatch.setattr(skipped_alias, "ANSIBLE_CORE", core)
    task = SimpleNamespace(failed_when=failed_when, changed_when=[])
    assert skipped_alias.with_alias({"not_compared": ["x"]}, task).get("skipped") == alias
