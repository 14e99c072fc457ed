# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The controller as the delegate of a step's modules.

It inherits the variables of the group "all", whose logins and Python are meant for the nodes and may not even render.
So it gets no login, and the Python of Ansible. Only if that lacks the libraries does the inventory choose another.
"""

from __future__ import annotations

import shutil
import sys
from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleError

from ...module_utils._errors import FleetError
from ...module_utils._influxdb.api.client import check_library

INTERPRETER = "ansible_python_interpreter"
KEPT = ("ansible_facts", "ansible_playbook_python")


def variables(inherited: Mapping[str, Any], templar: Any) -> dict[str, Any]:
    """Return the controller's variables without those of a login. templar renders the inherited ones."""
    own = {name: value for name, value in inherited.items() if name in KEPT or not name.startswith("ansible_")}
    own["ansible_connection"] = "local"
    own[INTERPRETER] = _python(inherited, templar)
    return own


def _python(inherited: Mapping[str, Any], templar: Any) -> str:
    if _has_libraries():
        return sys.executable
    try:
        configured = str(templar.template(inherited.get(INTERPRETER, "auto_silent")))
    except AnsibleError:
        return sys.executable
    program = configured.partition(" ")[0]  # it may be a command, such as /usr/bin/env python3
    if configured.startswith("auto") or shutil.which(program):
        return configured
    return sys.executable


def _has_libraries() -> bool:
    try:
        check_library()
    except FleetError:
        return False
    return True
