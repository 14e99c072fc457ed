# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads commands and examples from the manual. reader.py runs them."""

from __future__ import annotations

import re
import textwrap

import yaml
from conftest import TESTS

BACKUP = "/mnt/backups/*/[0-9]*"


def blocks(page, heading):
    """Return the shell blocks between a heading and the next one."""
    section = (TESTS.parent / "docs" / page).read_text("utf-8").split(f"# {heading}\n")[1].split("\n##")[0]
    return [textwrap.dedent(block) for block in re.findall(r"(?s)```sh\n(.*?) *```", section)]


def recipe(product):
    """Return the manual's commands for the product of a heading."""
    headings = ("1. Check the backup", product, "3. Put the files in place", "4. Start the server")
    commands = "".join(block for heading in headings for block in blocks("restore_by_hand.md", heading))
    return commands.replace("/mnt/backups/HOST/NAME", BACKUP)


def example(name):
    return yaml.safe_load((TESTS.parent / "docs" / "examples" / "pipelines" / f"{name}.yml").read_text("utf-8"))
