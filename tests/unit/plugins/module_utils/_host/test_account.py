# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.account import Account, has_access


@pytest.mark.parametrize("mode, is_allowed", [("r", True), ("w", True), ("x", False), ("d", False)])
def test_access_does_not_depend_on_the_hosts_test_binary(tmp_path, monkeypatch, mode, is_allowed):
    """That of uutils denies what only a supplementary group may read."""
    (tmp_path / "test").symlink_to("/bin/false")
    monkeypatch.setattr(command, "PATH", str(tmp_path) + ":" + command.PATH)
    key = tmp_path / "a $key"
    key.touch()
    assert has_access(Account(os.geteuid(), os.getegid(), []), mode, str(key)) is is_allowed
