# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Data loss criteria for a server inspected from outside."""

from __future__ import annotations

from typing import Any

import pytest
from dbfleet_real.comparison import losses

BEFORE: dict[str, Any] = {
    "databases": ["a", "b"],
    "points": {"a autogen": [{"of": "cpu", "count_n": 5}, {"of": "disk", "count_n": 7}]},
}


@pytest.mark.parametrize(
    "now",
    [
        pytest.param(BEFORE, id="the same"),
        pytest.param({**BEFORE, "databases": ["of a client", "b", "a"]}, id="more, in another order"),
        pytest.param(
            {
                **BEFORE,
                "points": {"a autogen": [{"of": "disk", "count_n": 7, "count_m": 1}, {"of": "cpu", "count_n": 5}]},
            },
            id="another column",
        ),
    ],
)
def test_nothing_is_lost(now: dict[str, Any]) -> None:
    assert list(losses(BEFORE, now)) == []


@pytest.mark.parametrize(
    ("now", "lost"),
    [
        ({**BEFORE, "databases": ["a"]}, ["databases has no b"]),
        ({**BEFORE, "points": {}}, ["points/a autogen is gone"]),
        (
            {**BEFORE, "points": {"a autogen": [{"of": "cpu", "count_n": 4}, {"of": "disk", "count_n": 7}]}},
            ["points/a autogen has no {'of': 'cpu', 'count_n': 5}"],
        ),
        ({**BEFORE, "databases": None}, ["databases is None, and was ['a', 'b']"]),
    ],
)
def test_a_loss_is_named(now: dict[str, Any], lost: list[str]) -> None:
    assert list(losses(BEFORE, now)) == lost
