# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Estimates from a Sample of a shard's files what a Count costs the live server.

Before its first row, a statement opens a cursor for each series, field and function, and decodes a block for each that
has values. It does so even for the fields that a series lacks. The statements of a request run one after the other.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from .count import Count, Sample  # noqa: F401 (read by type comments)

STATEMENT_MEMORY = 32 << 20
CURSOR_BYTES = 2500
POINT_BYTES = 16
CURSORS_PER_REQUEST = 40000
"""This bounds the time of a request, and the size of its result."""
SPARSE_CURSORS = 200000
SPARSE_FACTOR = 10
"""A measurement is sparse if it needs more cursors than the first, and so many for each of its keys."""


def is_large(query, sample):
    # type: (Count, Sample) -> bool
    """Return whether a query must be split. sample: its share."""
    # A range that begins after the last stored time decodes no block.
    points = sample.points if sample.latest >= query.selection.start else 0
    functions = 2 if query.sums else 1
    sampled_keys = collections.Counter(key.measurement for key in sample.keys)

    all_cursors = 0.0
    for measurement, fields in query.fields:
        size = sample.sizes.get(measurement)
        if not size:
            continue
        keys_of_series = sampled_keys[measurement] * sample.weight
        series = size.series * keys_of_series / size.keys
        cursors = series * len(fields)
        keys = min(cursors, keys_of_series)
        if functions * (cursors * CURSOR_BYTES + keys * points * POINT_BYTES) > STATEMENT_MEMORY:
            return True
        all_cursors += cursors
    return all_cursors > CURSORS_PER_REQUEST


def sparse_measurements(query, sample):
    # type: (Count, Sample) -> list[str]
    """Return the measurements whose count would take far longer than the size of their files suggests.

    They have many fields, of which each series has few, as when Telegraf scrapes Prometheus into one measurement.
    """
    sparse = []
    for measurement, fields in query.fields:
        size = sample.sizes.get(measurement)
        if size and size.series * len(fields) > max(SPARSE_CURSORS, SPARSE_FACTOR * size.keys):
            sparse.append(measurement)
    return sparse
