# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restarts the jobs that another server runs with a restored one, and no others.

A job matches by the restored server's address, or by its id, which the checkpoints there have shown.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t
from ..._errors import FleetError, name_list
from ..._version_rules.couchdb import SCHEDULER
from ..api import names
from ..api.client import Client  # noqa: F401
from . import job_progress, jobs

Json = t.Dict[str, t.Any]

WITHOUT_DOCUMENT = (
    u"The job {0} has no document, and so was not restarted. Unless you have done so, cancel it, and start it again"
    u' with "{1}": "{2}" in the headers of its source'
)


def restart(client, origins, params, check_mode, pause):
    # type: (Client, list[str], Json, bool, t.Callable[[], bool]) -> Json
    """Return the result of couchdb_replication with state=restarted. origins: those of the restored server."""
    patterns = params["databases"] or [params["database"]]
    mark = params["restart_id"]

    def matches(job_id, endpoints):
        # type: (str, list[jobs.Endpoint]) -> bool
        is_known = job_id[: jobs.SHORT_ID] in params["job_ids"]
        databases = [end.database for end in endpoints if is_known or end.origin in origins]
        return bool(names.matching(databases, patterns))

    selected = []
    other_servers = set()  # type: set[str]
    for job in jobs.read(client, client.all_dbs()):
        if matches(job.id, job.endpoints):
            selected.append(job)
        else:
            other_servers.update(end.origin for end in job.endpoints if end.origin not in origins)
    losses = []
    for entry in _without_document(client):
        if matches(entry["id"], [jobs.Endpoint(entry[side]) for side in jobs.SIDES]):
            losses.append(WITHOUT_DOCUMENT.format(entry["id"], jobs.HEADER, mark))
    if not selected and not losses:
        raise _no_job(client, origins, sorted(other_servers))

    warnings = []  # type: list[str]
    due = [job for job in selected if not job.has_mark(mark)]
    result = {
        "changed": bool(due),
        "jobs": [job.describe() for job in selected],
        "other_servers": sorted(other_servers),
        "warnings": warnings,
    }  # type: Json
    if check_mode:
        return _judged(result, losses, params["force"])
    for job in due:
        job.restart(client, mark)
    behind = []
    for outcome in job_progress.wait(client, selected, True, pause):
        description = u"{name} {problem}".format(**outcome)
        if not outcome["is_done"]:
            behind.append(description)
        elif outcome["write_failures"]:
            losses.append(description)
        else:
            warnings.append(description)
    if behind:
        problem = u"The jobs of {0} were restarted, but {1}".format(client.url, name_list(behind))
        remedy = "see /_scheduler/docs there. For db_not_found, create the missing database. Then repeat this command"
        if not SCHEDULER.applies_to(client.api()):
            remedy = "check in /_active_tasks there that each of them runs, and has no changes_pending"
        raise FleetError(problem, remedy=remedy, reason="job", **result)
    return _judged(result, losses, params["force"])


def _judged(result, losses, force):
    # type: (Json, list[str], bool) -> Json
    """Fail if a job is known to leave out documents. With force, only add warnings."""
    if losses and not force:
        remedy = "once you have dealt with these jobs, set force=true"
        raise FleetError(u". ".join(losses), remedy=remedy, reason="job", **result)
    return dict(result, warnings=losses + result["warnings"])


def _without_document(client):
    # type: (Client) -> list[Json]
    """Return the jobs of /_replicate. The server does not show their credentials, so only their owner can start them."""
    if not SCHEDULER.applies_to(client.api()):
        return []
    return [entry for entry in client.scheduled_jobs() if not entry.get("doc_id")]


def _no_job(client, origins, other_servers):
    # type: (Client, list[str], list[str]) -> FleetError
    problem = u"{0} has no job that replicates with {1}".format(client.url, name_list(origins))
    remedy = u"run this only for a server that has such jobs"
    if other_servers:
        remedy += u". If one of {0} is the restored server, add it to former_sources".format(name_list(other_servers))
    return FleetError(problem, remedy=remedy, reason="job")
