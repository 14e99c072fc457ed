# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checksums the first points of a few series: a cheap spot check of values."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import itertools
import json

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ..api.timestamps import parse_time
from .buckets import BUCKET, expired, first_rows, selection_of, tag_condition

try:
    from typing import Any, Dict, Iterator, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SAMPLED = 20
"""Points per sampled series."""


def take_samples(client, buckets, most, until):
    # type: (Any, List[Dict[str, Any]], int, str) -> Iterator[Dict[str, Any]]
    """Sample series evenly from the counted measurements and time ranges."""
    found = [(bucket, measurement) for bucket in buckets for measurement in sorted(bucket["counts"])]
    for bucket, measurement in found[:: -(-len(found) // most)] if found else []:
        sample = dict(
            {key: bucket[key] for key in BUCKET + ("expiry",)}, measurement=measurement, tags={}
        )  # type: Dict[str, Any]
        rows = first_rows(client, selection_of(bucket, measurement, parse_time(until)), u"LIMIT 1 SLIMIT 1")
        for row in itertools.islice(rows, 1):
            yield sampled(client, dict(sample, tags=row["_tags"] or {}), until)


def sampled(client, sample, until):
    # type: (Any, Dict[str, Any], str) -> Dict[str, Any]
    """Return the sample with a checksum of its series' first values."""
    digest = hashlib.sha256()
    selection = selection_of(sample, sample["measurement"], parse_time(until))
    text = u"{0}{1} LIMIT {2}".format(selection.select(u"*"), tag_condition(sample["tags"]), SAMPLED)
    for row in client.stream(text, database=sample["database"]):
        # A field that only other series have is null.
        digest.update(to_bytes(json.dumps({name: row[name] for name in row if row[name] is not None}, sort_keys=True)))
    return dict(sample, values=digest.hexdigest())


def sample_differences(before, after, now):
    # type: (List[Dict[str, Any]], List[Dict[str, Any]], float) -> Iterator[str]
    for sample in before:
        if sample not in after and not expired(sample, now):
            yield to_native(
                u'Database "{database}", policy "{policy}", measurement "{measurement}", from {start}, tags {tags}: values differ'.format(
                    **dict(sample, tags=json.dumps(sample["tags"], ensure_ascii=False, sort_keys=True))
                )
            )
