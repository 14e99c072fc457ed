# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from unittest.mock import Mock

import pytest
from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.playbook.task import Task
from ansible.plugins.action import ActionBase

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import action as base
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.module_action import METHOD, ModuleAction


def action_with(kind=ModuleAction, is_unprivileged=False, **options):
    options.setdefault(METHOD, "smart")
    connection = Mock(transport="ssh", get_option=options.get, set_option=options.__setitem__)
    action = kind(Task(), connection, None, None, Mock(), None)
    action._task.async_val = 0
    action._is_become_unprivileged = lambda: is_unprivileged
    return action


def methods_tried(monkeypatch, action, path="/tmp/module.py", error=None):
    methods = []

    def transfer(_action, _path, _data):
        methods.append(action._connection.get_option(METHOD))
        if error and methods == ["piped"]:
            raise error

    monkeypatch.setattr(ActionBase, "_transfer_data", transfer)
    action._transfer_data(path, b"code")
    return methods


def test_a_module_is_piped_and_other_files_are_not(monkeypatch):
    action = action_with()
    assert methods_tried(monkeypatch, action) == ["piped"]
    assert action._connection.get_option(METHOD) == "smart"


def test_the_users_method_an_unprivileged_user_and_a_path_with_spaces_prevent_that(monkeypatch):
    assert methods_tried(monkeypatch, action_with(**{METHOD: "scp"})) == ["scp"]
    assert methods_tried(monkeypatch, action_with(is_unprivileged=True)) == ["smart"]
    assert methods_tried(monkeypatch, action_with(), "/my home/module.py") == ["smart"]


def test_the_other_methods_follow_a_failed_pipe_but_not_a_lost_connection(monkeypatch):
    assert methods_tried(monkeypatch, action_with(), error=AnsibleError("no dd")) == ["piped", "smart"]
    with pytest.raises(AnsibleConnectionFailure):
        methods_tried(monkeypatch, action_with(), error=AnsibleConnectionFailure("lost"))


@pytest.mark.parametrize(("is_unprivileged", "seconds", "count"), [(False, 0, 0), (True, 0, 1), (False, 60, 1)])
def test_only_an_unprivileged_user_and_async_need_permissions(monkeypatch, is_unprivileged, seconds, count):
    fixup = Mock()
    monkeypatch.setattr(ActionBase, "_fixup_perms2", fixup)
    action = action_with(is_unprivileged=is_unprivileged)
    action._task.async_val = seconds
    action._fixup_perms2(["/tmp/module.py"])
    assert fixup.call_count == count


def test_each_account_is_asked_once_for_its_home(monkeypatch, tmp_path):
    expand = Mock(side_effect=["/home/a/tmp", "/home/b/tmp"])
    monkeypatch.setattr(ActionBase, "_remote_expand_user", expand)
    monkeypatch.setattr(base, "temporary_directory", lambda: tmp_path)
    actions = [action_with(base.Base, remote_user=user) for user in "aab"]
    homes = [action._remote_expand_user("~/tmp", sudoable=False) for action in actions]
    assert homes == ["/home/a/tmp", "/home/a/tmp", "/home/b/tmp"]
