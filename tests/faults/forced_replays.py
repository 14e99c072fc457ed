# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Alters an installed collection so that it sets a node aside after every few tasks, even if no other node waits."""

from __future__ import annotations

from pathlib import Path

SET_ASIDE = """

Cluster.holds_up_another = lambda self, *times: (len(list(self.nodes[0].directory.glob("read/*"))) + 1) % {interval} == 0
"""


def force(folder: Path, interval: int) -> None:
    source = next(folder.glob("**/dbfleet/upgrade/plugins/plugin_utils"))
    with (source / "_batches/batch.py").open("a") as file:
        file.write(SET_ASIDE.format(interval=interval))
    rounds = source / "_engine/steps/rounds.py"
    before, after = rounds.read_text().split("members}) > 1:")
    rounds.write_text(before + "members}):" + after)
