# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prints plans, progress and verdicts, whichever callback is in use."""

from __future__ import annotations

from ansible import constants as C
from ansible.utils.display import Display

JSON_CALLBACKS = ("json", "jsonl")


def show(text: str, color: str | None = None) -> None:
    """Print a text. It goes to standard error if a program parses standard output."""
    callback = C.DEFAULT_STDOUT_CALLBACK.rpartition(".")[2]
    Display().display(text, color=color, stderr=callback in JSON_CALLBACKS)


def is_verbose() -> bool:
    """Return whether the command line has -v."""
    return bool(Display().verbosity)


def is_compact() -> bool:
    """Return whether our callback hides the tasks."""
    return C.DEFAULT_STDOUT_CALLBACK == "dbfleet.upgrade.fleet" and not is_verbose()
