# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The pattern that the server gets selects exactly the series that a split means."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools
import re

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_trial.selection import Key, Selection, pattern

VALUES = [u"".join(letters) for length in range(5) for letters in itertools.product(u"a]\xfc^", repeat=length)]


def test_splits_divide_all_values_including_short_and_missing_ones():
    sample = [Key(u"m", ((u"t", value),) if value else (), u"v") for value in VALUES]
    todo, leaves = [(Selection("", u"db", u"rp", 0, 1, ((u"m", ((u"v", u"float"),)),), (), "count", False), sample)], 0
    while todo:
        selection, own = todo.pop()
        expression = pattern([test[1:] for test in selection.where])
        assert [key for key, value in zip(sample, VALUES) if re.match(expression, value)] == own
        parts = selection.split(own)
        todo, leaves = todo + parts, leaves + (not parts)
    assert leaves == len(VALUES)
