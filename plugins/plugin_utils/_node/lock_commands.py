# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shell commands for a node's lock (module_utils/_host/lock.py). They cost far less than a module."""

from __future__ import annotations

import json
import re
import shlex

from ...module_utils._host import journal, lock


def renewal(state_dir: str, run_id: str) -> str:
    """Return a command that renews the lock if this run holds it."""
    # Every released version takes the journal's modification time for a heartbeat.
    path = shlex.quote(f"{state_dir}/{journal.NAME}")
    return f"{_is_held(state_dir, run_id)} && umask 077 && touch -- {path}"


def check(state_dir: str, run_id: str) -> str:
    """Return a command that prints lock=held or lock=lost."""
    return f"{_is_held(state_dir, run_id)} && echo lock=held || echo lock=lost"


def measure_journal(state_dir: str) -> str:
    """Return a command whose output journal_size() reads. Every run that changes a node adds to its journal."""
    path = shlex.quote(f"{state_dir}/{journal.NAME}")
    return f"stat -c journal=%s -- {path} 2>/dev/null || echo journal=0"


def journal_size(output: str) -> int | None:
    match = re.search(r"journal=(\d+)", output)
    return int(match[1]) if match else None


def _is_held(state_dir: str, run_id: str) -> str:
    field = f'"run_id": {json.dumps(run_id)}'
    return shlex.join(["grep", "-qsF", "--", field, f"{state_dir}/{lock.NAME}"])
