# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes the replications of a server, in a record of limited size and without secrets. A backup stores it.

    jobs            the server's own jobs with other servers: name, source and target
    job_count       their number, also of those that are not listed
    internal_count  the number of its jobs whose source and target are on one server
    own_ids         the ids of all its jobs, shortened
    peer_ids        those of other CouchDB jobs that have left a checkpoint. They run elsewhere, or have ended
    databases       by name, the kinds of its replications: job, couchdb and pouchdb
    unchecked       the number of databases for which there was no time or no room

A job without checkpoints on this server, and a program that reads _changes, leave no trace.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t
from ..api import names
from ..api.client import Client  # noqa: F401
from . import checkpoints, jobs

Json = t.Dict[str, t.Any]

JOB = "job"
MAX_JOBS = 20
MAX_OWN_IDS = 5000
MAX_PEER_IDS = 100
MAX_DATABASES = 1000
SAMPLE = 200
"""The _local documents that are read of each database."""


def take(client, is_late):
    # type: (Client, t.Callable[[], bool]) -> Json
    """Return the record. It costs one request for each database, one at a time, until is_late()."""
    all_databases = client.all_dbs()
    own_jobs = jobs.read(client, all_databases)
    due = replicable(all_databases)
    found = {}  # type: dict[str, list[checkpoints.Checkpoint]]
    with_checkpoints = 0
    for database in due:
        if is_late() or with_checkpoints >= MAX_DATABASES:
            break
        found[database] = checkpoints.read(client, database, SAMPLE)
        with_checkpoints += bool(found[database])
    record = summary(own_jobs, found, due, former_ids=())
    listed = sorted(record["databases"])[:MAX_DATABASES]
    record["databases"] = {database: record["databases"][database] for database in listed}
    return dict(record, unchecked=len(due) - len(found))


def replicable(databases):
    # type: (list[str]) -> list[str]
    return [database for database in databases if not names.is_cluster_local(database)]


def summary(own_jobs, found, databases, former_ids):
    # type: (list[jobs.Job], dict[str, list[checkpoints.Checkpoint]], list[str], t.Iterable[str]) -> Json
    """Return the record for checkpoints by database. former_ids: own_ids of an earlier record."""
    external = [job for job in own_jobs if not job.is_internal]
    own_ids = {job.id[: jobs.SHORT_ID] for job in own_jobs if job.id}.union(former_ids)
    ends = {end.database for job in external for end in job.endpoints}
    kinds = {database: {JOB} for database in databases if database in ends}
    peer_ids = set()
    for database in found:
        for checkpoint in found[database]:
            short_id = checkpoint.id[: jobs.SHORT_ID]
            if short_id in own_ids:
                continue
            kinds.setdefault(database, set()).add(checkpoint.kind)
            if checkpoint.kind == checkpoints.COUCHDB and short_id.isalnum():
                peer_ids.add(short_id)
    return {
        "jobs": [job.describe() for job in external[:MAX_JOBS]],
        "job_count": len(external),
        "internal_count": len(own_jobs) - len(external),
        "own_ids": sorted(own_ids)[:MAX_OWN_IDS],
        "peer_ids": sorted(peer_ids)[:MAX_PEER_IDS],
        "databases": {database: sorted(kinds[database]) for database in kinds},
        "unchecked": 0,
    }
