# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what a running InfluxDB 2 tolerates, and what its next start treats as fatal.

Three causes are known (cmd/influxd/launcher/launcher.go): a task whose organization has no bucket _tasks, a bucket that
the storage engine lacks, and a directory that a beta of 2.0 has left. A task or bucket is only reported if two readings
of the bolt file agree, so one that a client is just creating or deleting is unlikely to be named.
Nothing is started, so any other cause goes unnoticed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._host.paths import path_text
from . import store

RESUMED_TASKS = 100
"""From 2.5, a start looks up the runs of this many tasks, active or not, in the bucket _tasks of their organization."""
BETA_DIRECTORIES = ("_series", "index")
"""What the betas of 2.0 had in the engine's directory."""


def obstacles(bolt_path, engine_path):
    # type: (str, str) -> dict[str, list[str]]
    """Return the names of the "tasks", "buckets" and "directories" that would prevent a start."""
    by_kind = _in_metadata(bolt_path)
    if any(by_kind.values()):
        # Creating or deleting a bucket takes several transactions, so a second reading must agree.
        for kind, names_now in _in_metadata(bolt_path).items():
            by_kind[kind] = sorted(set(names_now).intersection(by_kind[kind]))
    paths = [os.path.join(engine_path, name) for name in BETA_DIRECTORIES]
    by_kind["directories"] = [path_text(path) for path in paths if os.path.isdir(path)]
    return by_kind


def _in_metadata(bolt_path):
    # type: (str) -> dict[str, list[str]]
    """Return the tasks and the buckets that would prevent a start, from one reading of the bolt file."""
    metadata = store.Store(bolt_path, only=(store.TASKS, store.BUCKETS, store.METASTORE))
    engine_buckets = {database["name"] for database in metadata.metastore()["databases"]}
    tasks = _fatal_tasks(metadata)
    buckets = [
        store.name_of("Bucket", bucket_id, bucket)
        for bucket_id, bucket in metadata.each(store.BUCKETS)
        if bucket_id not in engine_buckets
    ]
    return {"tasks": tasks, "buckets": buckets}


def _fatal_tasks(metadata):
    # type: (store.Store) -> list[str]
    """Return all tasks whose organization has no bucket _tasks, but only if a start looks up one of them."""
    organizations_with_bucket = {
        bucket.get("orgID") for _bucket_id, bucket in metadata.each(store.BUCKETS) if bucket["name"] == "_tasks"
    }
    names = []
    is_fatal = False
    for position, (task_id, task) in enumerate(metadata.each(store.TASKS)):
        if task.get("orgID") in organizations_with_bucket:
            continue
        # Deleting a task moves another to the first page, so all are named.
        names.append(store.name_of("Task", task_id, task))
        if position < RESUMED_TASKS:
            is_fatal = True
    if not is_fatal:
        return []
    return names
