# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the role's steps do for one kind of run. restore.py, undo.py, rebuild.py and online.py have one procedure each."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from ..._records import Finding
from .scope import Restore

Step = Callable[[Restore], None]
Text = Callable[[Restore], str]


@dataclass(frozen=True)
class Procedure:
    choice: Sequence[Step]
    """They settle on a backup, and check it against the node. Like all before the preparation, they change nothing."""
    requirements: Sequence[Step]
    """They raise FleetError for what nobody can accept. By now, all members have made their choice."""
    needs_decisions: Callable[[Restore], bool]
    decisions: Sequence[Callable[[Restore], Iterable[Finding]]]
    """They return the blockers."""
    preparation: Sequence[Step]
    follow_up: Sequence[Callable[[Restore], Iterable[str]]]
    """They return the operator's next steps for a serving node, also for one that an earlier run has changed.

    In such a step, each line after the first is a command. One that does work itself sets node.entered.
    """
    subject: Text
    """What a dry run says would begin."""
    success: Text
    already_done: Text
    after_failure: Step
    reach: Callable[[Restore, str], None] = Restore.reach
    """It brings the node to a state of node_restore."""
