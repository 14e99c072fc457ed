# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what a running InfluxDB 2 tolerates, and what its next start treats as fatal (cmd/influxd/launcher/launcher.go)."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._host.paths import path_text
from . import store

try:
    from typing import Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

RESUMED_TASKS = 100
"""From 2.5, a start looks up the runs of the first page of tasks, active or not, in the bucket _tasks of their organization."""


def obstacles(bolt_path, engine_path):
    # type: (str, str) -> Dict[str, List[str]]
    """Return tasks without that bucket, buckets that the storage engine lacks, and directories of the betas of 2.0.

    Creating or deleting a bucket takes several transactions, so a second reading must agree.
    """
    found = _in_metadata(bolt_path)
    if any(found.values()):
        found = {kind: sorted(set(names).intersection(found[kind])) for kind, names in _in_metadata(bolt_path).items()}
    paths = [os.path.join(engine_path, name) for name in ("_series", "index")]
    return dict(found, directories=[path_text(path) for path in paths if os.path.isdir(path)])


def _in_metadata(path):
    # type: (str) -> Dict[str, List[str]]
    """Deleting a task moves another to the first page, so all are named."""
    found = store.Store(path, only=(store.TASKS, store.BUCKETS, store.METASTORE))
    stored = {one["name"] for one in found.metastore()["databases"]}
    usable = {one.get("orgID") for _key, one in found.each(store.BUCKETS) if one["name"] == "_tasks"}
    tasks = [
        store.name_of("Task", key, one) if one.get("orgID") not in usable else ""
        for key, one in found.each(store.TASKS)
    ]
    return {
        "tasks": [name for name in tasks if name] if any(tasks[:RESUMED_TASKS]) else [],
        "buckets": [store.name_of("Bucket", key, one) for key, one in found.each(store.BUCKETS) if key not in stored],
    }
