# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checksums the first points of a few series: a cheap spot check of values."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import json

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t  # noqa: F401
from ..._evidence import Remark
from ..api.timestamps import parse_time
from .buckets import BUCKET, expired, first_rows, selection_of, tag_condition

SAMPLED_POINTS = 20


def take_samples(client, buckets, most, until):
    # type: (t.Any, list[dict[str, t.Any]], int, str) -> t.Iterator[dict[str, t.Any]]
    """Yield at most so many samples, spread evenly over the counted measurements and time ranges."""
    candidates = []
    for bucket in buckets:
        for measurement in sorted(bucket["counts"]):
            candidates.append((bucket, measurement))
    if not candidates:
        return

    step = (len(candidates) + most - 1) // most  # rounded up
    for bucket, measurement in candidates[::step]:
        selection = selection_of(bucket, measurement, parse_time(until))
        # With SLIMIT, the server opens only that series.
        row = next(first_rows(client, [selection], u"LIMIT 1 SLIMIT 1"), None)
        if row is None:
            continue
        sample = {key: bucket[key] for key in BUCKET + ("expiry",)}
        sample["measurement"] = measurement
        sample["tags"] = row["_tags"] or {}
        yield with_checksum(client, sample, until)


def with_checksum(client, sample, until):
    # type: (t.Any, dict[str, t.Any], str) -> dict[str, t.Any]
    """Return the sample with a checksum of its series' first values."""
    selection = selection_of(sample, sample["measurement"], parse_time(until))
    statement = u"{0}{1} LIMIT {2}".format(selection.select(u"*"), tag_condition(sample["tags"]), SAMPLED_POINTS)
    digest = hashlib.sha256()
    for row in client.stream(statement, database=sample["database"]):
        # A field that only other series have is null.
        own_columns = {name: value for name, value in row.items() if value is not None}
        digest.update(to_bytes(json.dumps(own_columns, sort_keys=True)))
    return dict(sample, values=digest.hexdigest())


def sample_differences(before, after, now):
    # type: (list[dict[str, t.Any]], list[dict[str, t.Any]], float) -> t.Iterator[Remark]
    """Yield a remark for each sample that has changed or is gone, unless it has expired."""
    template = (
        u'Database "{database}", policy "{policy}", measurement "{measurement}", from {start}, tags {tags}: '
        u"values differ"
    )
    for sample in before:
        if sample not in after and not expired(sample, now):
            tags = json.dumps(sample["tags"], ensure_ascii=False, sort_keys=True)
            place = dict(sample, tags=tags)
            subject = u"sample|{database}|{policy}|{measurement}|{start}|{tags}".format(**place)
            yield Remark(to_native(template.format(**place)), [subject])
