# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What couchdb_replication does around a restore: state=restarted, and the actions of the option restore."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from ... import _annotations as t
from ..._errors import FleetError
from ..._host.job import monotonic
from ..._http import connection
from ..api import pair
from ..api.client import Client  # noqa: F401
from . import at_peer, deletions, job_progress, jobs, since, survey
from .resync import Resync

Json = t.Dict[str, t.Any]


def is_requested(params):
    # type: (Json) -> bool
    return params["state"] == "restarted" or bool(params["restore"])


def execute(client, params, check_mode, report):
    # type: (Client, Json, bool, pair.Report) -> Json
    """Return the module's result. client is connected to the target. Each wait or search lasts at most limit seconds."""
    quiet_until = monotonic() + pair.PROGRESS_INTERVAL

    def pulse():
        # type: () -> None
        if monotonic() >= quiet_until:
            report({"requests": client.requests})

    def new_deadline():
        # type: () -> t.Callable[[], bool]
        deadline = monotonic() + params["limit"]

        def is_late():
            # type: () -> bool
            pulse()
            return monotonic() >= deadline

        return is_late

    def new_pause():
        # type: () -> t.Callable[[], bool]
        is_late = new_deadline()

        def pause():
            # type: () -> bool
            if is_late():
                return False
            time.sleep(job_progress.POLL)
            return True

        return pause

    request = params["restore"]
    if not request:
        urls = [connection.base_url(params["source"])] + params["former_sources"]
        origins = sorted({jobs.origin(url) for url in urls} - {""})
        return at_peer.restart(client, origins, params, check_mode, new_pause())
    if request["action"] == "survey":
        response = {"survey": survey.take(client, new_deadline())}
    elif request["action"] == "list_deletions":
        response = {"deleted": _deleted(client, request, new_deadline())}
    elif check_mode:
        response = _predict(client, request, new_deadline())
    else:
        response = Resync(client, request, pulse).run(new_pause)
    return {"changed": response.get("changed", False), "restore": response}


def _predict(client, request, is_late):
    # type: (Client, Json, t.Callable[[], bool]) -> Json
    def require_time():
        # type: () -> None
        if is_late():
            raise FleetError("Reading the checkpoints of all databases takes too long", reason="timeout")

    return Resync(client, request, require_time).predict()


def _deleted(client, request, is_late):
    # type: (Client, Json, t.Callable[[], bool]) -> Json
    """List the deletions in the replicated databases, or in all if some were not checked for replications."""
    replicas = since.replicas_by_database(request["sequences"])
    databases = set(survey.replicable(client.all_dbs()))
    if replicas:
        databases.intersection_update(replicas)
    if not request["known"]["unchecked"]:
        databases.intersection_update(request["known"]["databases"])
    return deletions.listed(client, {database: replicas.get(database, []) for database in databases}, is_late)
