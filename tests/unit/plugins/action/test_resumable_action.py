# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from unittest.mock import Mock

import pytest
from ansible.errors import AnsibleActionFail

from ansible_collections.dbfleet.upgrade.plugins.action import resumable


def test_no_module_starts_after_the_playbook_was_killed(monkeypatch):
    monkeypatch.setattr(resumable, "playbook_alive", lambda: False)
    action = resumable.ActionModule(Mock(), Mock(), None, None, Mock(), None)
    with pytest.raises(AnsibleActionFail, match="has exited"):
        action.run()
