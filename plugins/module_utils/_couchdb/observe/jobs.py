# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The replication jobs of a cluster, as the service comparison sees them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re

from ansible.module_utils.common.text.converters import to_native

from ..._service import rule
from ..._service.observer import digest
from ..api.api import url_path
from ..api.paging import documents

try:
    from typing import Any, Callable, Dict, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SCHEDULER = (2, 1)
ALL = "?limit=1000000"
PREFIX = "the replication "
TRANSIENT = "the replication {0}, which has no document and ends with a restart"
UNAUTHORIZED = "crashes: unauthorized"
RETRIES = u"Could not check {0}: its login failed while the node was starting, and works now. CouchDB retries the job within minutes"
UNDECIDED = u"Could not check {0}: it waits to retry after an error. See /_scheduler/docs in a few minutes"
BACKING_OFF = ("crashing", "error")
REJECTED = re.compile(r"unauthorized|forbidden|tls_alert|bad_cert|compilation_error|invalid_")
"""Errors that a retry does not cure. After others, such as those that the node's own restart causes, a job backs off for minutes."""


def observe(client, is_outdated=None):
    # type: (Any, Optional[Callable[[str, Dict[str, Any]], bool]]) -> Dict[str, Any]
    """Return jobs, unchecked, and job_documents with a digest of what the client wrote into each document.

    A job is named after its document, because it moves between the nodes.
    is_outdated, after a restart, is that of job_logins.JobLogins.
    """
    found = {"jobs": {}, "job_documents": {}, "unchecked": []}  # type: Dict[str, Any]
    for database in [name for name in client.all_dbs() if name.rpartition("/")[2] == "_replicator"]:
        client.unless_deleted(database, lambda name: _read(client, name, found, is_outdated))
    if client.api() >= SCHEDULER:
        own = client.node_name()
        for job in client.request("GET", "/_scheduler/jobs" + ALL)["jobs"]:
            if not job.get("doc_id") and "+continuous" in job["id"] and job["node"] == own:
                found["jobs"][TRANSIENT.format(job["id"])] = rule.RUNS
    return found


def _read(client, database, found, is_outdated):
    # type: (Any, str, Dict[str, Any], Optional[Callable[[str, Dict[str, Any]], bool]]) -> None
    scheduled = client.find(url_path("_scheduler", "docs", database) + ALL) if client.api() >= SCHEDULER else None
    entries = {entry["doc_id"]: entry for entry in (scheduled or {}).get("docs", ())}
    for document in documents(client, database):
        if not document["_id"].startswith("_design/") and document.get("_replication_state") != "completed":
            name = u"{0}{1}/{2}".format(PREFIX, database, document["_id"])
            written = {key: value for key, value in document.items() if not key.startswith("_")}
            entry = entries.get(document["_id"]) or {}
            found["jobs"][name] = state(document, entry)
            found["job_documents"][name] = digest(json.dumps(written, sort_keys=True))
            if is_outdated and found["jobs"][name] == UNAUTHORIZED and is_outdated(_error(entry), document):
                found["jobs"][name] = rule.RUNS
                found["unchecked"].append(RETRIES.format(name))
            elif found["jobs"][name] == rule.RUNS and entry.get("state") in BACKING_OFF:
                found["unchecked"].append(UNDECIDED.format(name))


def _error(entry):
    # type: (Dict[str, Any]) -> str
    """Return the error of a scheduler entry. Before 3.0, it is the whole info."""
    info = entry["info"]
    if isinstance(info, dict):
        info = info.get("error", "")
    return str(to_native(info))


def state(document, entry):
    # type: (Dict[str, Any], Dict[str, Any]) -> str
    """Return whether a job runs, or why not. The server's own text can contain credentials."""
    if "failed" in (entry.get("state"), document.get("_replication_state")):
        return "has failed"
    rejected = REJECTED.search(json.dumps(entry.get("info"))) if entry.get("state") in BACKING_OFF else None
    return "crashes: {0}".format(rejected.group(0).rstrip("_")) if rejected else rule.RUNS


def was_deleted(client, job):
    # type: (Any, str) -> bool
    """Return whether there is evidence that a client deleted a job's document, or that the job has completed."""
    # The name of a replicator database ends where "_replicator" first stands as a whole segment.
    database, name = re.findall(r"(?s)^((?:.*?/)??_replicator)/(.*)", job[len(PREFIX) :])[0]
    if client.was_deleted(database, name):
        return True
    return (client.document(database, name) or {}).get("_replication_state") == "completed"


def after_restart(now):
    # type: (Dict[str, Any]) -> Dict[str, str]
    return {name: text for name, text in now["jobs"].items() if name in now["job_documents"]}
