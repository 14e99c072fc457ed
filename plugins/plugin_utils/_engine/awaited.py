# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The note that tells a node about a rollout that has not reached it: awaited-PRODUCT in its state directory.

Only upgraded nodes have a rollout in their journals. If a rollback sees none of those, it would take the others'
previous upgrade for the latest. So an upgrade leaves its target on the nodes that wait, and on the members of its
clusters outside --limit. The note has no effect once the node's journal has a later upgrade.

It is not an entry of the journal, because it is written without the node's lock, and other runs take a change of the
journal for a sign that the node is being worked on.
"""

from __future__ import annotations

import re
import shlex

from ...module_utils._host import journal
from .history import CLOCK

_NOTE = re.compile(r"^awaited=(?P<target>\S+) (?P<time>\d+)", re.MULTILINE)


def write_command(state_dir: str, product: str, target: str) -> str:
    """Return the command that leaves the note. A node without a journal has no upgrade to undo, and gets none."""
    journal_path = shlex.quote(f"{state_dir}/{journal.NAME}")
    line = f'{shlex.quote(f"awaited={target}")} "$(date +%s)"'
    return f"test ! -s {journal_path} || (umask 077 && echo {line} > {_path(state_dir, product)})"


def read_command(state_dir: str, product: str) -> str:
    """Return the command that prints the note, if there is one."""
    return f"cat {_path(state_dir, product)} 2>/dev/null"


def target_in(output: str, max_age: float) -> str:
    """Return the note's target, or "" if there is none of at most that age. The output must have the node's clock."""
    note = _NOTE.search(output)
    clock = CLOCK.search(output)
    if not note or not clock:
        return ""
    age = int(clock[1]) - int(note["time"])
    return note["target"] if age < max_age else ""


def _path(state_dir: str, product: str) -> str:
    return shlex.quote(f"{state_dir}/awaited-{product}")
