# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The private keys of a task's result."""

from __future__ import annotations

from .._records import Facts

SET_ASIDE = "set_aside"
"""The key in the result of a task whose work continues."""
PENDING = "_ansible_dbfleet_facts"
"""Ansible ignores the facts of a failed task. They stay in its result under this key, which is never displayed."""


def is_hidden(result: Facts) -> bool:
    """Return whether no_log applies to a result, or to one of its items."""
    results = [result, *result.get("results", ())]
    return any(part.get("_ansible_no_log") for part in results)
