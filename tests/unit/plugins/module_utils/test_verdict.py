# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import coverage, objection, summary

ALL = {"values": 9, "buckets": 156, "covered": 156}
SAME = {"level": "points", "before": ALL, "after": ALL, "differences": []}
PARTIAL = dict(SAME, skipped=["shard 7: unreadable"])


@pytest.mark.parametrize(
    ("record", "expected"),
    [
        (SAME, "same"),
        (dict(SAME, level="metadata", notes=["a client added a grant"], skipped=[]), "same"),
        (dict(SAME, before={"buckets": 0, "covered": 0}), "same"),
        (PARTIAL, "partly"),
        ({"skipped": ["everything: no baseline"]}, "partly"),
        (dict(SAME, before=dict(ALL, covered=125)), "partly"),
        (dict(SAME, after=dict(ALL, covered=0)), "partly"),
        (dict(SAME, after={"covered": False}), "partly"),
        (dict(PARTIAL, differences=["cpu is gone"], partial_accepted=True), "differs"),
        (dict(SAME, after={}), "not_compared"),
        ({}, "not_compared"),
        (None, "not_compared"),
    ],
)
def test_only_a_complete_or_an_accepted_partial_comparison_passes(record, expected):
    assert coverage(record) == expected
    assert (objection(record, []) == "") == (expected == "same")
    assert (objection(record, ["verification-partial"]) == "") == (expected in ("same", "partly"))


def test_acceptance_is_by_exact_name_or_stored_in_the_record():
    assert objection(PARTIAL, "one-way, verification-partial") == ""
    assert objection(dict(PARTIAL, partial_accepted=True)) == ""
    assert objection(PARTIAL, "no-verification-partial")
    assert objection(PARTIAL, None)


def test_objection_names_what_was_left_out():
    assert "Not compared: 31 of 156 parts of the data." in objection(dict(SAME, before=dict(ALL, covered=125)))
    assert "Not compared: a; b; c; and 2 more." in objection(dict(SAME, skipped=list("abcde")))


def test_a_difference_is_accepted_only_in_the_record_and_that_leaves_its_gaps_open():
    differs = dict(SAME, differences=["cpu is gone."])
    assert objection(differs, ["verification-partial"]) == "The data comparison found differences: cpu is gone."
    assert objection(dict(differs, differences_accepted=True)) == ""
    assert "only partly compared" in objection(dict(differs, differences_accepted=True, skipped=["shard 7"]))


@pytest.mark.parametrize(
    "covered,expected",
    [
        (1, "same"),
        (1.0, "same"),
        (0.9, "partly"),
        (True, "same"),
        ("All", "same"),
        ("some", "partly"),
        (None, "partly"),
    ],
)
def test_coverage_may_be_a_fraction_a_boolean_or_a_word(covered, expected):
    assert coverage(dict(SAME, after={"covered": covered})) == expected


@pytest.mark.parametrize(
    "record,expected",
    [
        (None, "not compared"),
        (dict(SAME, after={}), "not compared"),
        (SAME, "counts match (values not compared)"),
        (dict(SAME, method="snapshot"), "verified (points)"),
        (dict(SAME, level=""), "verified"),
        (PARTIAL, "partly compared (points)"),
        (dict(PARTIAL, partial_accepted=True), "partly compared (points), accepted"),
        (dict(SAME, differences=["x"]), "differs (points)"),
        (dict(SAME, differences=["x"], differences_accepted=True), "differs (points), accepted"),
    ],
)
def test_summary(record, expected):
    assert summary(record) == expected
