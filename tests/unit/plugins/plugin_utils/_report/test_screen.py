# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import io
import os
import re
import shutil

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.screen import Screen


class Terminal(io.StringIO):
    """Understands the one control sequence that is used, and refuses every other."""

    def seen(self) -> list[str]:
        """Return the lines that a person sees."""
        lines = [""]
        for part in re.split("(\x1b\\[[0-9]+F\x1b\\[J|\n)", self.getvalue()):
            if part == "\n":
                lines.append("")
            elif part.startswith("\x1b"):
                del lines[-1 - int(part[2 : part.index("F")]) :]
                lines.append("")
            else:
                assert "\x1b" not in part
                lines[-1] += part
        return lines[:-1]


@pytest.fixture
def terminal(monkeypatch: pytest.MonkeyPatch) -> Terminal:
    monkeypatch.setattr(shutil, "get_terminal_size", lambda **options: os.terminal_size((60, 6)))
    return Terminal()


def test_lines_stay_below_what_is_printed(terminal: Terminal) -> None:
    now = [100.0]
    screen = Screen(terminal, lambda: now[0])
    screen.enter("influx1", "backup")
    screen.enter("influx2", "stage")
    now[0] += 7
    screen.update("influx1", "Count what the node holds")
    with screen.above():
        terminal.write("a line\n")
    assert terminal.seen() == [
        "a line",
        "influx1           backup          7 s  Count what the node ",
        "influx2           stage           7 s  ",
    ]
    screen.leave("influx2")
    screen.leave("influx2")
    screen.end()
    assert terminal.seen() == ["a line"]


def test_a_node_without_a_phase_has_no_line(terminal: Terminal) -> None:
    Screen(terminal).update("localhost", "Plan")
    assert terminal.getvalue() == ""


def test_more_nodes_than_lines(terminal: Terminal) -> None:
    screen = Screen(terminal, lambda: 0.0)
    for number in range(9):
        screen.enter(f"db{number}", "verify")
    assert [line.split()[0] for line in terminal.seen()] == ["db0", "db1", "db2", "and"]
    assert terminal.seen()[-1] == "and 6 more nodes"
