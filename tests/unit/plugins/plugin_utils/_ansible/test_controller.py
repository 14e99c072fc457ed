# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import sys
from types import SimpleNamespace

import pytest
from ansible.errors import AnsibleUndefinedVariable

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api import client
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import controller


def render(value):
    if "{{" in value:
        raise AnsibleUndefinedVariable(value)
    return value


def variables(**inherited):
    return controller.variables(inherited, SimpleNamespace(template=render))


def test_the_controller_has_no_login_and_the_python_of_ansible():
    own = variables(ansible_connection="ssh", ansible_user="{{ login }}", ansible_python_interpreter="/bin/sh", own=1)
    assert own == {"ansible_connection": "local", "ansible_python_interpreter": sys.executable, "own": 1}


@pytest.mark.parametrize(
    ("inherited", "expected"),
    [
        ({"ansible_python_interpreter": "/usr/bin/env python3"}, "/usr/bin/env python3"),
        ({"ansible_python_interpreter": "/only/on/the/nodes"}, sys.executable),
        ({"ansible_python_interpreter": "{{ python }}"}, sys.executable),
        ({}, "auto_silent"),
    ],
)
def test_without_the_libraries_the_inventory_chooses_a_python_that_exists(monkeypatch, inherited, expected):
    monkeypatch.setattr(client, "LIBRARY_VERSION", "5.2.0")
    assert variables(**inherited)["ansible_python_interpreter"] == expected
