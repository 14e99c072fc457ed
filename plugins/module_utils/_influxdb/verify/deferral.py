# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Settles the queries that the check before a change has deferred to a trial (sampling.py).

The trial server passes some of them. The live server must get the others in a second check, because the baseline has to
know from before the change what is not served.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401


def after_trial(baseline, deferred, passed_shards, passed_policies):
    # type: (dict[str, t.Any], dict[str, t.Any], t.Sequence[str], t.Sequence[str]) -> tuple[dict[str, t.Any], dict[str, t.Any]]
    """Return the baseline with what a trial has shown, and what is still deferred."""
    passed = set(passed_shards)
    notes = {path: dict(note, is_tried=path in passed) for path, note in baseline.get("served_shards", {}).items()}
    shards = [path for path in deferred.get("shards", ()) if path not in passed]

    series_files = dict(baseline.get("series_files", {}))
    policies = dict(deferred.get("policies", {}))
    for policy in set(passed_policies).intersection(policies):
        series_files[policy] = policies.pop(policy)
    return dict(baseline, served_shards=notes, series_files=series_files), {"shards": shards, "policies": policies}


def with_sampled_shards(deferred, baseline):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> dict[str, t.Any]
    """Return what is deferred, together with the large inmem shards, for which the check has taken a sample as enough."""
    shards = set(deferred.get("shards", ())).union(baseline.get("served_shards", ()))
    return dict(deferred, shards=sorted(shards))


def paths_of(deferred):
    # type: (dict[str, t.Any]) -> list[str]
    """Return the shards and retention policies for a second check."""
    return list(deferred.get("shards", ())) + sorted(deferred.get("policies", ()))


def with_problems(first, second):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> dict[str, t.Any]
    """Return the first check's baseline with what a second check has found damaged or unserved.

    The second check vouches for nothing: where no trial has passed, the verification still covers every series and tag.
    """
    # A query limit can end the second check early, so what the first one found stays.
    unserved = dict(first["unserved"])
    for path, counts in second["unserved"].items():
        unserved[path] = dict(unserved.get(path, {}))
        unserved[path].update(counts)
    unserved_names = dict(first["unserved_names"])
    for path, digests in second["unserved_names"].items():
        unserved_names[path] = unserved_names.get(path, "") + digests
    damaged = sorted(set(first["damaged"]).union(second["damaged"]))
    return dict(first, damaged=damaged, unserved=unserved, unserved_names=unserved_names)
