# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Imports the API modules into the ansible-playbook process, so that its workers do not compile them for every task.

Ansible imports an action before it forks only if the action has the task's name, but it always imports this package.
"""

from __future__ import annotations

from importlib import import_module

from ansible.errors import AnsibleError

from ..plugin_utils._ansible import compatibility

compatibility.warn_if_untested()
try:
    import_module(".api", __name__)
    import_module("..plugin_utils._ansible.executor", __name__)
except ImportError as error:
    missing_package = (error.name or "").partition(".")[0]
    if missing_package != "ansible":
        raise
    raise AnsibleError(compatibility.refusal(error)) from None
