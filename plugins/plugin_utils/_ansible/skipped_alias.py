# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps the deprecated result "skipped" as an alias of "not_compared", where Ansible tolerates it.

Ansible reserves the key: it ignores failed_when and changed_when for a result that has it, and 2.21 converts it to a
boolean.
"""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase

from .compatibility import ANSIBLE_CORE


def with_alias(result: dict[str, Any], task: Any) -> dict[str, Any]:
    """Return the result, with the alias if it is harmless for this task."""
    is_harmless = ANSIBLE_CORE < (2, 21) and not task.failed_when and not task.changed_when
    if is_harmless and "not_compared" in result:
        return {**result, "skipped": result["not_compared"]}
    return result


class SkippedAlias(ActionBase):
    """Adds the alias to the result of the next base class."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        return with_alias(super().run(tmp, task_vars), self._task)
