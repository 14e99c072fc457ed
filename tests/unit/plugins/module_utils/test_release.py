# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._release import canonical, number

UPSTREAM = {
    "1.3.9": "1.3.9",
    "0.8.3": "0.8.3",
    "1.8.10": "1.8.10",
    "1.6.7~rc0": "1.6.7rc0",
    "1.7.10rc2": "1.7.10rc2",
    "0.9.0-rc31": "0.9.0rc31",
    "1.9.0~n201912030800": "1.9.0n201912030800",
    "1.0.0.5": "1.0.0.5",
    "1.2.4-c1.2.5": "1.2.4-c1.2.5",
    "1.2.4_c1.2.5": "1.2.4-c1.2.5",
}
"""How vendors and servers write a release, and how it is written here."""

PACKAGERS = [
    "",
    "-1",
    "-0",
    "-1+b13",
    "-1+deb10u1",
    "+dfsg1-4",
    "+dfsg-1ubuntu0.1",
    "-1build1",
    "-1.el7",
    "~bookworm",
    "-1~jammy",
]
"""What packagers add."""


@pytest.mark.parametrize("epoch", ["", "1:", "2:"])
def test_packaging_suffixes_are_removed(epoch):
    for (upstream, expected), added in itertools.product(UPSTREAM.items(), PACKAGERS):
        written = epoch + upstream + added
        assert canonical(written) == expected, written
        assert canonical(canonical(written)) == expected, written


@pytest.mark.parametrize("text", ["", "unknown", "1.4", "1.8.x-0a1b2c3", "1.4.3c"])
def test_other_text_is_unchanged(text):
    assert canonical(text) == text


@pytest.mark.parametrize(
    "text, expected",
    [
        ("1.8.10-c1.1.2", "1.1.2"),
        ("1.2.4_c1.2.5-1", "1.2.5"),
        ("1.3.9-1", "1.3.9"),
        ("1.6.7~rc0", "1.6.7rc0"),
        ("1.1.2", "1.1.2"),
    ],
)
def test_of_two_numbers_the_second_names_the_version(text, expected):
    assert number(text) == expected
