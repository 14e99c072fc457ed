# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.tally import Tally

WAIVERS = {"values-different", "values-extra", "values-unsent"}


def tally_of(kind):
    tally = Tally()
    tally.data["values"] = 10
    tally.add(kind, "db.rp.m", 2, "m v=1 1")
    return tally


@pytest.mark.parametrize(
    ("kind", "accepted", "is_difference"),
    [
        ("missing", WAIVERS, True),
        ("different", WAIVERS - {"values-different"}, True),
        ("different", {"values-different"}, False),
        ("extra", WAIVERS - {"values-extra"}, True),
        ("extra", {"values-extra"}, False),
        ("unsent", WAIVERS - {"values-unsent"}, True),
        ("unsent", {"values-unsent"}, False),
        ("recomputed", set(), False),
        ("newer", set(), False),
    ],
)
def test_a_kind_is_a_difference_unless_it_is_expected_or_accepted(kind, accepted, is_difference):
    record = tally_of(kind).record(1, [], accepted)
    assert (len(record["differences"]), len(record["notes"])) == ((1, 0) if is_difference else (0, 1))


@pytest.mark.parametrize(("skipped", "is_accepted"), [([], True), (["shard 1"], False)])
def test_accepting_unsent_values_does_not_accept_a_skipped_shard(skipped, is_accepted):
    record = tally_of("unsent").record(1, skipped, {"values-unsent"})
    assert record["skipped"] == skipped + ["2 values that cannot be transferred"]
    assert (record["partial_accepted"], record["after"]["values"]) == (is_accepted, 8)


def test_a_merge_adds_up_and_keeps_the_first_example():
    tally, other = tally_of("extra"), Tally.of_files(5, False)
    other.add("extra", "db.rp.m", 1, "m v=2 2")
    tally.merge(other)
    record = tally.record(3, [], set())
    assert record["sentence"] == "all 15 values in 3 shards compared (3 extra)"
    assert record["differences"][0].endswith(": db.rp.m (3), such as m v=1 1 [values-extra]")
    assert len(record["notes"]) == 2
