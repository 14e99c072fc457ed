# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Wraps text for a terminal of 110 columns, so that paths, options and commands can still be copied."""

from __future__ import annotations

import textwrap

WIDTH = 110
_JOINED = "\0"
"""Stands for a space at which no line may end."""


def wrapped(text: str, first_indent: str, later_indent: str) -> list[str]:
    lines = textwrap.wrap(
        text.replace(" -e ", f" -e{_JOINED}"),
        WIDTH,
        initial_indent=first_indent,
        subsequent_indent=later_indent,
        break_on_hyphens=False,
    )
    return [line.replace(_JOINED, " ") for line in lines]


def with_commands(text: str, first_indent: str, later_indent: str) -> list[str]:
    """Wrap the first line of a remedy or a step. Each further line is a command, which stays whole."""
    sentence, *commands = text.rstrip().split("\n")
    return [*wrapped(sentence, first_indent, later_indent), *(f"{later_indent}  {command}" for command in commands)]
