# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets a role's task give a module secrets without no_log, which hides warnings and the cause of a lost connection.

Callbacks and display_args_to_stdout get a task's arguments rendered, but its vars as they are written. The module masks
the secrets in its own result.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from .._records import Result
from .action import Base, templar_for

VARIABLE = "__fleet_secret_arguments"


@contextmanager
def secret_arguments(action: Base, variables: Result) -> Iterator[None]:
    """Add the arguments in the task's own variable while its action runs."""
    task = action.task
    public = task.args
    if VARIABLE in variables:
        secrets = templar_for(action, variables).template(variables[VARIABLE])
        task.args = {**public, **secrets}
    try:
        yield
    finally:
        task.args = public
